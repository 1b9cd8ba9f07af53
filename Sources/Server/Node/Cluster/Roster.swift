import ProconsulSystem
import Model

/// The members of one pool. No change and no lookup reads the other members, of which there may be thousands.
struct Roster: Sendable {
  /// By name, ignoring case. Only gossip distinguishes names by case.
  private var claimants: [String: [ClusterMember]] = [:]
  /// The exact names of the members with each node id.
  private var names: [String: Set<String>] = [:]
  /// By exact name.
  private var serversByName: [String: ServerMember] = [:]
  private(set) var count = 0
  /// The number of live members, keyed by their `role` tag.
  private(set) var aliveByRole: [String: Int] = [:]

  var members: [ClusterMember] { claimants.values.flatMap { $0 } }

  /// Sorted by name.
  var servers: [ServerMember] { serversByName.values.sorted { bytewiseLess($0.name, $1.name) } }

  func claimants(of name: String) -> [ClusterMember] { claimants[name.folded] ?? [] }

  /// Sorted by name.
  func members(withNodeID id: String) -> [ClusterMember] {
    (names[id] ?? []).sorted(by: bytewiseLess).compactMap { name in claimants(of: name).first { $0.name == name } }
  }

  /// Returns whether the member is or was a server.
  mutating func apply(_ change: MemberChange) -> Bool {
    switch change {
    case .changed(let member): replace(member.name, by: member)
    case .forgotten(let member): replace(member.name, by: nil)
    }
  }

  private mutating func countAlive(_ member: ClusterMember, by difference: Int) {
    guard member.status == .alive, let role = member.tags["role"] else { return }
    let count = aliveByRole[role, default: 0] + difference
    checkInvariant(count >= 0)
    aliveByRole[role] = count == 0 ? nil : count
  }

  private mutating func replace(_ name: String, by member: ClusterMember?) -> Bool {
    var others = claimants(of: name)
    count -= others.count
    checkInvariant(count >= 0, "the count includes all claimants of a name")
    // The last place belongs to the member whose status has changed last.
    var place = others.count
    if let known = others.firstIndex(where: { $0.name == name }) {
      let before = others.remove(at: known)
      place = before.status == member?.status ? known : others.count
      countAlive(before, by: -1)
      names[before.nodeID]?.remove(name)
      if names[before.nodeID]?.isEmpty == true { names[before.nodeID] = nil }
    }
    if let member {
      others.insert(member, at: place)
      countAlive(member, by: 1)
      names[member.nodeID, default: []].insert(name)
    }
    count += others.count
    claimants[name.folded] = others.isEmpty ? nil : others
    let wasServer = serversByName[name] != nil
    serversByName[name] = member.flatMap { ServerMember($0) }
    return wasServer || serversByName[name] != nil
  }
}
