import Basics
import Model
import NIOCore
import ProconsulProxySpec

/// Chooses among the instances of a cluster, and ejects those that keep failing. It knows neither sockets nor clocks.
struct Balancer {
  enum Policy: String, CaseIterable {
    case peakEWMA = ""
    case leastRequest = "least_request"
    case roundRobin = "round_robin"
    case ringHash = "ring_hash"
    case random, maglev
  }

  private var policy = Policy.peakEWMA
  private var choices = 2
  /// Nil ejects nobody.
  private var outliers: PassiveHealthCheck?
  private var home: Locality?
  private var random: SeededRandom

  /// Those that the catalog calls healthy.
  private(set) var instances: [Instance] = []
  /// Those that get requests, with the running sums of their weights.
  private var candidates: [Instance] = []
  private var sums: [Int] = []
  private var table: HashTable?
  private var ejectedCount = 0
  /// When the next ejected one comes back.
  private var validUntil = NIODeadline.distantPast
  private var turn: UInt64 = 0

  init(seed: UInt64) { random = SeededRandom(seed: seed) }

  /// What was seen of instances that stay is kept.
  ///
  /// - Parameter home: where the proxy is.
  /// - Returns: the instances that have left.
  mutating func update(_ cluster: ProxyCluster, home: Locality?) -> [Instance] {
    policy = Policy(rawValue: cluster.loadBalancer?.policy ?? "") ?? .peakEWMA
    choices = min(max(Int(cluster.loadBalancer?.leastRequestConfig?.choiceCount ?? 0), 2), 64)
    outliers = cluster.role == .local ? nil : cluster.passiveHealthCheck ?? PassiveHealthCheck()
    self.home = home
    var known = Dictionary(grouping: instances, by: \.name)
    instances = cluster.endpoints.filter(\.isHealthy).map { endpoint in
      let instance = known[endpoint.name]?.popLast() ?? Instance(endpoint)
      instance.endpoint = endpoint
      instance.endpoint.weight = min(endpoint.weight, 65535)
      return instance
    }
    validUntil = .distantPast
    return known.values.flatMap(\.self)
  }

  /// Whether any instance is not ejected.
  mutating func isWorking(_ now: NIODeadline) -> Bool {
    if now >= validUntil { refresh(now) }
    return ejectedCount < instances.count
  }

  private mutating func refresh(_ now: NIODeadline) {
    let working = instances.filter { $0.ejectedUntil <= now }
    ejectedCount = instances.count - working.count
    validUntil = instances.map(\.ejectedUntil).filter { $0 > now }.min() ?? .distantFuture
    // Panic: fewer than half would break under the load of all, so the ejected ones get their share again.
    candidates = working.count * 2 < instances.count ? instances : nearest(of: working)
    var sum = 0
    sums = candidates.map {
      sum += $0.weight
      return sum
    }
    for instance in candidates { instance.share = Double(instance.weight * candidates.count) / Double(sum) }
    table = nil
  }

  /// Those of the proxy's zone, else of its region, else all. Hashes have to agree across zones.
  private func nearest(of working: [Instance]) -> [Instance] {
    guard let home, !home.region.isEmpty, policy != .ringHash, policy != .maglev else { return working }
    let region = working.filter { $0.endpoint.locality?.region == home.region }
    return [region.filter { $0.endpoint.locality?.zone == home.zone }, region].first { !$0.isEmpty } ?? working
  }

  /// - Parameter failed: where the request has just been in vain.
  mutating func choose(hash: UInt64? = nil, avoiding failed: Instance? = nil, _ now: NIODeadline) -> Instance? {
    if now >= validUntil { refresh(now) }
    let chosen = candidates.count < 2 ? candidates.first : candidates[index(hash, now)]
    guard let failed, chosen === failed else { return chosen }
    let others = candidates.count > 1 ? candidates : instances
    return others.filter { $0 !== failed }.randomElement(using: &random) ?? failed
  }

  private mutating func index(_ hash: UInt64?, _ now: NIODeadline) -> Int {
    var best = weighted(random.next())
    switch policy {
    case .random: break
    case .roundRobin:
      turn &+= 1
      // Steps of the golden ratio interleave unequal weights evenly.
      best =
        sums.last == candidates.count ? Int(turn % UInt64(candidates.count)) : weighted(turn &* 0x9e37_79b9_7f4a_7c15)
    case .leastRequest:
      for _ in 1..<choices {
        let rival = other(than: best)
        if candidates[rival].load < candidates[best].load { best = rival }
      }
    case .peakEWMA:
      // Only a clear difference counts, so that instances which are alike share requests by their weights.
      let rival = other(than: best)
      if candidates[rival].cost(now) * 1.9 < candidates[best].cost(now) { best = rival }
    case .ringHash, .maglev:
      guard let hash else { break }
      let table = table ?? (policy == .maglev ? HashTable(maglevOf: candidates) : HashTable(ringOf: candidates))
      self.table = table
      best = table.owner(of: hash)
    }
    return best
  }

  /// The candidate at a fraction of all weights, given in units of 2⁻⁶⁴.
  private func weighted(_ fraction: UInt64) -> Int {
    let place = Int(fraction.multipliedFullWidth(by: UInt64(sums.last ?? 0)).high)
    return sums.firstSorted { $0 > place }
  }

  private mutating func other(than index: Int) -> Int {
    (index + Int.random(in: 1..<candidates.count, using: &random)) % candidates.count
  }

  /// Takes note of how a request went. The defaults are those that Consul documents for `PassiveHealthCheck`.
  ///
  /// - Returns: for how long the instance is ejected because of it.
  mutating func record(_ instance: Instance, succeeded: Bool, in time: TimeAmount, _ now: NIODeadline) -> TimeAmount? {
    instance.observe(time, now)
    instance.failures = succeeded ? 0 : instance.failures + 1
    guard !succeeded, let outliers, instance.ejectedUntil <= now, isWorking(now),
      instance.failures >= (outliers.maxFailures == 0 ? 5 : Int(outliers.maxFailures)),
      ejectedCount * 100 < instances.count * Int(outliers.maxEjectionPercent ?? 10)
    else { return nil }
    instance.failures = 0
    guard UInt32.random(in: 0..<100, using: &random) < outliers.enforcingConsecutive5xx ?? 100 else { return nil }
    let base = max(outliers.baseEjectionTime ?? .zero, .zero).limit(usual: .seconds(30))
    // Longer each time, unless it has done well since.
    instance.ejections = now > instance.ejectedUntil + base ? 1 : min(instance.ejections + 1, 10)
    instance.ejectedUntil = now + base * instance.ejections
    validUntil = .distantPast
    return base * instance.ejections
  }
}
