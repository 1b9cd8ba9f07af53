import Model

/// The conditions and the bound entry of one gateway, given the routes that are attached to it.
struct GatewayBinding<Source: ConfigEntrySource> {
  private let gateway: APIGateway
  private let source: Source
  /// By listener.
  private let attachments: [String: [Attachment]]

  /// - Parameter attachments: in the order in which new routes are added to a listener.
  init(_ gateway: APIGateway, _ attachments: [Attachment], in source: Source) {
    self.gateway = gateway
    self.source = source
    self.attachments = Dictionary(grouping: attachments, by: \.listener)
  }

  var conditions: [GatewayCondition] {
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
      conditions.append(conflict(on: listener, resource))
    }
    conditions.append(
      isValid
        ? GatewayCondition("Accepted", true, "Accepted", "gateway is valid")
        : GatewayCondition("Accepted", false, "InvalidCertificates", "gateway references invalid certificates"))
    return conditions
  }

  /// A TCP listener can only have one route.
  private func conflict(on listener: APIGatewayListener, _ resource: ResourceReference) -> GatewayCondition {
    let routes = attachments[listener.name] ?? []
    guard ServiceProtocol(rawValue: listener.protocol) == .tcp,
      Set(routes.map { $0.route.target(from: gateway.scope) }).count > 1
    else {
      return GatewayCondition("Conflicted", false, "NoConflict", "listener has no route conflicts", resource)
    }
    return GatewayCondition(
      "Conflicted", true, "RouteConflict", "several routes are attached to this tcp listener; keep one",
      resource)
  }

  private func exists(_ certificate: ResourceReference) -> Bool {
    switch ConfigEntryKind(rawValue: certificate.kind) {
    case .inlineCertificate: source.entry(InlineCertificate.self, certificate.target(from: gateway.scope)) != nil
    case .fileSystemCertificate:
      source.entry(FileSystemCertificate.self, certificate.target(from: gateway.scope)) != nil
    default: false
    }
  }

  var boundGateway: BoundAPIGateway {
    let former = source.entry(BoundAPIGateway.self, gateway.name)
    var bound = former ?? BoundAPIGateway(name: gateway.name)
    bound.common.scope = gateway.scope
    var services: [String: [ResourceReference]] = [:]
    /// The services that list each bound route.
    var listed: [ResourceReference: [String]] = [:]
    func add(_ route: ResourceReference, to service: String) {
      if listed[route]?.contains(service) == true { return }
      listed[route, default: []].append(service)
      services[service, default: []].append(route)
    }
    bound.listeners = gateway.listeners.map { listener in
      let attached = attachments[listener.name] ?? []
      let earlier = former?.listeners.first { $0.name == listener.name }?.routes ?? []
      var result = BoundAPIGatewayListener()
      result.name = listener.name
      result.certificates = listener.tls.certificates.filter(exists)
      // In order of attachment.
      result.routes = earlier.filter(Set(attached.map(\.route)).contains)
      var known = Set(result.routes)
      for attachment in attached {
        if known.insert(attachment.route).inserted { result.routes.append(attachment.route) }
        for service in attachment.services { add(attachment.route, to: service) }
      }
      return result
    }
    // Former services of a bound route are kept until the route is unbound, as in Consul.
    for (service, references) in former?.services.routes ?? [] {
      for route in references where listed[route] != nil { add(route, to: service) }
    }
    bound.services = BoundServices(services)
    return bound
  }
}
