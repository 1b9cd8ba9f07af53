import Model

/// The state that a running Envoy reports on its admin port. Unknown fields are skipped, because Envoy does not guarantee
/// the format of most of it.
struct EnvoyReport {
  /// `/config_dump`
  var configuration = Dynamic.null
  /// `/clusters?format=json`
  var clusters = Dynamic.null
  /// `/certs`
  var certificates = Dynamic.null
  /// `/stats?format=json`
  var statistics = Dynamic.null

  /// A service that programs of this host reach through the proxy.
  struct Upstream: Equatable {
    /// The upstream's name in the proxy's registration, or else the name of the service.
    var name: String
    /// Virtual addresses that lead to it in transparent mode; empty for an upstream with a port of its own.
    var addresses: [String] = []
    var clusters: [String] = []
    /// The name of its route configuration, if that is delivered over RDS.
    var routes: String?
    /// Whether Envoy has that route configuration, or needs none.
    var hasRoutes = true
  }

  // MARK: - Configuration

  /// The elements of one list of the dump, from whichever section has it.
  private func entries(_ list: String) -> [Dynamic] {
    (configuration["configs"]?.array ?? []).flatMap { $0[list]?.array ?? [] }
  }

  /// The service that the proxy represents, as `[[PARTITION/]NAMESPACE/]NAME`.
  var service: String? {
    let node = (configuration["configs"]?.array ?? []).lazy.compactMap { $0["bootstrap"]?["node"] }.first
    let scope = Scope(
      namespace: node?["metadata"]?["namespace"]?.string ?? "", partition: node?["metadata"]?["partition"]?.string ?? ""
    )
    return node?["cluster"]?.string.map { ServiceName($0, in: scope).label }
  }

  /// The services that can be reached, in the order of Envoy's listeners.
  var upstreams: [Upstream] {
    let listeners = entries("dynamic_listeners").compactMap { $0["active_state"]?["listener"] }
    // A dual-stack sidecar has the same listener on both loopback addresses.
    var names: Set<String> = []
    let outbound = listeners.filter {
      $0["traffic_direction"]?.string == "OUTBOUND"
        && names.insert($0["name"]?.string?.replacing(":::1:", with: ":127.0.0.1:") ?? "").inserted
    }
    return outbound.flatMap { listener in
      let chains = listener["filter_chains"]?.array ?? []
      let transparent = chains.compactMap { chain -> Upstream? in
        let ranges = chain["filter_chain_match"]?["prefix_ranges"]?.array ?? []
        guard !ranges.isEmpty else { return nil }
        var upstream = target(of: [chain])
        upstream.addresses = ranges.compactMap { $0["address_prefix"]?.string }
        return upstream
      }
      guard transparent.isEmpty, !Self.name(of: listener).isEmpty else { return transparent }
      var upstream = target(of: chains)
      upstream.name = Self.name(of: listener)
      return [upstream]
    }
  }

  /// `api` for the listener `api:127.0.0.1:9001`. The outbound listener of transparent mode is not an upstream.
  private static func name(of listener: Dynamic) -> String {
    let name = listener["name"]?.string ?? ""
    let host = name.lastIndex(of: ":").map { name[..<$0] }
    // An IPv6 address has colons of its own.
    let address = listener["address"]?["socket_address"]?["address"]?.string.map { ":" + $0 }
    let known = address.flatMap { host?.hasSuffix($0) == true ? host?.dropLast($0.count).endIndex : nil }
    let end = known ?? host?.lastIndex(of: ":") ?? name.lastIndex(of: ":")
    let start = String(name[..<(end ?? name.endIndex)])
    return start == "outbound_listener" ? "" : start
  }

  private func target(of chains: [Dynamic]) -> Upstream {
    var found = Upstream(name: "")
    for chain in chains { collect(chain, into: &found) }
    if let name = found.routes {
      let tables = entries("dynamic_route_configs").compactMap { $0["route_config"] }
      let table = tables.first { $0["name"]?.string == name }
      found.hasRoutes = table != nil
      if let table { collect(table, into: &found) }
    }
    return found
  }

  /// Finds the target clusters of a filter or route, at any depth.
  private func collect(_ value: Dynamic, into upstream: inout Upstream) {
    func add(_ cluster: String) {
      if !upstream.clusters.contains(cluster) { upstream.clusters.append(cluster) }
    }
    for element in value.array ?? [] { collect(element, into: &upstream) }
    for (name, member) in value.object ?? DynamicObject() {
      switch (name, member) {
      case ("cluster", .string(let cluster)): add(cluster)
      case ("weighted_clusters", _):
        for cluster in member["clusters"]?.array ?? [] { cluster["name"]?.string.map(add) }
      case ("route_config_name", .string(let table)): upstream.routes = table
      case ("stat_prefix", .string(let prefix)):
        // `upstream.SERVICE.…` or `upstream_peered.SERVICE.…`
        let parts = prefix.split(separator: ".")
        if upstream.name.isEmpty, parts.count > 1, parts[0].hasPrefix("upstream") { upstream.name = String(parts[1]) }
      default: collect(member, into: &upstream)
      }
    }
  }

  func hasCluster(_ name: String) -> Bool { cluster(name) != nil }

  private func cluster(_ name: String) -> Dynamic? {
    (entries("dynamic_active_clusters") + entries("static_clusters")).compactMap { $0["cluster"] }
      .first { $0["name"]?.string == name }
  }

  // MARK: - State

  /// Whether a cluster, or one of its failover clusters, has a healthy endpoint.
  func hasHealthyEndpoints(_ name: String) -> Bool {
    let parts = cluster(name)?["cluster_type"]?["typed_config"]?["clusters"]?.array?.compactMap(\.string)
    return (parts ?? [name]).contains { part in
      let status = (clusters["cluster_statuses"]?.array ?? []).first { $0["name"]?.string == part }
      return (status?["host_statuses"]?.array ?? []).contains { Self.isHealthy($0["health_status"] ?? .null) }
    }
  }

  /// Envoy omits fields that have their default value.
  private static func isHealthy(_ status: Dynamic) -> Bool {
    let problems = ["failed_active_health_check", "failed_outlier_check", "pending_active_hc"]
    return !["UNHEALTHY", "DRAINING", "TIMEOUT"].contains(status["eds_health_status"]?.string ?? "")
      && !problems.contains { status[$0]?.bool == true }
  }

  /// The serial numbers of the CA and leaf certificates that are not valid at `time`.
  func invalidCertificates(at time: Timestamp) -> [String] {
    let all = (certificates["certificates"]?.array ?? []).flatMap {
      ($0["ca_cert"]?.array ?? []) + ($0["cert_chain"]?.array ?? [])
    }
    let invalid = all.filter { certificate in
      let start = certificate["valid_from"]?.string.flatMap { Timestamp($0) }
      let end = certificate["expiration_time"]?.string.flatMap { Timestamp($0) }
      return start.map { time < $0 } ?? false || end.map { $0 < time } ?? false
    }
    return invalid.map { $0["serial_number"]?.string ?? "" }.withoutDuplicates
  }

  /// The sum of all counters whose names end with `suffix`.
  func count(_ suffix: String) -> Int64 {
    (statistics["stats"]?.array ?? []).reduce(0) { sum, counter in
      guard counter["name"]?.string?.hasSuffix(suffix) == true else { return sum }
      return sum &+ (counter["value"]?.int ?? 0)
    }
  }

  /// Why Envoy rejected configurations.
  var refusals: [String] {
    (entries("dynamic_listeners") + entries("dynamic_active_clusters") + entries("dynamic_route_configs"))
      .compactMap { $0["error_state"]?["details"]?.string }
  }
}
