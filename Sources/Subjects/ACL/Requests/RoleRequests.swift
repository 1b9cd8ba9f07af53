package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// One role, by its id or its name.
package struct RoleRead: DescribedQuery, ACLQuery {
  package static let method = "ACL.RoleRead"
  package var id = ""
  package var name = ""

  package init() {}
  package init(id: String) { self.id = id }
  package init(name: String) { self.name = name }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<ACLRole?> {
    id.isEmpty ? state.aclRole(name: name) : state.aclRole(id: id)
  }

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

package struct RoleList: DescribedQuery, ACLQuery {
  package static let method = "ACL.RoleList"
  /// Only roles with the policy of that id; "" for all.
  package var policy = ""

  package init() {}
  package init(policy: String) { self.policy = policy }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    state.aclRoles(policy: policy.isEmpty ? nil : policy)
  }

  package static let arguments = describe("structs.ACLRoleListRequest") { $0.field("Policy", \.query.policy) }
  package typealias Response = IndexedReply<RoleListContent>
}

package enum RoleListContent: IndexedContent {
  package typealias Value = [ACLRole]
  package static let schema = describe("structs.ACLRoleListResponse", "Roles", .neverNil)
}

/// Roles, by their ids.
package struct RoleBatchRead: DescribedQuery, ACLQuery {
  package static let method = "ACL.RoleBatchRead"
  package static var prefersLeader: Bool { true }
  package static var isReplicated: Bool { true }
  package var ids: [String] = []

  package init() {}
  package init(_ ids: [String]) { self.ids = ids }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLRole]> {
    QueryResult(
      index: state.aclRoles().index, value: ids.compactMap { state.aclRole(id: $0).value },
      watch: state.aclRoles().watch)
  }

  package static let arguments = describe("structs.ACLRoleBatchGetRequest") { $0.field("RoleIDs", \.query.ids) }
  package typealias Response = IndexedReply<RolesContent>
}

/// Reads the requested roles that are linked to the request's token.
package struct RoleResolve: OwnLinksQuery {
  package static let method = "ACL.RoleResolve"
  package var ids: [String] = []

  package init() {}
  package init(_ ids: [String]) { self.ids = ids }

  package func all(in state: StateSnapshot) -> QueryResult<[ACLRole]> { RoleBatchRead(ids).evaluate(state) }

  package static func isLinked(to token: ACLToken, in state: StateSnapshot) -> (ACLRole) -> Bool {
    let ids = Set(token.roles.map(\.id))
    return { ids.contains($0.id) }
  }

  package static let arguments = describe("structs.ACLRoleBatchGetRequest") { $0.field("RoleIDs", \.query.ids) }
  package typealias Response = IndexedReply<RolesContent>
}

package enum RolesContent: IndexedContent {
  package typealias Value = [ACLRole]
  package static let schema = describe("structs.ACLRoleBatchResponse", "Roles")
}

/// Creates a role, or changes the one with its id.
package struct RoleSet: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.RoleSet"
  package static let duration = RequestMetrics.duration("acl.role.upsert")
  package var role = ACLRole()
  package var keepsManagement = false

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
    let write = PreparedWrite.committing(
      .setRoles(ACLRoleBatchSetRequest([role])), orFailWith: "the role was not saved"
    ) { [role] in
      context.current().aclRole(id: role.id).value ?? role
    }
    return try checkingLockout(write, context)
  }

  private func complete(_ role: inout ACLRole, _ state: StateSnapshot) throws(ServerError) {
    let rules = IdentityRules(state: state, holder: "role")
    role.policies = try rules.policies(role.policies)
    role.serviceIdentities = try rules.services(role.serviceIdentities)
    role.nodeIdentities = try rules.nodes(role.nodeIdentities)
    role.templatedPolicies = try rules.templates(role.templatedPolicies)
    role.hash = role.contentHash
  }

  package static let arguments = describe("structs.ACLRoleSetRequest") {
    $0.field("Role", \.write.role)
    $0.field(keepsManagementField, \.write.keepsManagement, .omitEmptyOnWire)
  }
}

/// Deletes a role. Returns its name, or "" if it does not exist.
package struct RoleDelete: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.RoleDelete"
  package static let duration = RequestMetrics.duration("acl.role.delete")
  package var id = ""
  package var keepsManagement = false

  package init() {}
  package init(id: String) { self.id = id }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(id, table: "role") { throw .invalid(problem) }
    guard let role = context.state.aclRole(id: id).value else { return .immediate("") }
    let command = AccessControlCommand.deleteRoles(ACLRoleBatchDeleteRequest([role.id]))
    return try checkingLockout(.committing(command, orFailWith: "the role was not deleted") { role.name }, context)
  }

  package static let arguments = describe("structs.ACLRoleDeleteRequest") {
    $0.field("RoleID", \.write.id)
    $0.field(keepsManagementField, \.write.keepsManagement, .omitEmptyOnWire)
  }
}
