import AccessControl
import Model
import State
import Telemetry

/// One role, by its id or its name.
public struct RoleRead: DescribedQuery, SingleRightQuery {
  public static let method = "ACL.RoleRead"
  public var id = ""
  public var name = ""

  public init() {}
  public init(id: String) { self.id = id }
  public init(name: String) { self.name = name }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<ACLRole?> {
    id.isEmpty ? state.aclRole(name: name) : state.aclRole(id: id)
  }

  public var right: Permission { .aclRead }

  public static let arguments = describe("structs.ACLRoleGetRequest") {
    $0.field("RoleID", \.query.id)
    $0.field("RoleName", \.query.name)
  }
  public typealias Response = IndexedReply<RoleContent>
}

public enum RoleContent: IndexedContent {
  public typealias Value = ACLRole?
  public static let schema = describe("structs.ACLRoleResponse", "Role")
}

public struct RoleList: DescribedQuery, SingleRightQuery {
  public static let method = "ACL.RoleList"
  /// Only roles with the policy of that id; "" for all.
  public var policy = ""

  public init() {}
  public init(policy: String) { self.policy = policy }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    state.aclRoles(policy: policy.isEmpty ? nil : policy)
  }

  public var right: Permission { .aclRead }

  public static let arguments = describe("structs.ACLRoleListRequest") { $0.field("Policy", \.query.policy) }
  public typealias Response = IndexedReply<RoleListContent>
}

public enum RoleListContent: IndexedContent {
  public typealias Value = [ACLRole]
  public static let schema = describe("structs.ACLRoleListResponse", "Roles", .neverNil)
}

/// Roles, by their ids.
public struct RoleBatchRead: DescribedQuery, SingleRightQuery {
  public static let method = "ACL.RoleBatchRead"
  public static var isReplicated: Bool { true }
  public var ids: [String] = []

  public init() {}
  public init(_ ids: [String]) { self.ids = ids }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    QueryResult(
      index: state.aclRoles().index, value: ids.compactMap { state.aclRole(id: $0).value },
      watch: state.aclRoles().watch)
  }

  public var right: Permission { .aclRead }

  public static let arguments = describe("structs.ACLRoleBatchGetRequest") { $0.field("RoleIDs", \.query.ids) }
  public typealias Response = IndexedReply<RolesContent>
}

/// Those of the roles that the token of the request has: see `PolicyResolve`.
public struct RoleResolve: DescribedQuery {
  public static let method = "ACL.RoleResolve"
  public var ids: [String] = []

  public init() {}
  public init(_ ids: [String]) { self.ids = ids }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    var found = RoleBatchRead(ids).evaluate(state)
    found.watch = StateSnapshot.accessWatch
    return found
  }

  /// A token's own roles need no right, all others are hidden.
  public func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<[ACLRole]> {
    let known = Set(try reader.ownToken(in: state).roles.map(\.id))
    return LimitedResult(evaluate(state).map { $0.filter { known.contains($0.id) } })
  }

  public func limit(_ reply: inout [ACLRole], to reader: Reader) -> Bool { false }

  public static let arguments = describe("structs.ACLRoleBatchGetRequest") { $0.field("RoleIDs", \.query.ids) }
  public typealias Response = IndexedReply<RolesContent>
}

public enum RolesContent: IndexedContent {
  public typealias Value = [ACLRole]
  public static let schema = describe("structs.ACLRoleBatchResponse", "Roles")
}

/// Creates a role, or changes the one with its id.
public struct RoleSet: DescribedWrite {
  public static let method = "ACL.RoleSet"
  public static let duration = RequestMetrics.duration("acl.role.upsert")
  public var role = ACLRole()

  public init() {}

  /// - Parameter role: with an empty id for a new one.
  public init(_ role: ACLRole) { self.role = role }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLRole> {
    try context.require(.aclWrite)
    var role = role
    let state = context.state
    if role.name.isEmpty { throw .invalid("Invalid Role: no Name is set") }
    guard ACLNames.isValidRole(role.name) else {
      throw .invalid("Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed")
    }
    let named = state.aclRole(name: role.name).value
    if role.id.isEmpty {
      if named != nil { throw .invalid("Invalid Role: A Role with Name \(role.name.goQuoted) already exists") }
      role.id = ACLIdentifiers.unused { state.aclRole(id: $0).value != nil }
    } else {
      if let problem = ACLIdentifiers.problem(role.id, table: "role") { throw .invalid(problem) }
      guard let old = state.aclRole(id: role.id).value else { throw .invalid("cannot find role \(role.id)") }
      role.id = old.id
      if let named, named.id != old.id {
        throw .invalid("Invalid Role: A role with name \(role.name.goQuoted) already exists")
      }
    }
    try complete(&role, state)
    return .command(.accessControl(.setRoles(ACLRoleBatchSetRequest([role])))) { [role] (result) throws(ServerError) in
      _ = try result.success(prefix: "Failed to apply role write request: ")
      return context.current().aclRole(id: role.id).value ?? role
    }
  }

  private func complete(_ role: inout ACLRole, _ state: StateSnapshot) throws(ServerError) {
    let rules = IdentityRules(state: state, holder: "role")
    role.policies = try rules.policies(role.policies)
    role.serviceIdentities = try rules.services(role.serviceIdentities)
    role.nodeIdentities = try rules.nodes(role.nodeIdentities)
    role.templatedPolicies = try rules.templates(role.templatedPolicies)
    role.hash = role.contentHash
  }

  public static let arguments = describe("structs.ACLRoleSetRequest") { $0.field("Role", \.write.role) }
}

/// Deletes a role. Answers with its name, "" when there is none.
public struct RoleDelete: DescribedWrite {
  public static let method = "ACL.RoleDelete"
  public static let duration = RequestMetrics.duration("acl.role.delete")
  public var id = ""

  public init() {}
  public init(id: String) { self.id = id }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(id, table: "role") { throw .invalid(problem) }
    guard let role = context.state.aclRole(id: id).value else { return .immediate("") }
    return .command(.accessControl(.deleteRoles(ACLRoleBatchDeleteRequest([role.id])))) {
      (result) throws(ServerError) in
      _ = try result.success(prefix: "Failed to apply role delete request: ")
      return role.name
    }
  }

  public static let arguments = describe("structs.ACLRoleDeleteRequest") { $0.field("RoleID", \.write.id) }
}
