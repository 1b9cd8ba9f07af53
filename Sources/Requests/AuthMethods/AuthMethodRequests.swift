import AccessControl
import Authentication
import Model
import State
import Telemetry

/// One auth method, by its name.
public struct AuthMethodRead: DescribedQuery, SingleRightQuery {
  public static let method = "ACL.AuthMethodRead"
  public static var needsLocalTokens: Bool { true }
  public var name = ""

  public init() {}
  public init(name: String) { self.name = name }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<Row<ACLAuthMethod>?> { state.aclAuthMethod(name) }

  public var right: Permission { .aclRead }

  public static let arguments = describe("structs.ACLAuthMethodGetRequest") {
    $0.field("AuthMethodName", \.query.name)
  }
  public typealias Response = IndexedReply<AuthMethodContent>
}

public enum AuthMethodContent: IndexedContent {
  public typealias Value = Row<ACLAuthMethod>?
  public static let schema = describe("structs.ACLAuthMethodResponse", "AuthMethod")
}

/// All auth methods, without their settings.
public struct AuthMethodList: PlainQuery, SingleRightQuery {
  public static let method = "ACL.AuthMethodList"
  public static var needsLocalTokens: Bool { true }

  public init() {}

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLAuthMethodListStub]> {
    state.aclAuthMethods().map { $0.map { ACLAuthMethodListStub($0.value) } }
  }

  public var right: Permission { .aclRead }

  public typealias Response = IndexedReply<AuthMethodStubsContent>
}

public enum AuthMethodStubsContent: IndexedContent {
  public typealias Value = [ACLAuthMethodListStub]
  public static let schema = describe("structs.ACLAuthMethodListResponse", "AuthMethods", .neverNil)
}

/// Creates an auth method, or changes the one of its name.
public struct AuthMethodSet: DescribedWrite {
  public static let method = "ACL.AuthMethodSet"
  public static let duration = RequestMetrics.duration("acl.authmethod.upsert")
  public var record = ACLAuthMethod()

  public init() {}
  public init(_ record: ACLAuthMethod) { self.record = record }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLAuthMethod> {
    try context.require(.aclWrite)
    let logins = try context.requireLogins()
    var record = record
    if record.name.isEmpty { throw .invalid("Invalid Auth Method: no Name is set") }
    guard ACLNames.isValidAuthMethod(record.name) else {
      throw .invalid("Invalid Auth Method: invalid Name. Only alphanumeric characters, '-' and '_' are allowed")
    }
    if let old = context.state.aclAuthMethod(record.name).value?.value {
      if record.type.isEmpty { record.type = old.type }
      if record.type != old.type { throw .invalid("the Type field of an Auth Method is immutable") }
    }
    guard ["", "local", "global"].contains(record.tokenLocality) else {
      throw .invalid("Invalid Auth Method: TokenLocality should be one of 'local' or 'global'")
    }
    if record.tokenLocality == "global", context.primaryDatacenter != nil {
      throw .invalid("Invalid Auth Method: TokenLocality 'global' can only be used in the primary datacenter")
    }
    try checkTTL(record.maxTokenTTL, minimum: context.minimumTokenTTL)
    let settings: Progress<Void>
    do throws(AuthenticationError) {
      settings = try AuthMethod(record).verifySettings()
    } catch {
      throw .invalid("Invalid Auth Method: \(error)")
    }
    return try settings.mapError { .setting("Invalid Auth Method: \($0)") }
      .write(on: logins.transport) { [record] _ in Self.command(record, context) }
  }

  private func checkTTL(_ ttl: GoDuration, minimum: GoDuration) throws(ServerError) {
    if ttl < .zero { throw .invalid("MaxTokenTTL \(ttl) should be > 0") }
    if ttl > .zero, ttl < minimum { throw .invalid("MaxTokenTTL \(ttl) cannot be less than \(minimum)") }
  }

  private static func command(_ record: ACLAuthMethod, _ context: WriteContext) -> PreparedWrite<ACLAuthMethod> {
    .command(.accessControl(.setAuthMethods(ACLAuthMethodBatchSetRequest([record])))) {
      (result) throws(ServerError) in
      _ = try result.success(prefix: "Failed to apply auth method upsert request: ")
      return context.current().aclAuthMethod(record.name).value?.value ?? record
    }
  }

  public static let arguments = describe("structs.ACLAuthMethodSetRequest") { $0.field("AuthMethod", \.write.record) }
}

/// Deletes an auth method with its binding rules and the tokens that it made. Answers false when there is none.
public struct AuthMethodDelete: DescribedWrite {
  public static let method = "ACL.AuthMethodDelete"
  public static let duration = RequestMetrics.duration("acl.authmethod.delete")
  public var name = ""

  public init() {}
  public init(name: String) { self.name = name }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.aclWrite)
    _ = try context.requireLogins()
    guard context.state.aclAuthMethod(name).value != nil else { return .immediate(false) }
    return .command(.accessControl(.deleteAuthMethods(ACLAuthMethodBatchDeleteRequest([name])))) {
      (result) throws(ServerError) in
      try result.success(prefix: "Failed to apply auth method delete request: ")
    }
  }

  public static let arguments = describe("structs.ACLAuthMethodDeleteRequest") {
    $0.field("AuthMethodName", \.write.name)
  }
  public typealias Response = Bool
}
