package import Model

/// # ProxySpec
///
/// The configuration of one mesh proxy as a value: its listeners, intentions, routes, clusters and identity. The module
/// `ProxyConfiguration` builds it. The xDS server, the built-in proxy, the command line and the web interface all read the same
/// value. This module depends on neither the state store nor sockets.

/// The complete configuration of one proxy, except for the endpoints of its clusters, which change more often.
package struct ProxySnapshot: Record {
  /// The proxy's service id.
  package var id = ""
  /// One of `ServiceKind`.
  package var kind = ""
  /// The service whose identity the proxy presents: a sidecar's destination, or the gateway itself.
  package var service = ""
  package var scope = Scope.default
  package var datacenter = ""
  /// The locality of the proxy, or else of its node.
  package var locality: Locality?
  package var trustDomain = ""
  package var identity = ProxyIdentity()
  package var listeners: [ProxyListener] = []
  /// Routes that listeners refer to by name.
  package var routeTables: [RouteTable] = []
  package var clusters: [ProxyCluster] = []
  /// The JWT providers that intentions and routes refer to.
  package var tokenProviders: [JWTProvider] = []
  /// Certificates that listeners refer to by name.
  package var certificates: [ProxyCertificate] = []
  package var accessLogs = AccessLogsConfig()
  /// The `host:port` of the Prometheus endpoint; "" disables it.
  package var metricsAddress = ""
  /// Nil sends no spans.
  package var tracing: ProxyTracing?
  /// How long the proxy waits for the endpoints and routes of a new resource. Zero keeps the proxy's default.
  package var fetchTimeout = GoDuration.zero
  /// Envoy extensions, in the order in which they apply.
  package var extensions: [ProxyExtension] = []
  /// The path normalization for a user-supplied public listener, regardless of the service's declared protocol.
  package var normalization = RequestNormalization()
  /// Descriptions of the parts that accept no traffic because they cannot be enforced.
  package var closed: [String] = []
  /// Descriptions of the parts that were omitted.
  package var problems: [String] = []
  /// Whether upstreams were omitted. They continue to work if the proxy keeps its previous configuration for them.
  package var isIncomplete = false

  package init() {}

  package static let schema = Schema<ProxySnapshot>("ProxySnapshot") {
    $0.field("ID", \.id)
    $0.field("Kind", \.kind)
    $0.field("Service", \.service)
    $0.scope(\.scope, .omitEmpty)
    $0.field("Datacenter", \.datacenter)
    $0.field("Locality", \.locality, .omitEmpty)
    $0.field("TrustDomain", \.trustDomain)
    $0.field("Identity", \.identity)
    $0.field("Listeners", \.listeners)
    $0.field("RouteTables", \.routeTables, .omitEmpty)
    $0.field("Clusters", \.clusters)
    $0.field("TokenProviders", \.tokenProviders, .omitEmpty)
    $0.field("Certificates", \.certificates, .omitEmpty)
    $0.field("AccessLogs", \.accessLogs, .omitEmpty)
    $0.field("MetricsAddress", \.metricsAddress, .omitEmpty)
    $0.field("Tracing", \.tracing, .omitEmpty)
    $0.field("FetchTimeout", \.fetchTimeout, [.omitEmpty, .durationText])
    $0.field("Extensions", \.extensions, .omitEmpty)
    $0.field("Normalization", \.normalization, .omitEmpty)
    $0.field("Closed", \.closed, .omitEmpty)
    $0.field("Problems", \.problems, .omitEmpty)
    $0.field("Incomplete", \.isIncomplete, .omitEmpty)
  }
}

/// The proxy's certificate and the roots that it trusts.
package struct ProxyIdentity: Record {
  /// PEM, including intermediates.
  package var certificate = ""
  /// PEM.
  package var privateKey = Secret()
  /// The PEM of each root. There are two during a rotation.
  package var roots: [String] = []

  package init() {}

  package static let schema = Schema<ProxyIdentity>("ProxyIdentity") {
    $0.field("Certificate", \.certificate)
    $0.field("PrivateKey", \.privateKey)
    $0.field("Roots", \.roots)
  }
}

/// A certificate for a listener, either inline or in files on the proxy's host.
package struct ProxyCertificate: Record {
  package var name = ""
  /// PEM.
  package var certificate = ""
  /// PEM.
  package var privateKey = Secret()
  package var certificateFile = ""
  package var privateKeyFile = ""

  package init() {}

  package init(_ name: String, _ issued: IssuedCertificate) {
    self.name = name
    certificate = issued.certPEM
    privateKey = issued.privateKeyPEM
  }

  package static let schema = Schema<ProxyCertificate>("ProxyCertificate") {
    $0.field("Name", \.name)
    $0.field("Certificate", \.certificate, .omitEmpty)
    $0.field("PrivateKey", \.privateKey, .omitEmpty)
    $0.field("CertificateFile", \.certificateFile, .omitEmpty)
    $0.field("PrivateKeyFile", \.privateKeyFile, .omitEmpty)
  }
}

/// An Envoy extension, and the service that configured it.
package struct ProxyExtension: Record {
  package var settings = EnvoyExtension()
  /// The label of the upstream whose config entry lists this extension; "" for the proxy's own service.
  package var upstream = ""

  package init() {}

  package static let schema = Schema<ProxyExtension>("ProxyExtension") {
    $0.field("Settings", \.settings)
    $0.field("Upstream", \.upstream, .omitEmpty)
  }
}
