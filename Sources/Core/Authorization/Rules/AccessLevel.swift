/// The access level of a rule.
package enum AccessLevel: String, Sendable, CaseIterable {
  case deny, read, list, write

  /// Case-insensitive; nil for other words.
  init?(word: String) { self.init(rawValue: word.lowercased()) }

  /// Whether this level includes `needed`: write includes list, list includes read.
  package func grants(_ needed: AccessLevel) -> Bool { self != .deny && rank >= needed.rank }

  /// Whether `other` grants more than this level.
  func grantsLess(than other: AccessLevel) -> Bool { rank < other.rank }

  private var rank: Int {
    switch self {
    case .deny: 0
    case .read: 1
    case .list: 2
    case .write: 3
    }
  }

  /// Merges the levels of several policies: deny wins, otherwise the highest level.
  func takesPrecedence(over other: AccessLevel) -> Bool {
    if other == .deny { return false }
    return self == .deny || rank > other.rank
  }
}

/// The resources of rules.
package enum RuleResource: String, Sendable, CaseIterable {
  case acl, agent, event, identity, intention, key, keyring, mesh, node, `operator`, peering, query, service, session

  /// Resources without names: `operator = "read"`.
  static let scalars: [RuleResource] = [.acl, .keyring, .mesh, .operator, .peering]
  /// Resources with names, exact or by prefix: `node_prefix "web-" { policy = "read" }`.
  static let named: [RuleResource] = [.agent, .event, .identity, .key, .node, .query, .service, .session]

  /// Whether the resource belongs to the whole datacenter rather than to a partition.
  var isOfDatacenter: Bool { [.event, .keyring, .operator, .query].contains(self) }

  /// Whether each namespace has its own resources of this type.
  package var isNamespaced: Bool {
    switch self {
    case .acl, .identity, .intention, .key, .service, .session: true
    case .agent, .event, .keyring, .mesh, .node, .operator, .peering, .query: false
    }
  }

  /// Whether names are case-insensitive in the state. Session rules use node names.
  var foldsCase: Bool {
    switch self {
    case .intention, .node, .query, .service, .session: true
    case .acl, .agent, .event, .identity, .key, .keyring, .mesh, .operator, .peering: false
    }
  }
}
