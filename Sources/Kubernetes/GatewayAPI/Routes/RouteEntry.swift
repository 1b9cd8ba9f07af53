import ProconsulSystem
import Model
import ProconsulMeshRules

/// A route at one port of a Gateway, which becomes one config entry.
struct RouteEntry {
  let route: KubernetesObject
  let gateway: PlannedGateway
  let port: Int

  var name: String {
    "\(route.name)-\(Identifier.derived(from: "\(route.key) \(gateway.object.key) \(port)").suffix(12))"
  }

  func tcp(to backend: ResolvedBackend) -> ConfigEntry {
    var service = TCPService()
    service.name = backend.service.name
    service.namespace = backend.namespace
    var entry = TCPRoute(name: name)
    entry.parents = [gateway.reference(to: port)]
    entry.services = [service]
    var details = RouteDetails()
    details.rules = [RouteDetails.Rule()]
    details.rules[0].backends = [backend.details]
    details.store(in: &entry)
    return ConfigEntry(entry)
  }

  /// - Parameter listeners: the listeners of this port that the route is attached to.
  func http(_ rules: [TranslatedRule], at listeners: [GatewayListener]) -> ConfigEntry {
    checkInvariant(!listeners.isEmpty && listeners.allSatisfy { $0.port == port && $0.problem == nil })
    var details = RouteDetails()
    details.seniority = "\(route.createdAt) \(route.key)"
    details.listeners = listeners.map(\.hostname).sorted()
    details.hostnames = route.hostnames
    details.rules = rules.map(\.details)
    var entry = HTTPRoute(name: name)
    entry.parents = [gateway.reference(to: port)]
    entry.rules = rules.map(\.entry)
    // `Hostnames` cannot contain wildcards. For agents that do not read the details, each wildcard is replaced by one
    // name that matches it.
    let hosts = Set(listeners.flatMap { $0.hosts(among: route.hostnames) })
    if !hosts.contains(gateway.hostname(of: port)) {
      entry.hostnames = Set(hosts.map { $0.replacing("*", with: "x") }).sorted()
    }
    details.store(in: &entry)
    return ConfigEntry(entry)
  }
}

extension KubernetesObject {
  /// The host names, if this object is a route.
  var hostnames: [String] { spec.items("hostnames").compactMap(\.string) }
}
