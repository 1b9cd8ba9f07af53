import Model

/// Replaces splits to other splitters with the splits of those, and drops unreachable nodes.
struct SplitterFlattening {
  private let chain: String
  private let nodes: [String: DiscoveryGraphNode]
  /// The keys of the nodes from the start to the current one.
  private var path: [String] = []
  private var flattened: [String: [DiscoverySplit]] = [:]
  /// Number of splits in `flattened`.
  private var count = 0
  /// Number of header modifiers combined so far.
  private var modifiers = 0
  /// The nodes that are reachable after flattening.
  private(set) var reached: [String: DiscoveryGraphNode] = [:]

  init(chain: String, nodes: [String: DiscoveryGraphNode]) {
    self.chain = chain
    self.nodes = nodes
  }

  mutating func run(from start: String) throws(DiscoveryChainError) {
    guard let node = nodes[start], node.knownType == .router else { return try reach(start) }
    reached[start] = node
    path = [start]
    for route in node.routes { try reach(route.nextNode) }
  }

  private mutating func reach(_ key: String) throws(DiscoveryChainError) {
    guard reached[key] == nil, var node = nodes[key] else { return }
    if node.knownType == .splitter {
      node.splits = try splits(of: key)
      for split in node.splits { reached[split.nextNode] = nodes[split.nextNode] }
    }
    reached[key] = node
  }

  /// The flattened splits of a splitter. Recursive, with limited nesting.
  private mutating func splits(of key: String) throws(DiscoveryChainError) -> [DiscoverySplit] {
    guard !path.contains(key) else { throw .circularReference(path + [key]) }
    if let known = flattened[key] { return known }
    path.append(key)
    defer { path.removeLast() }
    var result: [DiscoverySplit] = []
    for split in nodes[key]?.splits ?? [] {
      if nodes[split.nextNode]?.knownType == .splitter {
        for inner in try splits(of: split.nextNode) {
          modifiers += split.modifierCount + inner.modifierCount
          guard modifiers <= DiscoveryChainCompiler.modifiersMax else {
            throw .tooManyModifiers(chain: chain, limit: DiscoveryChainCompiler.modifiersMax)
          }
          result.append(inner.behind(split))
        }
      } else {
        result.append(split)
      }
      guard count + result.count <= DiscoveryChainCompiler.splitsMax else {
        throw .tooManySplits(chain: chain, limit: DiscoveryChainCompiler.splitsMax)
      }
    }
    count += result.count
    flattened[key] = result
    return result
  }
}

extension DiscoverySplit {
  fileprivate var modifierCount: Int {
    [definition?.requestHeaders, definition?.responseHeaders].reduce(0) { count, headers in
      count + (headers.map { $0.add.count + $0.set.count + $0.remove.count } ?? 0)
    }
  }

  /// The combination with an outer split.
  fileprivate func behind(_ outer: DiscoverySplit) -> DiscoverySplit {
    var split = self
    // Both weights are percentages, in steps of 0.01.
    split.weight = (outer.weight * weight).rounded() / 100
    guard let before = outer.definition else { return split }
    // A request passes the outer split first, a response passes it last: later modifiers override earlier ones.
    split.definition?.requestHeaders = HTTPHeaderModifiers.merged(before.requestHeaders, definition?.requestHeaders)
    split.definition?.responseHeaders = HTTPHeaderModifiers.merged(definition?.responseHeaders, before.responseHeaders)
    return split
  }
}

extension HTTPHeaderModifiers {
  /// Modifiers with the effect of both, applied one after the other.
  fileprivate static func merged(_ first: HTTPHeaderModifiers?, _ second: HTTPHeaderModifiers?) -> HTTPHeaderModifiers?
  {
    guard var result = first, let second else { return first ?? second }
    for entry in second.add { result.add[entry.key] = entry.value }
    for entry in second.set { result.set[entry.key] = entry.value }
    result.remove += second.remove
    return result
  }
}
