import EnvoyMessages
import Model
import ProxyConfiguration

/// A snapshot as messages of Envoy.
struct Translation {
  let snapshot: ProxySnapshot
  let identity: IdentityMessages
  private(set) var filterLog: Dynamic?
  private(set) var listenerLog: Dynamic?
  /// What users wrote about traces, by its text: all listeners of a proxy share it.
  private(set) var tracing: [String: Dynamic] = [:]

  private(set) var messages: [EnvoyMessage] = []
  /// What could not be made, and why.
  private(set) var problems: [String] = []

  init(_ snapshot: ProxySnapshot) {
    self.snapshot = snapshot
    identity = IdentityMessages(snapshot.identity)
    do {
      filterLog = try snapshot.accessLogs.filterLog()
      listenerLog = try snapshot.accessLogs.listenerLog()
    } catch {
      problems.append("access logs: \(error)")
    }
    for text in Set(snapshot.listeners.flatMap(\.allChains).compactMap(\.http?.envoyTracingJSON)) where !text.isEmpty {
      do {
        tracing[text] = try Self.custom(text, as: Self.tracingType)
      } catch {
        problems.append("tracing: \(error)")
      }
    }
    translateClusters()
    translateListeners()
    for certificate in snapshot.certificates {
      if let message = certificate.secret { add(.secret, message, direction: .unspecified) }
    }
  }

  private static let tracingType =
    "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager.Tracing"

  // Where nobody can read what a user wrote, the proxy gets what it was to replace.

  private mutating func translateClusters() {
    for cluster in snapshot.clusters {
      var message = message(cluster)
      if !cluster.envoyJSON.isEmpty {
        do { message = try custom(cluster) } catch { problems.append("cluster \(cluster.name): \(error)") }
      }
      let isLocal = cluster.role == .local
      add(
        .cluster, message, upstream: isLocal ? "" : cluster.service, direction: isLocal ? .inbound : .outbound)
    }
    if let traceCollector { add(.cluster, traceCollector, direction: .unspecified) }
    for message in snapshot.tokenProviders.compactMap(\.keyCluster) { add(.cluster, message, direction: .unspecified) }
  }

  private mutating func translateListeners() {
    let services = Dictionary(
      snapshot.clusters.lazy.filter { $0.role != .local }.map { ($0.name, $0.service) }, uniquingKeysWith: { $1 })
    let tables = Dictionary(snapshot.routeTables.lazy.map { ($0.name, $0) }, uniquingKeysWith: { $1 })
    /// The service behind some clusters; "" for those of several.
    func upstream(_ clusters: [String]) -> String {
      let found = Set(clusters.compactMap { services[$0] })
      return found.count == 1 ? found.first ?? "" : ""
    }

    var directions: [String: TrafficDirection] = [:]
    for listener in snapshot.listeners {
      var clusters: [String] = []
      for chain in listener.allChains {
        if let cluster = chain.cluster { clusters.append(cluster) }
        guard let requests = chain.http else { continue }
        if let routes = requests.routes ?? tables[requests.routeTable] { clusters += routes.clusters }
        directions[requests.routeTable] = listener.direction
      }
      var message = message(listener)
      if !listener.envoyJSON.isEmpty {
        do { message = try custom(listener) } catch { problems.append("listener \(listener.name): \(error)") }
      }
      add(.listener, message, upstream: upstream(clusters), direction: listener.direction)
    }
    for table in snapshot.routeTables {
      add(
        .routes, table.message, upstream: upstream(table.clusters),
        direction: directions[table.name] ?? .unspecified)
    }
  }

  private mutating func add(
    _ type: EnvoyResourceType, _ message: Dynamic, upstream: String = "", direction: TrafficDirection
  ) {
    messages.append(
      EnvoyMessage(type, message["name"]?.string ?? "", message, upstream: upstream, direction: direction))
  }
}

extension RouteTable {
  fileprivate var clusters: [String] { hosts.flatMap(\.routes).flatMap(\.clusters).map(\.name) }
}
