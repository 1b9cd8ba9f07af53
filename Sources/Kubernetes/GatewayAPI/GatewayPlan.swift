import Basics
import Model

/// The desired state that is derived from the objects of the Gateway API (https://gateway-api.sigs.k8s.io). It does no
/// I/O.
struct GatewayPlan {
  static let group = "gateway.networking.k8s.io"
  /// The controller name of consul-k8s, so that its GatewayClasses continue to work.
  static let controllerName = "consul.hashicorp.com/gateway-controller"

  struct Route {
    /// One `parentRef` that names a Gateway of ours.
    struct Parent {
      let reference: Dynamic
      /// The names of the route's config entries, one for each port.
      let entries: Result<[String], Condition>
    }

    let object: KubernetesObject
    let kind: RouteKind
    var parents: [Parent] = []
    var resolvedRefs = Condition.met("ResolvedRefs")
    var partiallyInvalid: Condition?
  }

  let classes: [PlannedClass]
  private(set) var gateways: [PlannedGateway] = []
  /// All routes, including those without a parent of ours, because a route may have lost its parent.
  private(set) var routes: [Route] = []
  /// By name.
  private(set) var plainBackends: [String: PlainBackend] = [:]
  /// The position of each Gateway in `gateways`, by key.
  private var positions: [String: Int] = [:]

  /// The Secrets that have to be in `inputs.secrets`, if they exist.
  static func secretKeys(_ inputs: GatewayInputs, _ ownership: ServiceOwnership) -> Set<String> {
    Set(GatewayPlan(withoutRoutes: inputs, ownership).gateways.flatMap(\.listeners).flatMap(\.secretKeys))
  }

  init(_ inputs: GatewayInputs, _ ownership: ServiceOwnership) {
    self.init(withoutRoutes: inputs, ownership)
    let backends = BackendResolver(inputs, ownership.placement)
    for kind in RouteKind.allCases {
      for route in inputs[kind.collection].sorted(by: KubernetesObject.isOlder) where !route.isTerminating {
        routes.append(attach(route, kind, backends, labels: inputs.namespaces[route.namespace] ?? [:]))
      }
    }
  }

  private init(withoutRoutes inputs: GatewayInputs, _ ownership: ServiceOwnership) {
    classes = inputs[.classes].filter { $0.spec.text("controllerName") == Self.controllerName }.map {
      PlannedClass($0, inputs)
    }
    var names = Dictionary(inputs.reservedNames.map { ($0, "a gateway of the chart") }) { first, _ in first }
    for object in inputs[.gateways].sorted(by: KubernetesObject.isOlder) where !object.isTerminating {
      guard let own = classes.first(where: { $0.object.name == object.spec.text("gatewayClassName") }) else { continue }
      let gateway = PlannedGateway(object, of: own, inputs, ownership, takenNames: names)
      if gateway.isRunning { names[gateway.definition.name] = "the older Gateway \(object.key)" }
      positions[object.key] = gateways.count
      gateways.append(gateway)
    }
  }

  /// - Parameter labels: the labels of the route's namespace.
  private mutating func attach(
    _ object: KubernetesObject, _ kind: RouteKind, _ backends: BackendResolver, labels: [String: String]
  ) -> Route {
    let references = object.spec.items("parentRefs").compactMap { reference in
      gateway(named: reference, from: object.namespace).map { (reference: reference, gateway: $0) }
    }
    var route = Route(object: object, kind: kind)
    if references.isEmpty { return route }
    let translation = RouteTranslation(object, kind, backends)
    route.resolvedRefs = translation.resolvedRefs
    route.partiallyInvalid = translation.partiallyInvalid
    // The positions of listeners, by the position of their Gateway. Several references may lead to one listener.
    var attached: [Int: Set<Int>] = [:]
    for (reference, index) in references {
      let gateway = gateways[index]
      let entries = Result { () throws(Condition) -> [String] in
        let listeners = try gateway.listeners(for: object, kind, reference, labels: labels)
        // A rejected HTTP route is still attached, so that its requests do not go to wider routes.
        if kind == .http || translation.refusal == nil { attached[index, default: []].formUnion(listeners) }
        if let refusal = translation.refusal { throw refusal }
        return listeners.map { RouteEntry(route: object, gateway: gateway, port: gateway.listeners[$0].port).name }
      }
      route.parents.append(Route.Parent(reference: reference, entries: entries))
    }
    for (index, listeners) in attached { gateways[index].attach(object, kind, translation, to: listeners) }
    for backend in attached.isEmpty ? [] : translation.plainBackends { plainBackends[backend.name] = backend }
    return route
  }

  private func gateway(named reference: Dynamic, from home: String) -> Int? {
    guard reference["group"]?.string ?? Self.group == Self.group, reference["kind"]?.string ?? "Gateway" == "Gateway"
    else { return nil }
    return positions["\(reference["namespace"]?.string ?? home)/\(reference.text("name"))"]
  }
}
