import Model
import ProconsulAuthorization

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// What an operator means by a policy: who owns a name owns it in any case of letters, except for keys.
struct Ownership {
  /// What holds for all names that no other rule is about.
  var rest: [RuleResource: AccessLevel] = [:]
  var named: [RuleResource: [String: AccessLevel]] = [:]
  var isOperator = false
  var fallback = CompiledRules.Fallback.deny

  func owns(_ resource: RuleResource, _ name: String) -> Bool {
    let level = named[resource]?[resource == .key ? name : name.lowercased()] ?? rest[resource]
    return level.map { $0 == .write } ?? (fallback == .allow)
  }

  /// The intentions of all destinations belong to those who own each of them.
  func ownsIntentions(of destination: String) -> Bool {
    if destination != "*" { return owns(.intention, destination) }
    return owns(.intention, "*") && (named[.intention] ?? [:]).values.allSatisfy { $0 == .write }
  }
}

/// All that is stored, by what a user would call it.
struct Contents {
  struct Place: Hashable {
    var node: String
    var id: String
  }

  var nodes: [String: Node] = [:]
  var services: [Place: NodeService] = [:]
  var checks: [Place: HealthCheck] = [:]
  var keys: [String: KVEntry] = [:]
  var sessions: [String: Session] = [:]
  var queries: [String: PreparedQuery] = [:]
  var entries: [String: ConfigEntry] = [:]
  var policies: [String: ACLPolicy] = [:]

  init(_ state: StateSnapshot) {
    let tables = state.tables
    for entry in tables.nodes.rows.values { nodes[entry.node.value.node.lowercased()] = entry.node.value }
    for entry in tables.services.rows.values {
      services[Place(node: entry.nodeName, id: entry.service.value.id.lowercased())] = entry.service.value
    }
    for row in tables.checks.rows.values {
      checks[Place(node: row.value.node.lowercased(), id: row.value.checkID.lowercased())] = row.value
    }
    for row in tables.kv.rows.values { keys[row.value.key] = row.value }
    for row in tables.sessions.rows.values { sessions[row.value.id] = row.value }
    for entry in tables.preparedQueries.rows.values { queries[entry.id] = entry.row.value }
    for row in tables.configEntries.rows.values {
      entries["\(row.entry.kind.rawValue)/\(row.entry.name.lowercased())"] = row.entry
    }
    for row in tables.aclPolicies.rows.values { policies[row.value.id] = row.value }
  }
}

/// What became of the records between two states, and which of that somebody had no right to.
struct Difference {
  private(set) var changes = 0
  private(set) var trespasses: [String] = []

  init(_ before: Contents, _ after: Contents, by owner: Ownership) {
    let judge = Judge(before: before, after: after, owner: owner)
    compare(before.nodes, after.nodes, "node") { name, _, _ in owner.owns(.node, name) }
    compare(before.services, after.services, "service", judge.allows)
    compare(before.checks, after.checks, "check", judge.allows)
    compare(before.sessions, after.sessions, "session", judge.allows)
    compare(before.keys, after.keys, "key", judge.allows)
    compare(before.queries, after.queries, "query", judge.allows)
    compare(before.entries, after.entries, "config entry") { _, old, new in
      [old, new].compactMap { $0 }.allSatisfy { entry in
        switch entry.kind {
        case .serviceDefaults: owner.owns(.service, entry.name)
        case .serviceIntentions: owner.ownsIntentions(of: entry.name)
        default: owner.isOperator
        }
      }
    }
    // No token of these tests may change access control.
    compare(before.policies, after.policies, "policy") { _, _, _ in false }
  }

  private mutating func compare<Key: Hashable, Value: Equatable>(
    _ before: [Key: Value], _ after: [Key: Value], _ kind: String, _ isAllowed: (Key, Value?, Value?) -> Bool
  ) {
    for key in Set(before.keys).union(after.keys) {
      let (old, new) = (before[key], after[key])
      if old == new { continue }
      changes += 1
      if !isAllowed(key, old, new) { trespasses.append("\(kind) \(key)") }
    }
  }
}

/// Whether an owner may have made single changes between two states.
private struct Judge {
  let before: Contents
  let after: Contents
  let owner: Ownership

  /// An instance belongs to its service, and to the one that clients reach through it. The owner of a node may take away what
  /// is on it.
  func allows(_ place: Contents.Place, _ old: NodeService?, _ new: NodeService?) -> Bool {
    let ownsOld = old.map { owner.owns(.service, $0.service) } ?? true
    guard let new else { return ownsOld || owner.owns(.node, place.node) }
    if new.kind == "connect-proxy", !owner.owns(.service, new.proxy.value.destinationServiceName) { return false }
    return ownsOld && owner.owns(.service, new.service)
  }

  /// A check belongs to its service, or else to the node.
  func allows(_ place: Contents.Place, _ old: HealthCheck?, _ new: HealthCheck?) -> Bool {
    if let new, !owns(new, in: after, at: place) { return false }
    return old.map { owns($0, in: before, at: place) } ?? true || owner.owns(.node, place.node)
  }

  private func owns(_ check: HealthCheck, in contents: Contents, at place: Contents.Place) -> Bool {
    if check.serviceID.isEmpty { return owner.owns(.node, place.node) }
    let service = contents.services[Contents.Place(node: place.node, id: check.serviceID.lowercased())]
    return owner.owns(.service, service?.service ?? check.serviceName)
  }

  func allows(_ id: String, _ old: Session?, _ new: Session?) -> Bool {
    guard let node = (new ?? old)?.node else { return true }
    return owner.owns(.session, node) || (new == nil && hasEndedByItself(id))
  }

  /// Whoever ends a session frees its locks. Keys are deleted with it only if they are theirs, or it ended by itself.
  func allows(_ key: String, _ old: KVEntry?, _ new: KVEntry?) -> Bool {
    if owner.owns(.key, key) { return true }
    guard let session = old?.session, before.sessions[session] != nil, after.sessions[session] == nil else {
      return false
    }
    return new?.session == "" || hasEndedByItself(session)
  }

  func allows(_ id: String, _ old: PreparedQuery?, _ new: PreparedQuery?) -> Bool {
    [old, new].compactMap { $0 }.filter(\.hasName).allSatisfy { owner.owns(.query, $0.name) }
      || (new == nil && hasEndedByItself(old?.session ?? ""))
  }

  /// A session ends with its node and with the checks that it depends on, which have owners of their own.
  private func hasEndedByItself(_ id: String) -> Bool {
    guard let session = before.sessions[id], after.sessions[id] == nil else { return false }
    let node = session.node.lowercased()
    return before.nodes[node] != after.nodes[node]
      || session.allChecks.contains { id in
        let place = Contents.Place(node: node, id: id.lowercased())
        return before.checks[place] != after.checks[place]
      }
  }
}
