import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec

/// A snapshot translated into Envoy messages.
struct Translation {
  let snapshot: ProxySnapshot
  let abilities: EnvoyAbilities

  /// By name.
  let routeTables: [String: RouteTable]
  private(set) var filterLog: Dynamic?
  private(set) var listenerLog: Dynamic?
  /// User-supplied tracing configurations by their JSON, parsed once for all listeners.
  private(set) var tracing: [String: Dynamic] = [:]

  private(set) var messages: [EnvoyMessage] = []
  /// The omitted parts, with reasons.
  private(set) var problems: [String] = []
  /// The listeners and clusters whose user-supplied JSON cannot be parsed.
  private(set) var closedParts = ClosedParts()

  init(_ snapshot: ProxySnapshot, abilities: EnvoyAbilities = EnvoyAbilities()) {
    self.init(partsOf: snapshot, abilities: abilities)
    translateClusters()
    translateListeners()
    for secret in secrets { add(.secret, secret, direction: .unspecified) }
  }

  /// A translation without `messages`, which builds the messages of individual parts on demand.
  init(partsOf snapshot: ProxySnapshot, abilities: EnvoyAbilities) {
    self.abilities = abilities
    self.snapshot = snapshot

    routeTables = Dictionary(snapshot.routeTables.lazy.map { ($0.name, $0) }, uniquingKeysWith: { $1 })
    do {
      filterLog = try snapshot.accessLogs.filterLog()
      listenerLog = try snapshot.accessLogs.listenerLog()
    } catch {
      problems.append("access logs: \(error)")
    }
    var texts: Set<String> = []
    snapshot.forEachChain { if let text = $0.http?.envoyTracingJSON, !text.isEmpty { texts.insert(text) } }
    for text in texts {
      do {
        tracing[text] = try Self.custom(text, as: Self.tracingType)
      } catch {
        problems.append("tracing: \(error)")
      }
    }
  }

  private static let tracingType =
    "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager.Tracing"

  private mutating func translateClusters() {
    for cluster in snapshot.clusters {
      var message = message(cluster)
      if !cluster.envoyJSON.isEmpty {
        do { message = try custom(cluster) } catch { closedParts.clusters[cluster.name] = "\(error)" }
      }
      let isLocal = cluster.role == .local
      add(
        .cluster, message, for: cluster.name, upstream: isLocal ? "" : cluster.service,
        direction: isLocal ? .inbound : .outbound)
    }
    for message in ownClusters { add(.cluster, message, direction: .unspecified) }
  }

  /// The clusters that Envoy itself needs: for spans, and for the keys of JWT providers.
  var ownClusters: [Dynamic] { [traceCollector].compactMap(\.self) + snapshot.tokenProviders.compactMap(\.keyCluster) }

  private mutating func translateListeners() {
    let services = Dictionary(
      snapshot.clusters.lazy.filter { $0.role != .local }.map { ($0.name, $0.service) }, uniquingKeysWith: { $1 })
    /// The service behind the clusters; "" if there are several.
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
        if let routes = requests.routes ?? routeTables[requests.routeTable] { clusters += routes.clusters }
        directions[requests.routeTable] = listener.direction
      }
      var message = message(listener)
      if !listener.envoyJSON.isEmpty {
        do { message = try custom(listener) } catch { closedParts.listeners[listener.id] = "\(error)" }
      }
      add(.listener, message, for: listener.id, upstream: upstream(clusters), direction: listener.direction)
    }
    for table in snapshot.routeTables {
      add(
        .routes, message(table), for: table.name, upstream: upstream(table.clusters),
        direction: directions[table.name] ?? .unspecified)
    }
  }

  private mutating func add(
    _ type: EnvoyResourceType, _ message: Dynamic, for origin: String? = nil, upstream: String = "",
    direction: TrafficDirection
  ) {
    var added = EnvoyMessage(type, message["name"]?.string ?? "", message, upstream: upstream, direction: direction)
    added.origin = origin
    messages.append(added)
  }
}
