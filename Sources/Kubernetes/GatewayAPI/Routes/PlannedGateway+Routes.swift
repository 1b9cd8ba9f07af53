import Model

extension PlannedGateway {
  /// The positions of the listeners that a `parentRef` attaches a route to, whether or not they are served.
  ///
  /// - Parameter labels: the labels of the route's namespace.
  func listeners(for route: KubernetesObject, _ kind: RouteKind, _ reference: Dynamic, labels: [String: String])
    throws(Condition) -> [Int]
  {
    guard isRunning else {
      throw .failed("Accepted", "NoMatchingParent", "the Gateway is not accepted; see its status")
    }
    let named = listeners.indices.filter {
      ["", listeners[$0].name].contains(reference.text("sectionName"))
        && reference.integer("port") ?? listeners[$0].port == listeners[$0].port
    }
    if named.isEmpty {
      throw .failed("Accepted", "NoMatchingParent", "the Gateway has no listener with this sectionName and port")
    }
    let allowing = named.filter {
      listeners[$0].allows(kind, isInSameNamespace: route.namespace == object.namespace, labels: labels)
    }
    if allowing.isEmpty {
      throw .failed("Accepted", "NotAllowedByListeners", "no listener allows this kind of route from this namespace")
    }
    let matching = allowing.filter { !listeners[$0].hosts(among: route.hostnames).isEmpty }
    if matching.isEmpty {
      throw .failed(
        "Accepted", "NoMatchingListenerHostname", "no listener that allows this route has any of its host names")
    }
    if kind == .tcp, let taken = matching.first(where: { listeners[$0].attachedRoutes > 0 }) {
      throw .failed("Accepted", "NotAllowedByListeners", "an older route already uses port \(listeners[taken].port)")
    }
    return matching
  }

  /// - Parameter positions: the positions of the listeners.
  mutating func attach(
    _ route: KubernetesObject, _ kind: RouteKind, _ translation: RouteTranslation, to positions: Set<Int>
  ) {
    for position in positions where translation.refusal == nil { listeners[position].attachedRoutes += 1 }
    let served = positions.map { listeners[$0] }.filter { $0.problem == nil }
    routeEntries += Dictionary(grouping: served, by: \.port).map { port, listeners in
      let entry = RouteEntry(route: route, gateway: self, port: port)
      if kind == .tcp { return PlannedEntry(wanted: entry.tcp(to: translation.tcpBackend), route: (kind, route)) }
      return PlannedEntry(
        wanted: entry.http(translation.rules, at: listeners), route: (kind, route),
        fallback: entry.http(translation.rules.map(\.failing), at: listeners))
    }
  }
}
