import Model
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulSubjects

/// What holds for all parts of a snapshot: where the proxy is, and what the mesh entry says.
struct MeshScope {
  /// That of the proxy.
  var datacenter: String
  var trustDomain = ""
  var settings = MeshDefaults()

  /// The SPIFFE URI in the certificates of a service's proxies.
  func identity(of service: String, in datacenter: String) -> String {
    SPIFFEIdentity(trustDomain: trustDomain, .service(namespace: "default", datacenter: datacenter, name: service)).uri
  }

  /// TLS settings for connections from other proxies.
  var incomingTLS: MeshDirectionalTLSConfig { settings.tls?.incoming ?? MeshDirectionalTLSConfig() }
  /// TLS settings for connections to other proxies.
  var outgoingTLS: MeshDirectionalTLSConfig { settings.tls?.outgoing ?? MeshDirectionalTLSConfig() }
  /// Whether services learn from a header who calls. Callers of gRPC are known by their connections alone.
  func tellsCallers(_ protocol: String) -> Bool {
    `protocol` != "grpc" && settings.http?.sanitizeXForwardedClientCert != true
  }

  /// How paths are normalized before intentions are applied to them.
  var normalization: RequestNormalization { settings.http?.incoming?.requestNormalization ?? RequestNormalization() }
}

extension ProxySnapshot {
  /// What every proxy has, whatever its kind.
  ///
  /// - Parameters:
  ///   - service: whose identity it has.
  ///   - hosts: the DNS names in its certificate.
  init(
    _ registration: ProxyRegistration, for service: String, hosts: [String] = [], from inputs: inout some ProxyInputs
  ) {
    self.init()
    let instance = registration.service
    id = instance.id
    kind = instance.kind
    self.service = service
    datacenter = registration.datacenter
    accessLogs = instance.proxy.value.accessLogs
    // A mesh gateway sees no requests, and lets callers choose among its clusters.
    if kind != ServiceKind.meshGateway { tracing = registration.tracing }
    locality = instance.locality ?? registration.node.locality
    let options = ProxyOptions(opaque: instance.proxy.value.config)
    metricsAddress = options.envoyPrometheusBindAddr
    fetchTimeout = GoDuration(configured: options.xdsFetchTimeoutMs)
    extensions = instance.proxy.value.envoyExtensions.map { ProxyExtension($0) }
    let roots = inputs.answer(ConnectCARoots())
    trustDomain = roots?.trustDomain ?? ""
    identity.roots = roots?.roots.map(\.value.rootCert) ?? []
    if let certificate = inputs.certificate(of: service, hosts: hosts) {
      identity.certificate = certificate.certPEM
      identity.privateKey = certificate.privateKeyPEM
    }
  }

  func scope(from inputs: inout some ProxyInputs) -> MeshScope {
    let settings = inputs.entry(MeshDefaults.self, "mesh")
    return MeshScope(datacenter: datacenter, trustDomain: trustDomain, settings: settings ?? MeshDefaults())
  }
}

extension ProxyExtension {
  init(_ settings: EnvoyExtension, upstream: String = "") {
    self.init()
    self.settings = settings
    self.upstream = upstream
  }
}

extension ProxyInputs {
  /// A config entry; nil where there is none, and while nobody has answered.
  mutating func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    (answer(ConfigEntryGet(Kind.kind, name)) ?? nil)?.as(kind)
  }
}
