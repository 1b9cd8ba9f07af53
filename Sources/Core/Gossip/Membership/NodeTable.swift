/// The nodes of a pool by name, split into parts: changing a shared table copies only one part, and growing rehashes one part
/// at a time, so that a pool of ten thousand members never pauses when another one joins.
struct NodeTable: Sendable {
  private static let partCount = 256

  private var parts = [[String: Node]](repeating: [:], count: partCount)
  private(set) var count = 0
  /// How many nodes use each set of versions, and how many of them are alive. There are rarely more than two sets.
  private var users: [(versions: ProtocolVersions, all: Int, living: Int)] = []

  private static func part(of name: String) -> Int {
    // FNV-1a: the same in every process, so that a simulation replays.
    var hash: UInt32 = 2_166_136_261
    for byte in name.utf8 { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
    return Int((hash ^ hash >> 16) % UInt32(partCount))
  }

  subscript(name: String) -> Node? {
    get { parts[Self.part(of: name)][name] }
    set {
      let part = Self.part(of: name)
      if let before = parts[part][name] { tally(before, by: -1) }
      parts[part][name] = newValue
      if let newValue { tally(newValue, by: 1) }
    }
  }

  private mutating func tally(_ node: Node, by step: Int) {
    count += step
    let index = users.firstIndex { $0.versions == node.versions } ?? users.count
    if index == users.count { users.append((node.versions, 0, 0)) }
    users[index].all += step
    if node.state == .alive { users[index].living += step }
    if users[index].all == 0 { users.remove(at: index) }
  }

  /// The different protocol versions in use, without reading the nodes.
  func versions(ofLivingOnly: Bool) -> [ProtocolVersions] {
    users.filter { !ofLivingOnly || $0.living > 0 }.map(\.versions)
  }

  /// Unordered.
  var values: some Sequence<Node> { parts.lazy.flatMap(\.values) }
}
