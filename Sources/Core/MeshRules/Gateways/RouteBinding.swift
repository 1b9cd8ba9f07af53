import Model

/// One route on one listener.
struct Attachment: Equatable, Sendable {
  let listener: String
  let route: ResourceReference
  /// The route's services, named relative to the gateway's namespace.
  let services: [String]
}

/// The listeners that one route is attached to, and its conditions.
struct RouteBinding<Source: ConfigEntrySource> {
  private(set) var conditions: [GatewayCondition] = []
  /// By gateway.
  private(set) var attachments: [EntryName: [Attachment]] = [:]
  private let source: Source
  private let compiler: DiscoveryChainCompiler
  /// The protocols of services, or the errors of their chains.
  private var protocols: [ServiceName: Result<String, DiscoveryChainError>] = [:]

  init(_ route: some GatewayRoute, in source: Source, datacenter: String) {
    self.source = source
    compiler = DiscoveryChainCompiler(datacenter: datacenter, trustDomain: "")
    let fault = fault(of: route)
    conditions = [fault ?? GatewayCondition("Accepted", true, "Accepted", "route is valid")]
    for parent in route.parents {
      if let reason = attach(route, to: parent, isAccepted: fault == nil) {
        conditions.append(GatewayCondition("Bound", false, reason.reason, reason.message, parent))
      } else {
        conditions.append(GatewayCondition("Bound", true, "Bound", "successfully bound route", parent))
      }
    }
  }

  /// Why a route is not accepted; nil if it is.
  private mutating func fault(of route: some GatewayRoute) -> GatewayCondition? {
    if route.serviceNames.isEmpty {
      return GatewayCondition(
        "Accepted", false, "NoUpstreamServicesTargeted", "the route has no services; add one")
    }
    let listeners = route.parents.flatMap { parent in
      source.entry(APIGateway.self, parent.target(from: route.scope))?.listeners(named: parent.sectionName) ?? []
    }
    for service in route.serviceNames where route.dependsOnProtocols {
      let message: String
      switch meshProtocol(of: service) {
      case .success(route.listenerProtocol): continue
      case .success(let other) where route.needsHTTP2(for: other) && listeners.contains(where: \.speaksHTTP2): continue
      case .success: message = "route protocol does not match targeted service protocol"
      case .failure(let error): message = error.description
      }
      return GatewayCondition("Accepted", false, "InvalidDiscoveryChain", message)
    }
    return nil
  }

  private mutating func meshProtocol(of service: ServiceName) -> Result<String, DiscoveryChainError> {
    if let known = protocols[service] { return known }
    let result: Result<String, DiscoveryChainError>
    do {
      result = .success(try compiler.compile(service.name, in: source.in(service.scope)).protocol)
    } catch {
      result = .failure(error)
    }
    protocols[service] = result
    return result
  }

  /// Attaches a route to its listeners.
  ///
  /// - Returns: why it was attached to none; nil if it was attached.
  private mutating func attach(
    _ route: some GatewayRoute, to parent: ResourceReference, isAccepted: Bool
  ) -> (reason: String, message: String)? {
    guard let gateway = source.entry(APIGateway.self, parent.target(from: route.scope)) else {
      return ("GatewayNotFound", "gateway was not found")
    }
    guard isAccepted else {
      return (
        "FailedToBind", "gateway \(gateway.name) ignores the route until it is accepted; see the Accepted condition"
      )
    }
    // A route without a listener name is attached to all listeners with its protocol.
    let named = gateway.listeners(named: parent.sectionName)
    let protocols = route.dependsOnProtocols ? route.serviceNames.compactMap { try? meshProtocol(of: $0).get() } : []
    let wanted = protocols.contains(where: route.needsHTTP2) ? ServiceProtocol.http2.rawValue : route.listenerProtocol
    let speaking = named.filter { $0.protocol == wanted || ($0.speaksHTTP2 && ServiceProtocol.hasRequests(wanted)) }
    let fitting = speaking.filter { !$0.hosts(among: route.hostnames).isEmpty }
    var reference = ResourceReference(type(of: route).kind, route.name)
    if route.scope != gateway.scope { reference.namespace = route.scope.namespace }
    attachments[EntryName(.apiGateway, gateway.service), default: []] += fitting.map {
      Attachment(
        listener: $0.name, route: reference, services: route.serviceNames.map { $0.label(from: gateway.scope) })
    }
    guard fitting.isEmpty else { return nil }
    let problem: String
    if let listener = speaking.first {
      problem = "listener \(listener.name) accepts only \(listener.hostname); add a matching name to Hostnames"
    } else if let listener = named.first, !parent.sectionName.isEmpty {
      problem = "listener \(listener.name) does not speak \(wanted); choose another SectionName"
    } else {
      problem = "no \(wanted) listener matches '\(parent.sectionName)'; add one, or change SectionName"
    }
    return ("FailedToBind", "gateway \(gateway.name) cannot take route \(route.name): \(problem)")
  }
}

extension APIGateway {
  /// - Parameter name: "" for all.
  fileprivate func listeners(named name: String) -> [APIGatewayListener] {
    listeners.filter { name.isEmpty || $0.name == name }
  }
}

extension APIGatewayListener {
  fileprivate var speaksHTTP2: Bool { ServiceProtocol(rawValue: `protocol`)?.isHTTP2 == true }
}

/// The common parts of all routes.
protocol GatewayRoute: StatusRecord {
  /// The gateways and listeners of the route.
  var parents: [ResourceReference] { get }
  /// The protocol of listeners and services, unless they use HTTP/2.
  var listenerProtocol: String { get }
  /// Distinct services in order of first appearance.
  var serviceNames: [ServiceName] { get }
  /// Empty for all.
  var hostnames: [String] { get }
  /// Whether the route is bound only if its services use the listener's protocol.
  var dependsOnProtocols: Bool { get }
}

extension GatewayRoute {
  /// Whether the route can lead to a service with this protocol, but only from listeners for HTTP/2.
  fileprivate func needsHTTP2(for protocol: String) -> Bool {
    ServiceProtocol.hasRequests(listenerProtocol) && ServiceProtocol(rawValue: `protocol`)?.isHTTP2 == true
  }
}

extension HTTPRoute: GatewayRoute {
  var listenerProtocol: String { ServiceProtocol.http.rawValue }
  var dependsOnProtocols: Bool { !hasGatewayAPIDetails }
  var serviceNames: [ServiceName] {
    rules.flatMap { $0.services.map { $0.target(from: scope) } }.withoutDuplicates
  }
}

extension TCPRoute: GatewayRoute {
  var listenerProtocol: String { ServiceProtocol.tcp.rawValue }
  var hostnames: [String] { [] }
  var dependsOnProtocols: Bool { backend.kind == .mesh }
  var serviceNames: [ServiceName] {
    services.map { $0.target(from: scope) }.withoutDuplicates
  }
}
