import Model

/// The parts of a snapshot that a proxy cannot enforce, each with the reason.
///
/// Skipping such a part, or keeping its previous version, would admit traffic that its author meant to block. So the
/// part is closed, and the rest of the snapshot is applied.
package struct ClosedParts: Sendable {
  /// By `ProxyListener.id`.
  package var listeners: [String: String] = [:]
  /// By name.
  package var clusters: [String: String] = [:]
  package var routeTables: [String: String] = [:]

  package init() {}

  package var isEmpty: Bool { listeners.isEmpty && clusters.isEmpty && routeTables.isEmpty }
}

extension ProxySnapshot {
  /// Whether a proxy keeps previous listeners and clusters that are missing here. It must not if any part is closed,
  /// since it cannot tell closed parts from missing ones.
  package var keepsFormerParts: Bool { isIncomplete && closed.isEmpty }

  /// Removes the closed listeners, empties the closed clusters and route tables, and removes listeners that lead only
  /// to those.
  package mutating func close(_ closedParts: ClosedParts) {
    if closedParts.isEmpty { return }
    for index in clusters.indices {
      guard let reason = closedParts.clusters[clusters[index].name] else { continue }
      closed.append("cluster \(clusters[index].name): \(reason)")
      clusters[index] = clusters[index].emptied
    }
    for index in routeTables.indices {
      guard let reason = closedParts.routeTables[routeTables[index].name] else { continue }
      closed.append("routes \(routeTables[index].name): \(reason)")
      routeTables[index].hosts = []
    }
    var open: [ProxyListener] = []
    for listener in listeners {
      if let reason = closedParts.listeners[listener.id] {
        closed.append("listener \(listener.id): \(reason)")
      } else if !listener.allChains.isEmpty, listener.allChains.allSatisfy({ leadsNowhere($0, closedParts) }) {
        closed.append("listener \(listener.id): all of its destinations are closed")
      } else {
        open.append(listener)
      }
    }
    let unused = Self.tables(of: listeners).subtracting(Self.tables(of: open))
    routeTables.removeAll { unused.contains($0.name) }
    listeners = open
  }

  private func leadsNowhere(_ chain: ListenerChain, _ closedParts: ClosedParts) -> Bool {
    guard let http = chain.http else { return closedParts.clusters[chain.cluster ?? ""] != nil }
    if closedParts.routeTables[http.routeTable] != nil { return true }
    let targets = (http.routes ?? routeTables.first { $0.name == http.routeTable })?.clusters ?? []
    return !targets.isEmpty && targets.allSatisfy { closedParts.clusters[$0] != nil }
  }

  private static func tables(of listeners: [ProxyListener]) -> Set<String> {
    Set(listeners.flatMap(\.allChains).compactMap(\.http?.routeTable))
  }
}

extension ProxyCluster {
  /// The cluster without endpoints, so that routes can still refer to it.
  fileprivate var emptied: ProxyCluster {
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.role = role
    cluster.service = service
    cluster.discovery = .fixed
    return cluster
  }
}
