package import Model

/// A validated service registration: its catalog entry, its checks and its sidecar.
package struct ServiceRegistration: Sendable, Equatable {
  package var service: NodeService
  package var checks: [CheckRegistration]
  /// The ACL token for registering the service in the catalog; "" for the agent's own.
  package var token: String
  package var sidecar: SidecarRegistration?
  /// The managed proxy that the agent runs for the service.
  package var managedProxy: ManagedProxy?
  /// Log messages about names that are not valid in DNS.
  package var warnings: [String]

  /// Validates a definition and fills in defaults.
  ///
  /// - Parameter isDualStack: whether the agent binds to an IPv6 address.
  /// - Throws: the cases of `LocalAgentError` about services, `checkInvalid`.
  package init(_ definition: ServiceDefinition, node: String, isDualStack: Bool = false) throws(LocalAgentError) {
    if definition.name.isEmpty { throw .serviceNameMissing }
    if ["0.0.0.0", "::", "[::]"].contains(definition.address) { throw .serviceAddressInvalid }
    var service = NodeService(definition)
    try Self.check(service)
    let checkTypes = try Self.checkTypes(of: definition)
    token = definition.token
    managedProxy = try definition.connect?.value.proxy.map { (proxy) throws(LocalAgentError) in
      try ManagedProxy(gathering: proxy.value)
    }
    sidecar = try SidecarRegistration(
      for: service, managed: managedProxy, token: token, node: node, isDualStack: isDualStack)
    var connect = service.connect.value
    connect.sidecarService = nil
    connect.proxy = nil
    service.connect = Boxed(connect)
    checks = Self.registrations(of: checkTypes, service: service, token: token, node: node)
    warnings = service.nameWarnings
    if managedProxy?.command.isEmpty == false {
      warnings.append(
        "The proxy of service \(service.id.goQuoted) is not started: connect.proxy.command is not supported")
    }
    self.service = service
  }

  private static func check(_ service: NodeService) throws(LocalAgentError) {
    if let weights = service.weights, let problem = problem(with: weights) { throw .weightsInvalid(problem) }
    if let problem = MetadataRules.problem(service.meta, kind: service.kind) {
      throw .serviceMetadataInvalid(problem)
    }
    if let problems = service.problemText ?? PartLimits.problem(service) { throw .serviceInvalid(problems) }
  }

  private static func problem(with weights: Weights) -> String? {
    if weights.passing < 1 { return "set Passing to 1 or more" }
    if weights.warning < 0 { return "set Warning to 0 or more" }
    // The weight of an SRV record has 16 bits (RFC 2782).
    if max(weights.passing, weights.warning) > 65535 { return "SRV records carry no weight above 65535" }
    return nil
  }

  /// The single check first, unless it is empty, then the list.
  static func checkTypes(of definition: ServiceDefinition) throws(LocalAgentError) -> [CheckType] {
    let types = (definition.check.isEmptyValue ? [] : [definition.check.value]) + definition.checks
    if let problem = PartLimits.problem("service \(definition.name.goQuoted)", "checks", types.count) {
      throw .serviceInvalid(problem)
    }
    if let problem = types.lazy.compactMap(\.problemText).first { throw .checkInvalid(problem) }
    if let problem = types.lazy.compactMap(\.statusProblem).first { throw .serviceCheckStatusInvalid(problem) }
    return types
  }

  static func registrations(
    of types: [CheckType], service: NodeService, token: String, node: String
  ) -> [CheckRegistration] {
    types.enumerated().map { index, type in
      CheckRegistration(
        type, of: service, position: index + 1, count: types.count, token: token, node: node)
    }
  }

}

extension NodeService {
  /// The instance that a definition describes.
  init(_ definition: ServiceDefinition) {
    self.init()
    take(from: definition)
    service = definition.name
    if id.isEmpty { id = definition.name }
    // The catalog does not distinguish missing metadata from empty metadata.
    if meta.isEmpty { meta = StringMap() }
    weights = weights ?? Weights()
    if let connect = definition.connect { self.connect = connect }
    if var proxy = definition.proxy?.value {
      proxy.completeUpstreams()
      self.proxy = Boxed(proxy)
    }
    completeTaggedAddresses()
  }

  /// An IP address is also the default LAN and WAN tagged address of its family.
  mutating func completeTaggedAddresses() {
    guard let family = AddressFamily(of: address) else { return }
    for network in ["lan", "wan"] {
      let name = "\(network)_\(family.rawValue)"
      if taggedAddresses[name] == nil { taggedAddresses[name] = ServiceAddress(address: address, port: defaultPort) }
    }
  }
}

extension ConnectProxyConfig {
  /// An upstream defaults to the destination type `service`, and to the mesh gateway mode of its proxy.
  mutating func completeUpstreams() {
    for index in upstreams.indices {
      if upstreams[index].destinationType.isEmpty { upstreams[index].destinationType = "service" }
      if upstreams[index].destinationType == "service", upstreams[index].meshGateway.mode.isEmpty {
        upstreams[index].meshGateway = meshGateway
      }
    }
  }
}
