import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry

/// One role, by its id or its name.
package struct RoleRead: DescribedQuery, SinglePermissionQuery {
  package static let method = "ACL.RoleRead"
  package var id = ""
  package var name = ""

  package init() {}
  package init(id: String) { self.id = id }
  package init(name: String) { self.name = name }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<ACLRole?> {
    id.isEmpty ? state.aclRole(name: name) : state.aclRole(id: id)
  }

  package var requiredPermission: Permission { .aclRead }

  package static let arguments = describe("structs.ACLRoleGetRequest") {
    $0.field("RoleID", \.query.id)
    $0.field("RoleName", \.query.name)
  }
  package typealias Response = IndexedReply<RoleContent>
}

package enum RoleContent: IndexedContent {
  package typealias Value = ACLRole?
  package static let schema = describe("structs.ACLRoleResponse", "Role")
}

package struct RoleList: DescribedQuery, SinglePermissionQuery {
  package static let method = "ACL.RoleList"
  /// Only roles with the policy of that id; "" for all.
  package var policy = ""

  package init() {}
  package init(policy: String) { self.policy = policy }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    state.aclRoles(policy: policy.isEmpty ? nil : policy)
  }

  package var requiredPermission: Permission { .aclRead }

  package static let arguments = describe("structs.ACLRoleListRequest") { $0.field("Policy", \.query.policy) }
  package typealias Response = IndexedReply<RoleListContent>
}

package enum RoleListContent: IndexedContent {
  package typealias Value = [ACLRole]
  package static let schema = describe("structs.ACLRoleListResponse", "Roles", .neverNil)
}

/// Roles, by their ids.
package struct RoleBatchRead: DescribedQuery, SinglePermissionQuery {
  package static let method = "ACL.RoleBatchRead"
  package static var isReplicated: Bool { true }
  package var ids: [String] = []

  package init() {}
  package init(_ ids: [String]) { self.ids = ids }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    QueryResult(
      index: state.aclRoles().index, value: ids.compactMap { state.aclRole(id: $0).value },
      watch: state.aclRoles().watch)
  }

  package var requiredPermission: Permission { .aclRead }

  package static let arguments = describe("structs.ACLRoleBatchGetRequest") { $0.field("RoleIDs", \.query.ids) }
  package typealias Response = IndexedReply<RolesContent>
}

/// The roles among these that the request's token has: see `PolicyResolve`.
package struct RoleResolve: DescribedQuery {
  package static let method = "ACL.RoleResolve"
  package var ids: [String] = []

  package init() {}
  package init(_ ids: [String]) { self.ids = ids }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    var found = RoleBatchRead(ids).evaluate(state)
    found.watch = StateSnapshot.accessWatch
    return found
  }

  /// A token may always read its own roles; all others are filtered out.
  package func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<[ACLRole]> {
    let known = Set(try reader.ownToken(in: state).roles.map(\.id))
    return LimitedResult(evaluate(state).map { $0.filter { known.contains($0.id) } })
  }

  package func limit(_ reply: inout [ACLRole], to reader: Reader) -> Bool { false }

  package static let arguments = describe("structs.ACLRoleBatchGetRequest") { $0.field("RoleIDs", \.query.ids) }
  package typealias Response = IndexedReply<RolesContent>
}

package enum RolesContent: IndexedContent {
  package typealias Value = [ACLRole]
  package static let schema = describe("structs.ACLRoleBatchResponse", "Roles")
}

/// Creates a role, or changes the one with its id.
package struct RoleSet: DescribedWrite {
  package static let method = "ACL.RoleSet"
  package static let duration = RequestMetrics.duration("acl.role.upsert")
  package var role = ACLRole()

  package init() {}

  /// - Parameter role: with an empty id for a new one.
  package init(_ role: ACLRole) { self.role = role }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLRole> {
    try context.require(.aclWrite)
    var role = role
    let state = context.state
    if role.name.isEmpty { throw .invalid(MatchedPhrase.Recorded.roleNameRequired) }
    guard ACLNames.isValidRole(role.name) else {
      throw .invalid("the role's name is malformed: use letters, digits, '-' and '_'")
    }
    let named = state.aclRole(name: role.name).value
    if role.id.isEmpty {
      if named != nil { throw .invalid(MatchedPhrase.nameExists(kind: "Role", name: role.name)) }
      role.id = ACLIdentifiers.unused { state.aclRole(id: $0).value != nil }
    } else {
      if let problem = ACLIdentifiers.problem(role.id, table: "role") { throw .invalid(problem) }
      guard let old = state.aclRole(id: role.id).value else {
        throw .invalid("role \(role.id) does not exist: omit the ID to create one")
      }
      role.id = old.id
      if let named, named.id != old.id {
        throw .invalid("another role is named \(role.name.goQuoted): choose a different name")
      }
    }
    try complete(&role, state)
    return .command(Command(AccessControlCommand.setRoles(ACLRoleBatchSetRequest([role])))) {
      [role] (result) throws(ServerError) in
      _ = try result.success(prefix: "the role was not saved: ")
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

  package static let arguments = describe("structs.ACLRoleSetRequest") { $0.field("Role", \.write.role) }
}

/// Deletes a role. Returns its name, or "" if it does not exist.
package struct RoleDelete: DescribedWrite {
  package static let method = "ACL.RoleDelete"
  package static let duration = RequestMetrics.duration("acl.role.delete")
  package var id = ""

  package init() {}
  package init(id: String) { self.id = id }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(id, table: "role") { throw .invalid(problem) }
    guard let role = context.state.aclRole(id: id).value else { return .immediate("") }
    return .command(Command(AccessControlCommand.deleteRoles(ACLRoleBatchDeleteRequest([role.id])))) {
      (result) throws(ServerError) in
      _ = try result.success(prefix: "the role was not deleted: ")
      return role.name
    }
  }

  package static let arguments = describe("structs.ACLRoleDeleteRequest") { $0.field("RoleID", \.write.id) }
}
