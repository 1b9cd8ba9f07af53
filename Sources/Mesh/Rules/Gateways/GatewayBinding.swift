import Model

/// The state of one binding: attached routes and conditions.
struct GatewayBinding<Source: ConfigEntrySource> {
  /// One route on one listener.
  private struct Attachment {
    let route: ResourceReference
    let services: [String]
  }

  let gateways: [APIGateway]
  /// The routes with their conditions.
  private(set) var routes: [(route: any StatusRecord, conditions: [GatewayCondition])] = []
  private let source: Source
  private let compiler: DiscoveryChainCompiler
  /// By gateway, then by listener.
  private var attachments: [String: [String: [Attachment]]] = [:]
  /// The protocols of services, or the errors of their chains.
  private var protocols: [String: Result<String, DiscoveryChainError>] = [:]

  init(_ source: Source, datacenter: String) {
    self.source = source
    gateways = source.entries(APIGateway.self)
    compiler = DiscoveryChainCompiler(datacenter: datacenter, trustDomain: "")
  }

  // MARK: Routes

  mutating func bind(_ route: some GatewayRoute) {
    let fault = fault(of: route)
    var conditions = [fault ?? GatewayCondition("Accepted", true, "Accepted", "route is valid")]
    for parent in route.parents {
      if let reason = attach(route, to: parent, isAccepted: fault == nil) {
        conditions.append(GatewayCondition("Bound", false, reason.reason, reason.message, parent))
      } else {
        conditions.append(GatewayCondition("Bound", true, "Bound", "successfully bound route", parent))
      }
    }
    routes.append((route, conditions))
  }

  /// Why a route is not accepted; nil if it is.
  private mutating func fault(of route: some GatewayRoute) -> GatewayCondition? {
    if route.serviceNames.isEmpty {
      return GatewayCondition(
        "Accepted", false, "NoUpstreamServicesTargeted", "the route has no services; add one")
    }
    let listeners = route.parents.flatMap { parent in
      source.entry(APIGateway.self, parent.name)?.listeners(named: parent.sectionName) ?? []
    }
    for service in route.serviceNames {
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

  private mutating func meshProtocol(of service: String) -> Result<String, DiscoveryChainError> {
    if let known = protocols[service] { return known }
    let result: Result<String, DiscoveryChainError>
    do {
      result = .success(try compiler.compile(service, in: source).protocol)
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
    guard let gateway = source.entry(APIGateway.self, parent.name) else {
      return ("GatewayNotFound", "gateway was not found")
    }
    guard isAccepted else {
      return (
        "FailedToBind", "gateway \(gateway.name) ignores the route until it is accepted; see the Accepted condition"
      )
    }
    // A route without a listener name is attached to all listeners with its protocol.
    let named = gateway.listeners(named: parent.sectionName)
    let protocols = route.serviceNames.compactMap { try? meshProtocol(of: $0).get() }
    let wanted = protocols.contains(where: route.needsHTTP2) ? ServiceProtocol.http2.rawValue : route.listenerProtocol
    let fitting = named.filter { $0.protocol == wanted || ($0.speaksHTTP2 && ServiceProtocol.hasRequests(wanted)) }
    let attachment = Attachment(
      route: ResourceReference(type(of: route).kind, route.name), services: route.serviceNames)
    for listener in fitting { attachments[gateway.name, default: [:]][listener.name, default: []].append(attachment) }
    guard fitting.isEmpty else { return nil }
    let problem: String
    if let listener = named.first, !parent.sectionName.isEmpty {
      problem = "listener \(listener.name) does not speak \(wanted); choose another SectionName"
    } else {
      problem = "no \(wanted) listener matches '\(parent.sectionName)'; add one, or change SectionName"
    }
    return ("FailedToBind", "gateway \(gateway.name) cannot take route \(route.name): \(problem)")
  }

  // MARK: Gateways

  func conditions(of gateway: APIGateway) -> [GatewayCondition] {
    var conditions: [GatewayCondition] = []
    var isValid = true
    for listener in gateway.listeners {
      let resource = ResourceReference(.apiGateway, gateway.name, section: listener.name)
      if let missing = listener.tls.certificates.first(where: { !exists($0) }) {
        isValid = false
        let message = "certificate \(missing.name.goQuoted) not found"
        conditions.append(GatewayCondition("ResolvedRefs", false, "InvalidCertificateRef", message, resource))
      } else {
        conditions.append(GatewayCondition("ResolvedRefs", true, "ResolvedRefs", "resolved refs", resource))
      }
      conditions.append(conflict(on: listener, of: gateway, resource))
    }
    conditions.append(
      isValid
        ? GatewayCondition("Accepted", true, "Accepted", "gateway is valid")
        : GatewayCondition("Accepted", false, "InvalidCertificates", "gateway references invalid certificates"))
    return conditions
  }

  /// A TCP listener can only have one route.
  private func conflict(
    on listener: APIGatewayListener, of gateway: APIGateway, _ resource: ResourceReference
  ) -> GatewayCondition {
    let routes = attachments[gateway.name]?[listener.name] ?? []
    guard ServiceProtocol(rawValue: listener.protocol) == .tcp, Set(routes.map(\.route.name)).count > 1 else {
      return GatewayCondition("Conflicted", false, "NoConflict", "listener has no route conflicts", resource)
    }
    return GatewayCondition(
      "Conflicted", true, "RouteConflict", "several routes are attached to this tcp listener; keep one",
      resource)
  }

  private func exists(_ certificate: ResourceReference) -> Bool {
    switch ConfigEntryKind(rawValue: certificate.kind) {
    case .inlineCertificate: source.entry(InlineCertificate.self, certificate.name) != nil
    case .fileSystemCertificate: source.entry(FileSystemCertificate.self, certificate.name) != nil
    default: false
    }
  }

  func boundGateway(_ gateway: APIGateway) -> BoundAPIGateway {
    let former = source.entry(BoundAPIGateway.self, gateway.name)
    var bound = former ?? BoundAPIGateway(name: gateway.name)
    bound.services = BoundServices()
    bound.listeners = gateway.listeners.map { listener in
      let attached = attachments[gateway.name]?[listener.name] ?? []
      let earlier = former?.listeners.first { $0.name == listener.name }?.routes ?? []
      var result = BoundAPIGatewayListener()
      result.name = listener.name
      result.certificates = listener.tls.certificates.filter(exists)
      // In order of attachment.
      result.routes = earlier.filter { route in attached.contains { $0.route == route } }
      for attachment in attached where !result.routes.contains(attachment.route) {
        result.routes.append(attachment.route)
      }
      for attachment in attached {
        for service in attachment.services { bound.services.add(attachment.route, to: service) }
      }
      return result
    }
    // Former services of a bound route are kept until the route is unbound, as in Consul.
    let routes = bound.listeners.flatMap(\.routes)
    for (service, references) in former?.services.routes ?? [] {
      for route in references where routes.contains(route) { bound.services.add(route, to: service) }
    }
    return bound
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

extension BoundServices {
  fileprivate mutating func add(_ route: ResourceReference, to service: String) {
    if !self[service].contains(route) { self[service].append(route) }
  }
}

/// The common parts of all routes.
protocol GatewayRoute: StatusRecord {
  /// The gateways and listeners of the route.
  var parents: [ResourceReference] { get }
  /// The protocol of listeners and services, unless they use HTTP/2.
  var listenerProtocol: String { get }
  /// Distinct services in order of first appearance.
  var serviceNames: [String] { get }
}

extension GatewayRoute {
  /// Whether the route can lead to a service with this protocol, but only from listeners for HTTP/2.
  fileprivate func needsHTTP2(for protocol: String) -> Bool {
    ServiceProtocol.hasRequests(listenerProtocol) && ServiceProtocol(rawValue: `protocol`)?.isHTTP2 == true
  }
}

extension HTTPRoute: GatewayRoute {
  var listenerProtocol: String { ServiceProtocol.http.rawValue }
  var serviceNames: [String] {
    rules.flatMap { $0.services.map(\.name) }.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }
}

extension TCPRoute: GatewayRoute {
  var listenerProtocol: String { ServiceProtocol.tcp.rawValue }
  var serviceNames: [String] {
    services.map(\.name).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }
}
