import Model

/// The parts of a snapshot that a proxy cannot enforce, each with the reason.
///
/// Leaving such a part out, or keeping its predecessor, would let through what its author meant to stop. So it is closed, and
/// the rest of the snapshot is applied.
package struct Closures: Sendable {
  /// By `ProxyListener.id`.
  package var listeners: [String: String] = [:]
  /// By name.
  package var clusters: [String: String] = [:]
  package var routeTables: [String: String] = [:]

  package init() {}

  package var isEmpty: Bool { listeners.isEmpty && clusters.isEmpty && routeTables.isEmpty }
}

extension ProxySnapshot {
  /// Whether a proxy keeps former listeners and clusters that are missing here. It could not tell them from closed ones.
  package var keepsFormerParts: Bool { isIncomplete && closed.isEmpty }

  /// Removes listeners. Clusters and route tables lead nowhere from now on, and listeners that have no others are removed too.
  package mutating func close(_ closures: Closures) {
    if closures.isEmpty { return }
    for index in clusters.indices {
      guard let reason = closures.clusters[clusters[index].name] else { continue }
      closed.append("cluster \(clusters[index].name): \(reason)")
      clusters[index] = clusters[index].emptied
    }
    for index in routeTables.indices {
      guard let reason = closures.routeTables[routeTables[index].name] else { continue }
      closed.append("routes \(routeTables[index].name): \(reason)")
      routeTables[index].hosts = []
    }
    var open: [ProxyListener] = []
    for listener in listeners {
      if let reason = closures.listeners[listener.id] {
        closed.append("listener \(listener.id): \(reason)")
      } else if !listener.allChains.isEmpty, listener.allChains.allSatisfy({ leadsNowhere($0, closures) }) {
        closed.append("listener \(listener.id): all that it leads to is closed")
      } else {
        open.append(listener)
      }
    }
    let unused = Self.tables(of: listeners).subtracting(Self.tables(of: open))
    routeTables.removeAll { unused.contains($0.name) }
    listeners = open
  }

  private func leadsNowhere(_ chain: ListenerChain, _ closures: Closures) -> Bool {
    guard let http = chain.http else { return closures.clusters[chain.cluster ?? ""] != nil }
    if closures.routeTables[http.routeTable] != nil { return true }
    let targets = (http.routes ?? routeTables.first { $0.name == http.routeTable })?.clusters ?? []
    return !targets.isEmpty && targets.allSatisfy { closures.clusters[$0] != nil }
  }

  private static func tables(of listeners: [ProxyListener]) -> Set<String> {
    Set(listeners.flatMap(\.allChains).compactMap(\.http?.routeTable))
  }
}

extension ProxyCluster {
  /// A cluster without instances, to which routes can go on referring.
  fileprivate var emptied: ProxyCluster {
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.role = role
    cluster.service = service
    cluster.discovery = .fixed
    return cluster
  }
}
