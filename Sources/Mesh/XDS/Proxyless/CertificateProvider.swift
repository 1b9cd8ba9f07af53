import Model

/// The source of a gRPC application's mesh certificate and roots. gRPC does not get them from xDS, but from a plugin
/// that its bootstrap file configures (gRFC A29).
package struct CertificateProvider: Sendable, Hashable {
  /// A key of `certificate_providers` in the bootstrap file.
  private let instance: String

  /// Returns nil if `instance` is empty.
  package init?(instance: String) {
    if instance.isEmpty { return nil }
    self.instance = instance
  }

  /// - Parameter identities: the accepted SPIFFE IDs. The server must have one of them.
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

  /// gRPC reads only the untyped name matchers.
  private func context(_ names: [Dynamic]) -> Dynamic {
    let provider: Dynamic = ["instanceName": .string(instance)]
    return [
      "tlsCertificateProviderInstance": provider,
      "validationContext": .message(["caCertificateProviderInstance": provider, "matchSubjectAltNames": .list(names)]),
    ]
  }
}
