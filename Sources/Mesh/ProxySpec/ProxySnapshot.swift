import Model

/// # ProxyConfiguration
///
/// What one proxy of the mesh has to do, as a value: where it listens, whom it lets in, where requests go, which instances are
/// there, and who it is. Pure functions make it from the answers of the datacenter (`ProxyInputs`), for sidecars and for each
/// kind of gateway. It knows neither Envoy nor sockets: Envoy's control plane, the built-in proxy, the command line and the web
/// interface are readers of the same value.
///
///     registration, config entries, intentions, chains, certificates ──▶ ProxySnapshot
///     instances of services ──▶ ClusterEndpoints, one value for all proxies that call them

/// Everything that one proxy has to know, apart from the instances behind its clusters, which change more often.
package struct ProxySnapshot: Record {
  /// The id of the service instance that the proxy is.
  package var id = ""
  /// One of `ServiceKind`.
  package var kind = ""
  /// Whose identity the proxy has: the service behind a sidecar, a gateway itself.
  package var service = ""
  package var datacenter = ""
  /// Where in the datacenter the proxy is, if it or its node says so.
  package var locality: Locality?
  package var trustDomain = ""
  package var identity = ProxyIdentity()
  package var listeners: [ProxyListener] = []
  /// Routes that listeners refer to by name.
  package var routeTables: [RouteTable] = []
  package var clusters: [ProxyCluster] = []
  /// Whose tokens callers may bring, for the intentions that ask for some.
  package var tokenProviders: [JWTProvider] = []
  /// Certificates that listeners refer to by name.
  package var certificates: [ProxyCertificate] = []
  package var accessLogs = AccessLogsConfig()
  /// Where Prometheus is answered, as `host:port`; "" for nowhere.
  package var metricsAddress = ""
  /// Nil sends no spans.
  package var tracing: ProxyTracing?
  /// How long the proxy waits for instances and routes that it has just heard of. Zero leaves it to the proxy.
  package var fetchTimeout = GoDuration.zero
  /// Changes to what Envoy is sent, for this proxy, in the order in which they apply.
  package var extensions: [ProxyExtension] = []
  /// How paths are normalized in a public listener that a user wrote, whatever protocol the service is said to speak.
  package var normalization = RequestNormalization()
  /// Parts that take no traffic because they cannot be enforced, with the reason, for people.
  package var closed: [String] = []
  /// Parts that are left out, with the reason, for people.
  package var problems: [String] = []
  /// Whether services that the proxy calls are among them. What leads there goes on working if the proxy keeps what it has.
  package var isIncomplete = false

  package init() {}

  package static let schema = Schema<ProxySnapshot>("ProxySnapshot") {
    $0.field("ID", \.id)
    $0.field("Kind", \.kind)
    $0.field("Service", \.service)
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

/// Who the proxy is, and whom it trusts.
package struct ProxyIdentity: Record {
  /// PEM, with the certificates between it and a root.
  package var certificate = ""
  /// PEM.
  package var privateKey = Secret()
  /// PEM of each root: during a rotation, of both.
  package var roots: [String] = []

  package init() {}

  package static let schema = Schema<ProxyIdentity>("ProxyIdentity") {
    $0.field("Certificate", \.certificate)
    $0.field("PrivateKey", \.privateKey)
    $0.field("Roots", \.roots)
  }
}

/// A certificate that is not of the mesh: its text or its files on the machine of the proxy.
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

/// A modification of what Envoy is sent, and for whose sake it is there.
package struct ProxyExtension: Record {
  package var settings = EnvoyExtension()
  /// The upstream whose entry asks for it; "" for the service of the proxy.
  package var upstream = ""

  package init() {}

  package static let schema = Schema<ProxyExtension>("ProxyExtension") {
    $0.field("Settings", \.settings)
    $0.field("Upstream", \.upstream, .omitEmpty)
  }
}
