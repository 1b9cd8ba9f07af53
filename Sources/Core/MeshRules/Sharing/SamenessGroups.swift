package import Model

extension SamenessGroup: EntryRules {
  /// The maximum number of members. Each member adds an Envoy cluster per upstream to every proxy.
  static let membersMax = 64

  func validate() throws(ConfigEntryError) {
    try requireName()
    try require(
      Scope.default.with(namespace: name).nameProblem == nil,
      "Name is not a valid DNS label; use up to 63 letters and digits, with '-' between them")
    try checkMeta()
    try require(!members.isEmpty, "Members is empty; add the partitions and peers of the group")
    try require(members.count <= Self.membersMax, "a sameness group can have at most \(Self.membersMax) members")
    var seen: Set<SamenessGroupMember> = []
    for (index, member) in members.enumerated() {
      let place = "Members[\(index)]"
      try require(member.partition.isEmpty != member.peer.isEmpty, "\(place) needs either a Partition or a Peer")
      try require(!member.peer.contains("*"), "\(place).Peer cannot be a wildcard; list each peer")
      if let problem = Scope(partition: member.partition).nameProblem { throw ConfigEntryError("\(place): \(problem)") }
      try require(seen.insert(member.folded).inserted, "\(place) repeats an earlier member; remove it")
    }
    try require(
      !defaultForFailover || orderedMembers.contains(local),
      "DefaultForFailover needs the group's own partition; set IncludeLocal, or list it among the Members")
  }

  private var local: SamenessGroupMember { SamenessGroupMember(partition: scope.partition) }

  /// All members in lower case, in the order of preference.
  package var orderedMembers: [SamenessGroupMember] {
    let listed = members.map(\.folded)
    return includeLocal ? [local] + listed.filter { $0 != local } : listed
  }
}

extension SamenessGroupMember {
  fileprivate var folded: SamenessGroupMember {
    peer.isEmpty ? SamenessGroupMember(partition: partition.folded) : SamenessGroupMember(peer: peer.folded)
  }

  /// The name under which this member's counterpart of a local service is stored. A peer's services are stored in the
  /// partition of the peering.
  package func twin(of service: ServiceName) -> ServiceName {
    peer.isEmpty ? ServiceName(service.name, in: service.scope.with(partition: partition)) : service
  }
}

extension ConfigEntry {
  /// The sameness groups that the entry refers to.
  package var groupNames: [String] {
    let names: [String] =
      switch record {
      case let intentions as ServiceIntentions: intentions.sources.map(\.samenessGroup)
      case let exports as ExportedServices: exports.services.flatMap(\.consumers).map(\.samenessGroup)
      case let resolver as ServiceResolver:
        resolver.failover.values.map(\.samenessGroup) + [resolver.redirect?.samenessGroup ?? ""]
      default: []
      }
    return Set(names.lazy.filter { !$0.isEmpty }).sorted(by: bytewiseLess)
  }
}

extension ConfigEntrySource {
  /// The members of a group in order of preference; empty if the group does not exist.
  package func members(ofGroup name: String) -> [SamenessGroupMember] {
    entry(SamenessGroup.self, name)?.orderedMembers ?? []
  }

  /// The group to which services without a failover of their own fail over.
  var defaultGroup: SamenessGroup? { entries(SamenessGroup.self).first(where: \.defaultForFailover) }

  /// Expands each intention for a sameness group into one intention per member, unless the entry has an explicit
  /// intention for that member.
  ///
  /// - Parameter entry: an entry of this partition.
  package func expandedIntentions(of entry: ServiceIntentions) -> [Intention] {
    if entry.sources.allSatisfy(\.samenessGroup.isEmpty) { return entry.intentions }
    func caller(_ intention: Intention) -> [String] { [intention.sourcePeer.folded, intention.source.label] }
    var all = entry.intentions.filter(\.sourceSamenessGroup.isEmpty)
    var known = Set(all.map(caller))
    for source in entry.sources where !source.samenessGroup.isEmpty {
      for member in members(ofGroup: source.samenessGroup) {
        var one = source
        one.peer = member.peer
        one.partition = member.partition
        let intention = Intention(one, of: entry)
        if known.insert(caller(intention)).inserted { all.append(intention) }
      }
    }
    return all
  }
}
