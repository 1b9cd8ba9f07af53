import Basics
import Model

/// What the objects of the Gateway API (https://gateway-api.sigs.k8s.io) come to. Pure.
struct GatewayPlan {
  static let group = "gateway.networking.k8s.io"
  /// That of consul-k8s, so that its classes go on working.
  static let controllerName = "consul.hashicorp.com/gateway-controller"

  struct Inputs {
    var classes: [KubernetesObject] = []
    var gateways: [KubernetesObject] = []
    var routes: [RouteKind: [KubernetesObject]] = [:]
    /// The labels of each namespace.
    var namespaces: [String: [String: String]] = [:]
    let backends: BackendResolver
  }

  struct Route {
    /// One `parentRef` that names a Gateway of ours.
    struct Parent {
      let reference: Dynamic
      /// The names of its entries, one for each port.
      let entries: Result<[String], Condition>
    }

    let object: KubernetesObject
    let kind: RouteKind
    let parents: [Parent]
    let unresolved: Condition?
  }

  private(set) var classes: [(object: KubernetesObject, accepted: Condition)] = []
  private(set) var gateways: [PlannedGateway] = []
  /// All of them, since one may have lost its parent.
  private(set) var routes: [Route] = []
  /// In an order in which they can be written. Each names its Gateway in its metadata.
  private(set) var entries: [ConfigEntry] = []
  /// `gateway:port` of the TCP listeners that have their one route.
  private var takenPorts: Set<String> = []

  /// - Parameter reserved: the names of the chart's gateways.
  init(_ inputs: Inputs, _ ownership: ServiceOwnership, reserved: [String] = []) {
    classes = inputs.classes.filter { $0.spec.text("controllerName") == Self.controllerName }.map {
      let refusal = Condition.failed(
        "Accepted", "InvalidParameters", "parametersRef is not supported; the chart's gatewayAPI has the settings")
      return ($0, $0.spec["parametersRef"] == nil ? .met("Accepted") : refusal)
    }
    var names = Set(reserved)
    for object in inputs.gateways.sorted(by: KubernetesObject.isOlder) where !object.isTerminating {
      guard let accepted = classes.first(where: { $0.object.name == object.spec.text("gatewayClassName") })?.accepted
      else { continue }
      var gateway = PlannedGateway(object, ownership)
      if !accepted.isTrue { gateway.refusal = accepted }
      if gateway.refusal == nil, !names.insert(gateway.definition.name).inserted {
        gateway.refusal = .failed(
          "Accepted", "Invalid", "an older gateway has the name \(gateway.definition.name) in the catalog")
      }
      gateways.append(gateway)
      if gateway.refusal == nil { for entry in gateway.entries { add(entry, of: gateway) } }
    }
    for kind in RouteKind.allCases {
      for route in (inputs.routes[kind] ?? []).sorted(by: KubernetesObject.isOlder) where !route.isTerminating {
        add(route, kind, inputs)
      }
    }
  }

  private mutating func add(_ entry: ConfigEntry, of gateway: PlannedGateway) {
    var entry = entry
    entry.record.common.meta[EntryPlan.resourceKey] = gateway.object.key
    entries.append(entry)
  }

  private mutating func add(_ object: KubernetesObject, _ kind: RouteKind, _ inputs: Inputs) {
    var translation = RouteTranslation(object, kind, inputs.backends)
    // The hosts of each port of each gateway. Several references may lead to one port.
    var attached: [Int: [Int: Set<String>]] = [:]
    var counted: Set<[Int]> = []
    var content: Result<(rules: [HTTPRouteRule], services: [TCPService]), Condition>?
    var parents: [Route.Parent] = []
    for reference in object.spec.items("parentRefs") {
      guard let index = gateway(named: reference, from: object.namespace) else { continue }
      content =
        content
        ?? Result { () throws(Condition) in
          kind == .http ? (try translation.httpRules(), []) : ([], try translation.tcpServices())
        }
      let outcome = Result { () throws(Condition) -> [String] in
        _ = try content?.get()
        let matches = try listeners(
          of: gateways[index], for: object, kind, reference, labels: inputs.namespaces[object.namespace] ?? [:])
        let ports = Set(matches.map { gateways[index].listeners[$0.listener].port }).sorted()
        if kind == .tcp,
          let taken = ports.first(where: { attached[index]?[$0] == nil && takenPorts.contains("\(index):\($0)") })
        {
          throw .failed("Accepted", "NotAllowedByListeners", "an older route has port \(taken)")
        }
        for (listener, hosts) in matches {
          attached[index, default: [:]][gateways[index].listeners[listener].port, default: []].formUnion(hosts)
          if counted.insert([index, listener]).inserted { gateways[index].listeners[listener].attachedRoutes += 1 }
        }
        return ports.map { Self.entryName(of: object, at: gateways[index], port: $0) }
      }
      parents.append(Route.Parent(reference: reference, entries: outcome))
    }
    routes.append(Route(object: object, kind: kind, parents: parents, unresolved: translation.unresolved))
    guard let (rules, services) = try? content?.get() else { return }
    for (index, ports) in attached {
      for (port, hosts) in ports {
        let gateway = gateways[index]
        let name = Self.entryName(of: object, at: gateway, port: port)
        if kind == .tcp {
          takenPorts.insert("\(index):\(port)")
          var entry = TCPRoute(name: name)
          entry.parents = [gateway.reference(to: port)]
          entry.services = services
          add(ConfigEntry(entry), of: gateway)
        } else {
          var entry = HTTPRoute(name: name)
          entry.parents = [gateway.reference(to: port)]
          entry.hostnames = hosts.contains(gateway.hostname(of: port)) ? [] : hosts.sorted()
          entry.rules = rules
          add(ConfigEntry(entry), of: gateway)
        }
      }
    }
  }

  private static func entryName(of route: KubernetesObject, at gateway: PlannedGateway, port: Int) -> String {
    "\(route.name)-\(Identifier.derived(from: "\(route.key) \(gateway.object.key) \(port)").suffix(12))"
  }

  private func gateway(named reference: Dynamic, from home: String) -> Int? {
    guard reference["group"]?.string ?? Self.group == Self.group, reference["kind"]?.string ?? "Gateway" == "Gateway"
    else { return nil }
    return gateways.firstIndex {
      $0.object.key == "\(reference["namespace"]?.string ?? home)/\(reference.text("name"))"
    }
  }

  /// The positions of the listeners that a route attaches to, with its hosts at each.
  private func listeners(
    of gateway: PlannedGateway, for route: KubernetesObject, _ kind: RouteKind, _ reference: Dynamic,
    labels: [String: String]
  ) throws(Condition) -> [(listener: Int, hosts: [String])] {
    let named = gateway.listeners.enumerated().filter { _, listener in
      listener.problem == nil && ["", listener.name].contains(reference.text("sectionName"))
        && reference.integer("port") ?? listener.port == listener.port
    }
    guard gateway.refusal == nil, !named.isEmpty else {
      throw .failed("Accepted", "NoMatchingParent", "the Gateway serves no such listener")
    }
    let allowing = named.filter {
      $0.element.allows(kind, isInSameNamespace: route.namespace == gateway.object.namespace, labels: labels)
    }
    if allowing.isEmpty {
      throw .failed("Accepted", "NotAllowedByListeners", "no listener allows this kind of route from this namespace")
    }
    let names = route.spec.items("hostnames").compactMap(\.string)
    let matches = allowing.map { (listener: $0.offset, hosts: $0.element.hosts(among: names)) }.filter {
      !$0.hosts.isEmpty
    }
    if matches.isEmpty {
      throw .failed("Accepted", "NoMatchingListenerHostname", "no listener has any of its host names")
    }
    for (listener, hosts) in matches where kind == .http {
      let general = gateway.hostname(of: gateway.listeners[listener].port)
      if let wildcard = hosts.first(where: { $0.hasPrefix("*") && $0 != general }) {
        throw .failed(
          "Accepted", "UnsupportedValue",
          "\(wildcard) is not the host name of all listeners of its port; list the names in the route")
      }
    }
    return matches
  }
}
