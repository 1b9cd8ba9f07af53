import Model

/// Tags that Envoy extracts from the names of its metrics.
enum StatisticsTags {
  /// - Parameter withOldNames: also under the names that they had before Consul 1.9.
  static func found(withOldNames: Bool) -> [Dynamic] {
    var tags = ClusterNamePart.destinations
    for (name, pattern) in upstreams { tags.append((name, pattern)) }
    if withOldNames { tags += ClusterNamePart.oldNames }
    return tags.map { ["regex": .string($0.pattern), "tag_name": .string($0.name)] }
  }

  /// Metrics of listeners: `tcp.upstream.SERVICE.NAMESPACE.PARTITION.DATACENTER.`, in which the middle two may be missing.
  private static let upstreams = [
    ("service", #"(?:_peered)?\.(([^.]+)(?:\.[^.]+)?(?:\.[^.]+)?\.[^.]+\.)"#),
    ("datacenter", #"\.([^.]+(?:\.[^.]+)?(?:\.[^.]+)?\.([^.]+)\.)"#),
    ("peer", #"_peered\.([^.]+(?:\.[^.]+)?\.([^.]+)\.)"#),
    ("namespace", #"(?:_peered)?\.([^.]+(?:\.([^.]+))?(?:\.[^.]+)?\.[^.]+\.)"#),
    ("partition", #"\.([^.]+(?:\.[^.]+)?(?:\.([^.]+))?\.[^.]+\.)"#),
  ].map { (name: "consul.upstream." + $0, pattern: #"^(?:tcp|http)\.upstream"# + $1) }
}

/// Metrics of clusters have their names: `HASH~SUBSET.SERVICE.NAMESPACE.PARTITION.DATACENTER.internal.TRUST-DOMAIN.consul.`, in
/// which hash, subset and partition may be missing. Each tag is one part, or several.
private enum ClusterNamePart: String, CaseIterable {
  case hash = "custom_hash"
  case subset = "service_subset"
  case service
  case namespace
  case partition
  case datacenter
  case routing = "routing_type"
  case trustDomain = "trust_domain"

  static let destinations: [(name: String, pattern: String)] = {
    var tags = allCases.map { (name: "consul.destination." + $0.rawValue, pattern: pattern(of: $0, passing: true)) }
    // Services of peers have shorter names, with `external`.
    tags.insert(
      (name: "consul.destination.peer", pattern: #"^cluster\.([^.]+\.(?:[^.]+\.)?([^.]+)\.external\.[^.]+\.consul\.)"#),
      at: 6)
    tags.append((name: "consul.destination.target", pattern: pattern(upTo: .datacenter, passing: true)))
    tags.append((name: "consul.destination.full_target", pattern: pattern(upTo: .trustDomain, passing: true)))
    return tags
  }()

  static let oldNames: [(name: String, pattern: String)] = {
    var tags = allCases.filter { $0 != .partition }
      .map { (name: "consul." + $0.rawValue, pattern: pattern(of: $0, passing: false)) }
    tags.append((name: "consul.target", pattern: pattern(upTo: .datacenter, passing: false)))
    tags.append((name: "consul.full_target", pattern: pattern(upTo: .trustDomain, passing: false)))
    return tags
  }()

  /// - Parameter passing: also clusters for the addresses of instances, `passthrough~…`.
  private static func start(passing: Bool) -> String { #"^cluster\."# + (passing ? "(?:passthrough~)?" : "") }

  private static func pattern(of part: Self, passing: Bool) -> String {
    // Only internal cluster names have a partition and a datacenter.
    let isInternal = part == .partition || part == .datacenter
    let parts = allCases.map { other in
      if isInternal && other == .routing { return #"internal[^.]*\."# }
      return other.expression(word: other == part ? "([^.]+)" : "[^.]+")
    }
    return start(passing: passing) + "(" + parts.joined() + #"consul\.)"#
  }

  private static func pattern(upTo last: Self, passing: Bool) -> String {
    let expressions = allCases.map { $0.expression(word: "[^.]+") }
    let place = (allCases.firstIndex(of: last) ?? 0) + 1
    let inner = expressions[..<place].joined().dropLast(2)
    return start(passing: passing) + "((" + inner + #")\."# + expressions[place...].joined() + #"consul\.)"#
  }

  private func expression(word: String) -> String {
    switch self {
    case .hash: "(?:" + word + "~)?"
    case .subset, .partition: "(?:" + word + #"\.)?"#
    default: word + #"\."#
    }
  }
}
