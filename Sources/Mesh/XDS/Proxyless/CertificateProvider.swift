import Model

/// Where a gRPC program gets its mesh certificate and roots. gRPC takes neither from xDS, but from a plugin that its bootstrap
/// file configures (gRFC A29).
package struct CertificateProvider: Sendable, Hashable {
  /// A key of `certificate_providers` in that file.
  private let instance: String

  /// Nil for "".
  package init?(instance: String) {
    if instance.isEmpty { return nil }
    self.instance = instance
  }

  /// - Parameter identities: the SPIFFE ids of which the server must have one.
  func clientTLS(expecting identities: [String]) -> Dynamic {
    let names = identities.map { ["exact": .string($0)] as Dynamic }
    return .part(Self.socket, "transport_sockets.tls.v3.UpstreamTlsContext", ["commonTlsContext": context(names)])
  }

  var serverTLS: Dynamic {
    .part(
      Self.socket, "transport_sockets.tls.v3.DownstreamTlsContext",
      ["commonTlsContext": context([]), "requireClientCertificate": true])
  }

  private static let socket = "envoy.transport_sockets.tls"

  /// gRPC reads only the untyped matchers of names.
  private func context(_ names: [Dynamic]) -> Dynamic {
    let provider: Dynamic = ["instanceName": .string(instance)]
    return [
      "tlsCertificateProviderInstance": provider,
      "validationContext": .message(["caCertificateProviderInstance": provider, "matchSubjectAltNames": .list(names)]),
    ]
  }
}
