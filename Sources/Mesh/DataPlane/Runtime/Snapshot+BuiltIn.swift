import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Closes what only an Envoy could enforce, and names among the problems what is merely left out.
  mutating func closeWhatNeedsEnvoy() {
    var closures = ClosedParts()
    for item in extensions where item.applies(to: kind) && item.rateLimit == nil {
      let reason = "the extension \(item.settings.name) needs Envoy"
      if item.isIndispensable { closures.add(item, of: self, reason: reason) } else { problems.append(reason) }
    }
    let reason = "options named envoy_…_json need Envoy"
    for listener in listeners where !listener.envoyJSON.isEmpty { closures.listeners[listener.id] = reason }
    for cluster in clusters where !cluster.envoyJSON.isEmpty { closures.clusters[cluster.name] = reason }
    if listeners.flatMap(\.allChains).contains(where: { $0.http?.envoyTracingJSON.isEmpty == false }) {
      problems.append("envoy_listener_tracing_json needs Envoy")
    }
    for listener in listeners where !listener.allChains.isEmpty {
      if listener.allChains.allSatisfy({ $0.tls?.secret != nil }) {
        closures.listeners[listener.id] = "certificates from SDS need Envoy"
      }
    }
    for table in routeTables { closures.routeTables[table.name] = table.complaint }
    close(closures)
  }

  /// Leaves out listeners whose connections a like one at all addresses takes: the system gives the port to only one of them.
  mutating func removeCoveredListeners() {
    let general = listeners.filter { $0.address == "0.0.0.0" || $0.address == "::" }
    listeners.removeAll { listener in
      general.contains { other in
        let covers = other.address == "::" || !listener.address.contains(":")
        return other.port == listener.port && other.address != listener.address && covers
          && other.chains == listener.chains
      }
    }
  }

  /// What led to a service that cannot be compiled at the moment goes on working.
  mutating func keepMissingParts(of former: ProxySnapshot) {
    let places = Set(listeners.map(\.place))
    let tables = Set(routeTables.map(\.name))
    let names = Set(clusters.map(\.name))
    listeners += former.listeners.filter { $0.direction == .outbound && !places.contains($0.place) }
    routeTables += former.routeTables.filter { !tables.contains($0.name) }
    clusters += former.clusters.filter { !names.contains($0.name) }
  }
}

extension ProxyExtension {
  /// The only extension that the built-in proxy has; nil for others, and for one that is invalid.
  var rateLimit: LocalRateLimit? {
    guard settings.name == LocalRateLimit.name else { return nil }
    let limit = LocalRateLimit(ExtensionArguments(settings.arguments.members))
    return limit.complaints.isEmpty ? limit : nil
  }
}

extension RouteTable {
  /// Why a route cannot be understood. Without it, its requests would take the next one.
  fileprivate var complaint: String? {
    for route in hosts.flatMap(\.routes) {
      do throws(Pattern.Invalid) { _ = try RequestMatch(route.match) } catch { return error.reason }
    }
    return nil
  }
}
