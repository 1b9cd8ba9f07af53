package import Model
import ProconsulAuthentication
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulOutbound
package import ProconsulStore
package import ProconsulTelemetry

/// One auth method, by its name.
package struct AuthMethodRead: DescribedQuery, ACLQuery {
  package static let method = "ACL.AuthMethodRead"
  package static var needsLocalTokens: Bool { true }
  package var name = ""

  package init() {}
  package init(name: String) { self.name = name }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<ACLAuthMethod>?> { state.aclAuthMethod(name) }

  package static let arguments = describe("structs.ACLAuthMethodGetRequest") {
    $0.field("AuthMethodName", \.query.name)
  }
  package typealias Response = IndexedReply<AuthMethodContent>
}

package enum AuthMethodContent: IndexedContent {
  package typealias Value = Row<ACLAuthMethod>?
  package static let schema = describe("structs.ACLAuthMethodResponse", "AuthMethod")
}

/// All auth methods, without their settings.
package struct AuthMethodList: PlainQuery, ACLQuery {
  package static let method = "ACL.AuthMethodList"
  package static var needsLocalTokens: Bool { true }

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLAuthMethodListStub]> {
    state.aclAuthMethods().map { $0.map { ACLAuthMethodListStub($0.value) } }
  }

  package typealias Response = IndexedReply<AuthMethodStubsContent>
}

package enum AuthMethodStubsContent: IndexedContent {
  package typealias Value = [ACLAuthMethodListStub]
  package static let schema = describe("structs.ACLAuthMethodListResponse", "AuthMethods", .neverNil)
}

/// Creates an auth method, or updates the one with the same name.
package struct AuthMethodSet: DescribedWrite, NamespacedWrite {
  package static let method = "ACL.AuthMethodSet"
  package static let duration = RequestMetrics.duration("acl.authmethod.upsert")
  package var record = ACLAuthMethod()

  package init() {}
  package init(_ record: ACLAuthMethod) { self.record = record }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLAuthMethod> {
    try context.require(.aclWrite)
    let logins = try context.requireLogins()
    var record = record
    if record.name.isEmpty { throw .invalid("the auth method has no name: set Name") }
    guard ACLNames.isValidAuthMethod(record.name) else {
      throw .invalid("the auth method's name is malformed: use letters, digits, '-' and '_'")
    }
    if let old = context.state.aclAuthMethod(record.name).value?.value {
      if record.type.isEmpty { record.type = old.type }
      if record.type != old.type { throw .invalid("an auth method keeps its Type: create a new one instead") }
    }
    guard ["", "local", "global"].contains(record.tokenLocality) else {
      throw .invalid("unknown TokenLocality: use \"local\" or \"global\"")
    }
    if record.tokenLocality == "global", context.primaryDatacenter != nil {
      throw .invalid("only the primary datacenter issues global tokens: set TokenLocality to \"local\"")
    }
    try checkTTL(record.maxTokenTTL, minimum: context.minimumTokenTTL)
    let settings: LoginFlow<Void>
    do throws(AuthenticationError) {
      let method = try AuthMethod(record)
      _ = try TokenName.of(method.template, by: record)
      try NamespaceRules.check(
        record, method.template, areAllowed: context.hasTenancy && context.state.scope.isDefaultNamespace)
      settings = method.verifySettings()
    } catch {
      throw .invalid("Invalid Auth Method: \(error)")
    }
    return try settings.mapError { AuthenticationError.setting("Invalid Auth Method: \($0)") }
      .write(on: logins.transport) { [record] _ in Self.command(record, context) }
  }

  private func checkTTL(_ ttl: GoDuration, minimum: GoDuration) throws(ServerError) {
    if ttl < .zero { throw .invalid("MaxTokenTTL \(ttl) is negative: omit it for tokens that never expire") }
    if ttl > .zero, ttl < minimum { throw .invalid("MaxTokenTTL \(ttl) is too short: use at least \(minimum)") }
  }

  private static func command(_ record: ACLAuthMethod, _ context: WriteContext) -> PreparedWrite<ACLAuthMethod> {
    .committing(.setAuthMethods(ACLAuthMethodBatchSetRequest([record])), orFailWith: "the auth method was not saved") {
      context.current().aclAuthMethod(record.name).value?.value ?? record
    }
  }

  package static let arguments = describe("structs.ACLAuthMethodSetRequest") { $0.field("AuthMethod", \.write.record) }
}

/// Deletes an auth method with its binding rules and its tokens. Returns false if it does not exist.
package struct AuthMethodDelete: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.AuthMethodDelete"
  package static let duration = RequestMetrics.duration("acl.authmethod.delete")
  package var name = ""
  package var keepsManagement = false

  package init() {}
  package init(name: String) { self.name = name }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.aclWrite)
    _ = try context.requireLogins()
    guard context.state.aclAuthMethod(name).value != nil else { return .immediate(false) }
    let command = AccessControlCommand.deleteAuthMethods(ACLAuthMethodBatchDeleteRequest([name]))
    return try checkingLockout(.committing(command, orFailWith: "the auth method was not deleted") { true }, context)
  }

  package static let arguments = describe("structs.ACLAuthMethodDeleteRequest") {
    $0.field("AuthMethodName", \.write.name)
    $0.field(keepsManagementField, \.write.keepsManagement, .omitEmptyOnWire)
  }
  package typealias Response = Bool
}
