import Model

/// How metrics are served to Prometheus, if the proxy's options set an address for that.
struct PrometheusEndpoint: Equatable {
  /// The port of a program on this host that adds metrics of its own; empty for Envoy's metrics.
  var backendPort = ""
  var path = "/metrics"
  /// The CA certificates (PEM) that verify client certificates.
  var authorities = ""
  /// Without one, metrics are not encrypted.
  var certificate: EnvoyCertificate?
  /// Where `authorities` came from, for templates.
  var authorityFile = ""
  var authorityDirectory = ""

  private static let backendCluster = "prometheus_backend"

  func backend() throws(CommandFailure) -> Dynamic {
    guard let port = Int(backendPort), (1...65535).contains(port) else {
      throw CommandFailure("Invalid -prometheus-backend-port: \(backendPort)")
    }
    return EnvoyListener.localCluster(Self.backendCluster, at: HostPort("127.0.0.1", port))
  }

  func listener(at place: HostPort) throws(CommandFailure) -> Dynamic {
    let cluster = backendPort.isEmpty ? EnvoyListener.admin : Self.backendCluster
    return EnvoyListener.forwarding(
      "envoy_prometheus_metrics", at: place, ["path": .string(path)], to: cluster, "/stats/prometheus",
      tls: certificate.map(tls))
  }

  private func tls(_ certificate: EnvoyCertificate) -> Dynamic {
    [
      "name": "tls",
      "typedConfig": [
        "@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext",
        "common_tls_context": [
          "tls_certificates": [certificate.json],
          "validation_context": ["trusted_ca": ["inline_string": .string(authorities)]],
        ],
        "require_client_certificate": false,
      ],
    ]
  }
}

extension PrometheusEndpoint {
  private static let backendPortFlag = Flag.string(
    "prometheus-backend-port",
    "Port of a local application that handles the requests to envoy_prometheus_bind_addr instead of Envoy, so "
      + "that it can add its own metrics.")
  private static let pathFlag = Flag.string(
    "prometheus-scrape-path", default: "/metrics", "Path of the metrics at envoy_prometheus_bind_addr.")
  private static let authorityFile = Flag.string(
    "prometheus-ca-file", "PEM file with the CA certificates that verify client certificates on the metrics port.")
  private static let authorityDirectory = Flag.string(
    "prometheus-ca-path", "Directory of PEM files with CA certificates, instead of -prometheus-ca-file.")
  private static let certificateFlag = Flag.string(
    "prometheus-cert-file", "PEM file with the certificate for the metrics port.")
  private static let keyFlag = Flag.string(
    "prometheus-key-file", "PEM file with the private key of -prometheus-cert-file.")

  static let flags = [
    backendPortFlag.any, pathFlag.any, authorityFile.any, authorityDirectory.any, certificateFlag.any, keyFlag.any,
  ]

  init(_ invocation: Invocation) throws(CommandFailure) {
    let file = invocation[Self.authorityFile]
    let folder = invocation[Self.authorityDirectory]
    self.init(backendPort: invocation[Self.backendPortFlag], path: invocation[Self.pathFlag])
    let parts = [file + folder, invocation[Self.certificateFlag], invocation[Self.keyFlag]]
    guard parts.allSatisfy(\.isEmpty) || !parts.contains(where: \.isEmpty) else {
      throw CommandFailure(
        "The TLS flags for metrics are incomplete: pass -prometheus-cert-file, -prometheus-key-file, and "
          + "-prometheus-ca-file or -prometheus-ca-path")
    }
    if parts[0].isEmpty { return }
    authorityFile = file
    authorityDirectory = folder
    authorities = try AuthorityFiles.read(file: file, directory: folder)
    certificate = EnvoyCertificate(certificateFile: parts[1], keyFile: parts[2])
  }
}
