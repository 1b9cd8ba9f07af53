/// A lease tied to a node. It holds locks, and ends when the node is removed, a check fails or its TTL expires.
public struct Session: Record {
  public var id = ""
  public var name = ""
  public var node = ""
  /// How long its locks stay unavailable after the session is invalidated.
  public var lockDelay = GoDuration.zero
  public var behavior = SessionBehavior.release
  /// The duration string as the client sent it; "" for no expiry.
  public var ttl = ""
  /// Node checks whose critical state ends the session.
  public var nodeChecks: [String] = []
  public var serviceChecks: [SessionServiceCheck] = []
  /// The field used before release 1.7, which is still part of the wire format.
  public var checks: [String] = []
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<Session>("structs.Session") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Node", \.node)
    $0.field("LockDelay", \.lockDelay)
    $0.field("Behavior", \.behavior)
    $0.field("TTL", \.ttl)
    $0.field("NodeChecks", \.nodeChecks, .neverNil)
    $0.field("ServiceChecks", \.serviceChecks, .nullWhenEmpty)
    $0.field("Checks", \.checks, .omitEmpty)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// What happens to a session's keys when it ends.
public enum SessionBehavior {
  public static let release = "release"
  public static let delete = "delete"
}

/// A service check whose critical state ends a session.
public struct SessionServiceCheck: Record, Hashable {
  public var id = ""
  public var namespace = ""

  public init() {}

  public static let schema = Schema<SessionServiceCheck>("structs.ServiceCheck") {
    $0.field("ID", \.id)
    $0.field("Namespace", \.namespace)
  }
}
