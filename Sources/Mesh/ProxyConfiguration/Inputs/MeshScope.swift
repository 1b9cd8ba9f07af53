import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulMeshRules
import ProconsulProxySpec

/// The context shared by all parts of a snapshot: the proxy's location and the mesh entry.
struct MeshScope: Equatable {
  /// The proxy's namespace.
  var namespace = Scope.default
  /// The proxy's datacenter.
  var datacenter: String
  var trustDomain = ""
  var settings = MeshDefaults()
  /// Where the proxy runs.
  var locality: Locality?

  var names: MeshNames { MeshNames(trustDomain: trustDomain) }

  /// The SPIFFE id in the certificates of a service's proxies.
  func identity(of service: ServiceName, in datacenter: String) -> String {
    names.identity(service, datacenter: datacenter).uri
  }

  /// TLS settings for connections from other proxies.
  var incomingTLS: MeshDirectionalTLSConfig { settings.tls?.incoming ?? MeshDirectionalTLSConfig() }
  /// TLS settings for connections to other proxies.
  var outgoingTLS: MeshDirectionalTLSConfig {
    var tls = settings.tls?.outgoing ?? MeshDirectionalTLSConfig()
    // Envoy calls with TLS 1.2 unless it is told otherwise. That version has no post-quantum key exchange, and fails if the
    // curves lack that of the certificate.
    let needsTLS13 = [tls, incomingTLS].contains { !$0.ecdhCurves.isEmpty || $0.tlsMinVersion == "TLSv1_3" }
    if needsTLS13, ["", "TLS_AUTO"].contains(tls.tlsMaxVersion) { tls.tlsMaxVersion = "TLSv1_3" }
    return tls
  }
  /// Whether to pass the caller's identity in `x-forwarded-client-cert`. gRPC services do not get the header.
  func forwardsClientCert(_ protocol: String) -> Bool {
    ServiceProtocol(rawValue: `protocol`) != .grpc && settings.http?.sanitizeXForwardedClientCert != true
  }

  /// How paths are normalized before intentions are applied to them.
  var normalization: RequestNormalization { settings.http?.incoming?.requestNormalization ?? RequestNormalization() }
}

extension ProxySnapshot {
  /// The parts that proxies of all kinds have.
  ///
  /// - Parameters:
  ///   - service: the service whose identity the proxy presents.
  ///   - hosts: the DNS names in its certificate.
  init(
    _ registration: ProxyRegistration, for service: String, hosts: [String] = [], from inputs: inout some ProxyInputs
  ) {
    self.init()
    let instance = registration.service
    id = instance.id
    kind = instance.kind
    self.service = service
    scope = instance.scope
    datacenter = registration.datacenter
    accessLogs = instance.proxy.value.accessLogs
    // A mesh gateway sees no requests, and a collector's cluster would be reachable by SNI.
    if instance.proxyKind != .meshGateway { tracing = registration.tracing }
    locality = instance.locality ?? registration.node.locality
    let options = ProxyOptions(opaque: instance.proxy.value.config)
    metricsAddress = options.envoyPrometheusBindAddr
    fetchTimeout = GoDuration(configured: options.xdsFetchTimeoutMs)
    extensions = instance.proxy.value.envoyExtensions.map { ProxyExtension($0) }
    let roots = inputs.answer(ConnectCARoots(), of: .default)
    trustDomain = roots?.trustDomain ?? ""
    identity.roots = roots?.roots.map(\.value.rootCert) ?? []
    if let certificate = inputs.certificate(of: ServiceName(service, in: scope), hosts: hosts) {
      identity.certificate = certificate.certPEM
      identity.privateKey = certificate.privateKeyPEM
    }
  }

  func meshScope(from inputs: inout some ProxyInputs) -> MeshScope {
    let settings = inputs.entry(MeshDefaults.self, ServiceName("mesh", in: scope))
    return MeshScope(
      namespace: scope, datacenter: datacenter, trustDomain: trustDomain, settings: settings ?? MeshDefaults(),
      locality: locality)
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
  /// A config entry; nil if it does not exist or the query is still pending. Entries that apply to all namespaces are
  /// found in every namespace.
  mutating func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: ServiceName) -> Kind? {
    (answer(ConfigEntryGet(Kind.kind, name.name), of: name.scope) ?? nil)?.as(kind)
  }
}
