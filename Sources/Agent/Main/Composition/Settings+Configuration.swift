import Model
import NIOCore
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulChecks
import ProconsulDNS
import ProconsulHTTPAPI
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulRoutes
import ProconsulTelemetry
import TransportSecurity

// Derives the settings of each component from the agent's configuration.

extension RuntimeConfiguration {
  /// The domain of DNS names, without the dot at its end.
  var domainName: String { String(dns.domain.dropLast()) }

  /// Whether proxies and DNS use IPv6 in addition to IPv4.
  var isDualStack: Bool { !addresses.bind.isIPv4 || !addresses.advertiseLAN.isIPv4 }
}

extension LocalAgentSettings {
  init(_ configuration: RuntimeConfiguration, nodeID: String, dataDirectory: String?) {
    self.init(node: LocalNode(configuration, nodeID: nodeID))
    datacenter = configuration.datacenter
    isDualStack = configuration.isDualStack
    hasTenancy = configuration.hasTenancy
    scope = configuration.scope
    self.dataDirectory = dataDirectory
    checkUpdateInterval = configuration.checkSettings.updateInterval
    discardsCheckOutput = configuration.checkSettings.discardOutput
    criticalServiceMinimum = configuration.checkSettings.deregistrationMinimum
    comparisonInterval = configuration.checkSettings.comparisonInterval
    if let ports = configuration.ports.sidecars { sidecarPorts = ports }
    if let ports = configuration.ports.exposedChecks { exposedPorts = ports }
    mergesConfiguration = configuration.checkSettings.enableCentralServiceConfiguration
    allowsManagedProxiesOverAPI = configuration.connect.allowManagedProxyAPIRegistration
    tokens = AgentTokens(configuration)
  }
}

extension LocalNode {
  init(_ configuration: RuntimeConfiguration, nodeID: String) {
    self.init(name: configuration.nodeName, address: configuration.addresses.advertiseLAN.description)
    id = nodeID
    taggedAddresses = StringMap(configuration.addresses.tagged.map { (key: $0.key, value: $0.value) })
    meta = configuration.shownNodeMeta
    locality = configuration.locality
  }
}

extension RuntimeConfiguration {
  /// The node's metadata, including what every agent adds.
  var shownNodeMeta: StringMap {
    var meta = StringMap(nodeMeta.map { (key: $0.key, value: $0.value) })
    meta["consul-network-segment"] = ""
    meta["consul-version"] = Release.version
    return meta
  }

  /// The listeners of the HTTP API, with and without TLS.
  func httpListeners(_ security: TransportSecurity, _ permissions: SocketPermissions) -> [HTTPListener] {
    func place(_ address: ListenAddress, tls: (@Sendable () -> TLSContext?)? = nil) -> HTTPListener {
      switch address {
      case .ip(let ip, let port): return HTTPListener(.tcp(host: ip.description, port: port), tls: tls)
      case .unix(let path):
        var listener = HTTPListener(.unix(path: path, mode: permissions.mode), tls: tls)
        listener.user = permissions.user
        listener.group = permissions.group
        return listener
      }
    }
    return addresses.http.map { place($0) }
      + addresses.https.map { address in
        var listener = place(address) { security.acceptingContext(.https) }
        listener.handshakeTimeout = .nanoseconds(limits.httpsHandshakeTimeout.nanoseconds)
        return listener
      }
  }
}

extension CheckEnvironment {
  init(
    _ configuration: RuntimeConfiguration, security: TransportSecurity, aliases: any AliasSource,
    group: any EventLoopGroup
  ) {
    self.init(
      eventLoopGroup: group, nodeName: configuration.nodeName, aliases: aliases,
      logger: LogOutput.logger("agent.checks"), agentTLS: configuration.checkTLS(security))
    scripts = Scripts(configuration)
    outputMaxSize = configuration.checkSettings.outputMaxSize
    if let host = Environment["DOCKER_HOST"], !host.isEmpty { dockerHost = host }
  }
}

extension CheckEnvironment.Scripts {
  init(_ configuration: RuntimeConfiguration) {
    let settings = configuration.checkSettings
    self = settings.enableRemoteScripts ? .enabled : settings.enableLocalScripts ? .fromFiles : .disabled
  }
}

extension HTTPSettings {
  /// In bytes; more than any client sends.
  private static let headLimitMax = 1 << 30

  init(_ configuration: RuntimeConfiguration) {
    self.init()
    prettyByDefault = configuration.isDevelopment
    responseHeaders = configuration.http.responseHeaders.map { (name: $0.key, value: $0.value) }
      .sorted { $0.name < $1.name }
    blockedEndpoints = configuration.http.blockEndpoints
    allowWriteFrom = configuration.http.allowWriteFrom
    discoveryMaxStale = configuration.discoveryMaxStale
    translatesWANAddresses = configuration.translateWANAddresses
    usesCache = configuration.http.useCache
    if !configuration.dataDirectory.isEmpty { temporaryDirectory = configuration.dataDirectory }
    usesStreaming = configuration.useStreamingBackend
    domain = configuration.domainName
    defaultQueryTime = configuration.defaultQueryTime
    maxQueryTime = configuration.maxQueryTime
    slowThreshold = configuration.telemetry.slowRequestThreshold
    kvValueLimit = configuration.limits.kvMaxValueSize
    transactionLimit = configuration.limits.transactionMaxRequestLength
    transactionOperationLimit = configuration.limits.transactionMaxOperations
    connectionsPerClient = configuration.limits.httpMaxConnectionsPerClient
    if configuration.limits.httpMaxRequestBodySize > 0 { bodyLimit = configuration.limits.httpMaxRequestBodySize }
    timeouts = HTTPTimeouts(configuration.http)
    if configuration.http.maxHeaderBytes > 0 {
      // Like Consul, allow the size of the read buffer on top, so that small limits do not reject every request.
      headLimit = min(configuration.http.maxHeaderBytes, Self.headLimitMax) + 4096
    }
    allowsUnprintablePaths = configuration.http.disableUnprintableFilter
    checksKeyNames = !configuration.http.disableKeyValidation
    // `ui_config.dir` alone enables the web UI.
    uiEnabled = configuration.ui.enabled || !configuration.ui.directory.isEmpty
    uiDirectory = configuration.ui.directory.isEmpty ? nil : configuration.ui.directory
    uiPath = configuration.ui.contentPath
    ui = UISettings(configuration.ui)
    coordinatesEnabled = !configuration.disableCoordinates
    aclEnabled = configuration.acl.enabled
    defaultPolicy = configuration.acl.defaultPolicy
    allowsIntentionsByDefault = configuration.allowsIntentionsByDefault
    downPolicy = configuration.acl.downPolicy
    enableKeyListPolicy = configuration.acl.enableKeyListPolicy
    hasTenancy = configuration.hasTenancy
    scope = configuration.scope
  }
}

extension HTTPTimeouts {
  init(_ http: RuntimeConfiguration.HTTP) {
    /// Rounds up.
    func seconds(_ timeout: GoDuration) -> UInt64? {
      timeout > .zero ? UInt64((timeout.nanoseconds - 1) / 1_000_000_000 + 1) : nil
    }
    self.init(
      head: [http.readHeaderTimeout, http.readTimeout].compactMap(seconds).min(), body: seconds(http.readTimeout),
      response: seconds(http.writeTimeout), idle: seconds(http.idleTimeout))
  }
}

extension DNSSettings {
  init(_ configuration: RuntimeConfiguration) {
    self.init()
    let dns = configuration.dns
    nodeName = configuration.nodeName
    datacenter = configuration.datacenter
    isDualStack = configuration.isDualStack
    scope = configuration.scope
    if configuration.hasTenancy { namespaceLabels = configuration.dns.prefersNamespace ? .preferred : .understood }
    domain = dns.domain
    alternativeDomain = dns.altDomain.isEmpty ? nil : dns.altDomain
    recursors = dns.recursors
    recursorStrategy = dns.recursorStrategy == .random ? .random : .sequential
    recursorTimeout = dns.recursorTimeout.duration
    allowStale = dns.allowStale
    maxStale = dns.maxStale.duration
    useCache = dns.useCache
    cacheMaxAge = dns.cacheMaxAge.duration
    nodeTTL = dns.nodeTTL.duration
    serviceTTL = dns.serviceTTL.mapValues(\.duration)
    authority.refresh = UInt32(clamping: dns.soa.refresh)
    authority.retry = UInt32(clamping: dns.soa.retry)
    authority.expire = UInt32(clamping: dns.soa.expire)
    authority.minimumTTL = UInt32(clamping: dns.soa.minTTL)
    onlyPassing = dns.onlyPassing
    ordersByWeight = dns.ordersByWeight
    prefersLocalZone = dns.prefersLocalZone
    locality = configuration.locality
    enableTruncate = dns.enableTruncate
    udpAnswerLimit = dns.udpAnswerLimit
    aRecordLimit = dns.aRecordLimit
    disableCompression = dns.disableCompression
    enableAdditionalNodeMetaTXT = dns.nodeMetaTXT
    translateWANAddresses = configuration.translateWANAddresses
  }
}

extension DNSServer {
  /// Nil if DNS is disabled.
  static func make(
    _ configuration: RuntimeConfiguration, backend: any Backend, cache: AgentCache,
    credentials: AgentCredentials, usage: UsageJournal?, tokenCheck: DNSTokenCheck?, group: any EventLoopGroup
  ) throws -> DNSServer? {
    let addresses = configuration.addresses.dns.compactMap { address -> String? in
      if case .ip(let ip, _) = address { ip.description } else { nil }
    }
    guard !addresses.isEmpty, configuration.ports.dns > 0 else { return nil }
    return try DNSServer(
      settings: DNSSettings(configuration), addresses: addresses, port: configuration.ports.dns,
      catalog: BackendCatalog(backend: backend, cache: cache, nodeName: configuration.nodeName) {
        let token = credentials.dns
        usage?.note(token)
        return token
      } foundNothing: {
        tokenCheck?.foundNothing()
      },
      group: group,
      observer: DNSMetrics(node: configuration.nodeName), logger: LogOutput.logger("agent.dns"))
  }
}
