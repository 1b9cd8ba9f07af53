import Basics
package import Model

/// The proxy that a service requests with `connect { sidecar_service { … } }`, with defaults filled in.
package struct SidecarRegistration: Sendable, Equatable {
  package var service: NodeService
  /// The checks that the user defined; empty for the default checks, which need the port.
  private var checkTypes: [CheckType]
  package var token: String
  /// The service that the sidecar belongs to.
  private var parentID: String
  private var node: String
  /// Whether the agent runs it.
  private var isManaged: Bool

  /// - Returns: nil when `parent` asks for no sidecar.
  /// - Throws: `sidecarInvalid`, or the error of an invalid check.
  init?(for parent: NodeService, managed: ManagedProxy?, token: String, node: String, isDualStack: Bool)
    throws(LocalAgentError)
  {
    guard let definition = parent.connect.value.sidecarService?.value ?? managed?.sidecar else { return nil }
    guard definition.scope.isDefaultNamespace || definition.scope.namespace == parent.scope.namespace else {
      throw .sidecarInvalid("a sidecar must be in the namespace of its service")
    }
    isManaged = managed != nil
    var sidecar = NodeService(Self.complete(definition, for: parent, isDualStack: isDualStack))
    sidecar.connect = Boxed()
    sidecar.locallyRegisteredAsSidecar = true
    try Self.check(sidecar)
    service = sidecar
    checkTypes = try ServiceRegistration.checkTypes(of: definition)
    self.token = definition.token.isEmpty ? token : definition.token
    parentID = parent.id
    self.node = node
  }

  private static func complete(_ definition: ServiceDefinition, for parent: NodeService, isDualStack: Bool)
    -> ServiceDefinition
  {
    var definition = definition
    definition.id = sidecarID(of: parent.id)
    definition.scope = parent.scope
    if definition.name.isEmpty { definition.name = sidecarID(of: parent.service) }
    if definition.kind.isEmpty { definition.kind = ServiceKind.connectProxy }
    if definition.tags.isEmpty { definition.tags = parent.tags }
    if definition.meta.isEmpty { definition.meta = parent.meta }
    if definition.address.isEmpty { definition.address = parent.address }
    if definition.locality == nil { definition.locality = parent.locality }
    let proxy = definition.proxy?.value ?? ConnectProxyConfig()
    definition.proxy = Boxed(complete(proxy, for: parent, isDualStack: isDualStack))
    return definition
  }

  private static func complete(_ proxy: ConnectProxyConfig, for parent: NodeService, isDualStack: Bool)
    -> ConnectProxyConfig
  {
    var proxy = proxy
    if proxy.destinationServiceName.isEmpty { proxy.destinationServiceName = parent.service }
    if proxy.destinationServiceID.isEmpty { proxy.destinationServiceID = parent.id }
    if proxy.localServiceAddress.isEmpty, proxy.defaultLocalPort < 1, proxy.localServiceSocketPath.isEmpty {
      proxy.localServiceSocketPath = parent.socketPath
    }
    if proxy.localServiceSocketPath.isEmpty {
      // Without an address, a dual-stack proxy tries the loopback addresses of both families.
      if proxy.localServiceAddress.isEmpty, !isDualStack { proxy.localServiceAddress = "127.0.0.1" }
      if proxy.localServicePort < 1 {
        proxy.localServicePort = proxy.localServicePorts.defaultNumber ?? parent.defaultPort
      }
      if proxy.localServicePorts.isEmpty {
        proxy.localServicePorts = parent.ports.withDefaultNumber(proxy.localServicePort)
      }
    }
    return proxy
  }

  /// The port may still be missing: the agent assigns one when it adds the sidecar.
  private static func check(_ sidecar: NodeService) throws(LocalAgentError) {
    var complete = sidecar
    if complete.kind == ServiceKind.connectProxy, complete.port == 0 { complete.port = 1 }
    if let problems = complete.problemText ?? PartLimits.problem(complete) { throw .sidecarInvalid(problems) }
    if let problem = MetadataRules.problem(sidecar.meta, kind: sidecar.kind) {
      throw .serviceMetadataInvalid(problem)
    }
  }

  /// The id of the sidecar of the service `id`.
  static func sidecarID(of id: String) -> String { "\(id)-sidecar-proxy" }

  var needsPort: Bool { service.port == 0 && service.socketPath.isEmpty }

  /// The proxy's port; derived tagged addresses change with it.
  mutating func listen(on port: Int) {
    for name in Array(service.taggedAddresses.keys) where service.taggedAddresses[name]?.port == service.port {
      if service.taggedAddresses[name]?.address == service.address { service.taggedAddresses[name]?.port = port }
    }
    service.port = port
  }

  /// The checks that the user defined, or else a TCP check of the proxy and an alias check of its service.
  var checks: [CheckRegistration] {
    ServiceRegistration.registrations(
      of: checkTypes.isEmpty ? usualChecks : checkTypes, service: service, token: token, node: node)
  }

  private var usualChecks: [CheckType] {
    var alias = CheckType()
    alias.name = "Connect Sidecar Aliasing \(parentID)"
    alias.aliasService = parentID
    guard service.port > 0 else { return [alias] }
    var listening = CheckType()
    listening.name = "Connect Sidecar Listening"
    listening.tcp = checkedAddress
    listening.interval = .seconds(isManaged ? 1 : 10)
    // A managed proxy keeps running while the agent restarts, and must not lose its downstreams before the first result.
    if isManaged { listening.status = CheckStatus.passing.rawValue }
    return [listening, alias]
  }

  /// Where the agent finds the public listener, as `host:port`.
  private var checkedAddress: String {
    if !service.address.isEmpty { return HostAndPort.join(service.address, service.port) }
    let proxy = service.proxy.value
    if let bound = proxy.config["bind_address"]?.string.flatMap({ IPAddress($0) }), !bound.isUnspecified {
      let port = proxy.config["bind_port"].flatMap { Int($0.string ?? $0.json) } ?? 0
      return bound.with(port: port > 0 ? port : service.port)
    }
    // The proxy listens on all addresses of its service's host. That includes 127.0.0.1 even for `::`, but ::1 only then.
    let host = proxy.localServiceAddress
    let isLoopback = host.isEmpty || IPAddress(host) == IPAddress("::1")
    return HostAndPort.join(isLoopback ? "127.0.0.1" : host, service.port)
  }
}
