import Model
import ProconsulKernel
import ProconsulStore

/// A type of ACL object that is replicated from the primary datacenter.
protocol ReplicatedKind: Sendable {
  associatedtype Item: Record
  associatedtype List: ReadQuery
  associatedtype Batch: ReadQuery

  /// Used in log messages and errors.
  static var name: String { get }
  /// Used in the names of metrics.
  static var subject: String { get }
  /// The query for all objects in the primary.
  static var list: List { get }
  static func stubs(_ list: List.Reply) -> [ReplicationStub]
  /// The query for the objects with these ids. Deleted ones are missing in the response.
  static func batch(_ ids: [String]) -> Batch
  /// - Throws: `ServerError` if the primary withholds required data.
  static func items(_ batch: Batch.Reply) throws(ServerError) -> [Item]
  /// The replicated objects in this datacenter.
  static func stubs(_ state: StateSnapshot) -> [ReplicationStub]
  /// The hashes of their contents by ID, where these differ from the stored hashes. A release of Consul keeps the
  /// primary's hash even if it drops fields that it does not know.
  static func doubtful(_ state: StateSnapshot) -> [String: Bytes]
  /// The ID of an object, and the hash of its contents.
  static func contents(_ item: Item) -> (id: String, hash: Bytes)
  /// Whether all linked policies and roles exist here. Without them, the objects would grant less than in the primary.
  static func areComplete(_ items: [Item], _ state: StateSnapshot) -> Bool
  static func upsert(_ items: [Item]) -> AccessControlCommand
  static func deletion(_ ids: [String]) -> AccessControlCommand
  static func record(_ index: UInt64, _ status: inout ACLReplicationStatus)
}

extension ReplicatedKind {
  static func areComplete(_ items: [Item], _ state: StateSnapshot) -> Bool { true }

  fileprivate static func doubtful(_ items: [Item], stored: (Item) -> Bytes) -> [String: Bytes] {
    var found: [String: Bytes] = [:]
    for item in items {
      let (id, hash) = contents(item)
      if hash != stored(item) { found[id] = hash }
    }
    return found
  }
}

enum ReplicatedPolicies: ReplicatedKind {
  static let name = "policy"
  static let subject = "acl-policies"
  static var list: PolicyList { PolicyList() }

  static func stubs(_ list: [ACLPolicyListStub]) -> [ReplicationStub] {
    list.map { ReplicationStub(id: $0.id, name: $0.name, hash: $0.hash) }
  }

  static func batch(_ ids: [String]) -> PolicyBatchRead { PolicyBatchRead(ids) }
  static func items(_ batch: [ACLPolicy]) -> [ACLPolicy] { batch }

  static func stubs(_ state: StateSnapshot) -> [ReplicationStub] {
    state.aclPolicies().value.map { row in
      ReplicationStub(id: row.value.id, name: row.value.name, hash: row.value.hash)
    }
  }

  static func doubtful(_ state: StateSnapshot) -> [String: Bytes] { [:] }
  static func contents(_ item: ACLPolicy) -> (id: String, hash: Bytes) { (item.id, item.contentHash) }

  static func upsert(_ items: [ACLPolicy]) -> AccessControlCommand { .setPolicies(ACLPolicyBatchSetRequest(items)) }
  static func deletion(_ ids: [String]) -> AccessControlCommand { .deletePolicies(ACLPolicyBatchDeleteRequest(ids)) }
  static func record(_ index: UInt64, _ status: inout ACLReplicationStatus) { status.replicatedIndex = index }
}

enum ReplicatedRoles: ReplicatedKind {
  static let name = "role"
  static let subject = "acl-roles"
  static var list: RoleList { RoleList(policy: "") }

  static func stubs(_ list: [ACLRole]) -> [ReplicationStub] {
    list.map { ReplicationStub(id: $0.id, name: $0.name, hash: $0.hash) }
  }

  static func batch(_ ids: [String]) -> RoleBatchRead { RoleBatchRead(ids) }
  static func items(_ batch: [ACLRole]) -> [ACLRole] { batch }
  static func stubs(_ state: StateSnapshot) -> [ReplicationStub] { stubs(state.aclRoles().value) }

  static func doubtful(_ state: StateSnapshot) -> [String: Bytes] { doubtful(state.aclRoles().value, stored: \.hash) }
  static func contents(_ item: ACLRole) -> (id: String, hash: Bytes) { (item.id, item.contentHash) }

  static func areComplete(_ items: [ACLRole], _ state: StateSnapshot) -> Bool {
    items.allSatisfy { $0.policyLinks.allSatisfy { state.aclPolicy(id: $0.id).value != nil } }
  }

  /// Linked policies may have been deleted meanwhile.
  static func upsert(_ items: [ACLRole]) -> AccessControlCommand {
    var request = ACLRoleBatchSetRequest(items)
    request.allowMissingLinks = true
    return .setRoles(request)
  }

  static func deletion(_ ids: [String]) -> AccessControlCommand { .deleteRoles(ACLRoleBatchDeleteRequest(ids)) }
  static func record(_ index: UInt64, _ status: inout ACLReplicationStatus) { status.replicatedRoleIndex = index }
}

/// Global tokens. Local ones are never replicated.
enum ReplicatedTokens: ReplicatedKind {
  static let name = "token"
  static let subject = "acl-tokens"

  static var list: TokenList {
    var list = TokenList(.all)
    list.includesLocal = false
    return list
  }

  static func stubs(_ list: [ACLToken]) -> [ReplicationStub] {
    list.lazy.filter { !$0.local }.map {
      ReplicationStub(id: $0.accessorID, hash: $0.hash, createTime: $0.createTime)
    }
  }

  static func batch(_ ids: [String]) -> TokenBatchRead { TokenBatchRead(ids) }

  static func items(_ batch: TokenBatchRead.Found) throws(ServerError) -> [ACLToken] {
    if batch.isRedacted {
      throw .invalid("the replication token cannot read the secrets of tokens: it lacks 'acl:write' in the primary")
    }
    return batch.tokens.filter { !$0.local }
  }

  static func stubs(_ state: StateSnapshot) -> [ReplicationStub] { stubs(state.aclTokens().value) }

  static func doubtful(_ state: StateSnapshot) -> [String: Bytes] {
    doubtful(state.aclTokens().value.filter { !$0.local }, stored: \.hash)
  }

  static func contents(_ item: ACLToken) -> (id: String, hash: Bytes) { (item.accessorID, item.contentHash) }

  static func areComplete(_ items: [ACLToken], _ state: StateSnapshot) -> Bool {
    items.allSatisfy { token in
      token.policyLinks.allSatisfy { state.aclPolicy(id: $0.id).value != nil }
        && token.roles.allSatisfy { state.aclRole(id: $0.id).value != nil }
    }
  }

  /// Linked objects may have been deleted meanwhile, and auth methods are not replicated.
  static func upsert(_ items: [ACLToken]) -> AccessControlCommand {
    var request = ACLTokenBatchSetRequest()
    request.tokens = items
    request.allowMissingLinks = true
    request.fromReplication = true
    return .setTokens(request)
  }

  static func deletion(_ ids: [String]) -> AccessControlCommand { .deleteTokens(ACLTokenBatchDeleteRequest(ids)) }
  static func record(_ index: UInt64, _ status: inout ACLReplicationStatus) { status.replicatedTokenIndex = index }
}
