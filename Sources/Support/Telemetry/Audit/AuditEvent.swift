import Basics
import ProconsulCodec

/// Who requested what, with the outcome. The format is that of Consul Enterprise, with additional members.
package struct AuditEvent: Sendable {
  package enum Interface: String, Sendable {
    case http = "HTTPEvent"
    case rpc = "RPCEvent"
  }

  package enum Decision: String, Sendable {
    case allowed, denied
    /// Invalid, rejected because of load, or not executed for another reason.
    case failed
    /// The client disconnected before the response; a write may have taken effect.
    case unknown
  }

  let interface: Interface
  /// The HTTP or RPC method.
  let operation: String
  /// The size of a body that was too large to inspect.
  private var omittedBytes: Int?
  let remoteAddress: String
  private let time = WallClock.nanoseconds
  package var endpoint = ""
  /// Without secrets.
  package var query = ""
  package var userAgent = ""
  /// The namespace of the request; "" for the default namespace.
  package var namespace = ""
  /// Empty without ACLs, and for tokens that do not exist.
  package var accessor = ""
  package var decision = Decision.unknown
  package var status: Int?
  /// As it was received. Only what `AuditSubject` selects is written.
  package var body: [UInt8] = []
  /// The response to a write, reduced in the same way, or the reason for a denial.
  package var answer: [UInt8] = []

  package init(_ interface: Interface, _ operation: String, from remoteAddress: String) {
    self.interface = interface
    self.operation = operation.shortened(to: 128)
    self.remoteAddress = remoteAddress
  }

  /// Whether it may have changed something. Anyone can trigger the other events, so their size limits are lower.
  private var mayHaveWritten: Bool { [.allowed, .unknown].contains(decision) && !["GET", "HEAD"].contains(operation) }

  /// Truncated, so that one caller can neither fill the event queue nor rotate the history away.
  var shortened: AuditEvent {
    var event = self
    event.endpoint = endpoint.shortened(to: 1024)
    event.query = query.shortened(to: 1024)
    event.userAgent = userAgent.shortened(to: 256)
    if body.count > 64 << 10, decision != .allowed || !mayHaveWritten {
      event.omittedBytes = body.count
      event.body = []
    }
    return event
  }

  /// The approximate size in memory, in bytes.
  var size: Int { 512 + body.count + answer.count + endpoint.utf8.count + query.utf8.count + userAgent.utf8.count }

  func line(withValues: Bool) -> String {
    let payload: Dynamic = [
      "id": .string(Identifier.random()), "version": "1", "type": .string(interface.rawValue),
      "timestamp": .string(Timestamp(unixNanoseconds: time).description), "auth": ["accessor_id": .string(accessor)],
      "request": .object(request(withValues: withValues)), "response": .object(response), "stage": "OperationComplete",
    ]
    let now = Timestamp(unixNanoseconds: WallClock.nanoseconds).description
    return (["created_at": .string(now), "event_type": "audit", "payload": payload] as Dynamic).json
  }

  private func request(withValues: Bool) -> DynamicObject {
    let texts = [
      ("operation", operation), ("endpoint", endpoint), ("query", query), ("namespace", namespace),
      ("remote_addr", remoteAddress),
      ("user_agent", userAgent),
    ]
    var request = DynamicObject(texts.filter { !$1.isEmpty }.map { ($0, .string($1)) })
    let withValues = withValues && mayHaveWritten
    if let omittedBytes {
      request["omitted_body_bytes"] = .string(String(omittedBytes))
    } else if ["/v1/kv/", "/v1/kv-ttl/", "/v1/event/"].contains(where: endpoint.hasPrefix) {
      // The body is the user's own value, even if it looks like JSON.
      if withValues, operation == "PUT" { request["value"] = .string(Base64.encode(body)) }
    } else if let document {
      // Large enough for the keys of the longest transaction.
      var subject = AuditSubject(
        withValues: withValues, isAboutACLs: isAboutACLs, room: mayHaveWritten ? 64 << 10 : 2048)
      request["subject"] = subject.of(document)
      if subject.isCut { request["subject_truncated"] = true }
    }
    return request
  }

  private var isAboutACLs: Bool { endpoint.hasPrefix("/v1/acl/") || operation.hasPrefix("ACL.") }

  private var document: Dynamic? {
    // Their "Key" is a gossip key.
    if endpoint.hasPrefix("/v1/operator/keyring") || operation == "Internal.KeyringOperation" { return nil }
    return body.withUnsafeBytes { bytes in
      if interface == .http { return try? Dynamic(firstJSON: bytes) }
      var reader = MessagePackReader(bytes)
      return try? Dynamic(from: &reader)
    }
  }

  private var response: DynamicObject {
    var response = DynamicObject([("decision", .string(decision.rawValue))])
    response["status"] = status.map { .string(String($0)) }
    // Other errors may quote the request.
    if decision == .denied { response["error"] = .string(String(decoding: answer.prefix(512), as: UTF8.self)) }
    if decision == .allowed, let result = try? Dynamic(json: answer) {
      var subject = AuditSubject(withValues: false, isAboutACLs: isAboutACLs, room: 16 << 10)
      response["result"] = result.bool == nil ? subject.of(result) : result
    }
    return response
  }
}

/// Reduces a request or response to the members that name what it is about. It lists what to keep, so that a new field with a
/// secret stays out of the log.
struct AuditSubject {
  private static let names: Set = [
    "kind", "name", "id", "accessorid", "node", "service", "servicename", "serviceid", "checkid", "key", "prefix",
    "verb",
    "op", "authmethod", "sourcename", "destinationname", "action", "peername", "namespace",
  ]
  private static let containers: Set = [
    "kv", "node", "service", "check", "checks", "session", "ops", "dirent", "policies", "roles", "policy", "role",
    "acltoken", "serviceidentities", "sources", "intention",
  ]

  let withValues: Bool
  /// Older clients call the secret of a token `ID`.
  let isAboutACLs: Bool
  /// The remaining budget for names, in bytes. Values do not count: they are opt-in and have their own limits.
  var room: Int
  /// Whether members were omitted because the budget ran out.
  var isCut = false

  private static let nameBytesMax = 512

  mutating func of(_ value: Dynamic, isNested: Bool = false) -> Dynamic? {
    if let elements = value.array {
      return takeRoom(0) ? .array(elements.compactMap { of($0, isNested: true) }) : nil
    }
    let kept = (value.object?.members ?? []).compactMap { key, value -> (key: String, value: Dynamic)? in
      let name = key.lowercased().filter { $0 != "_" }
      guard let text = value.string else {
        guard Self.containers.contains(name), takeRoom(key.utf8.count) else { return nil }
        return of(value, isNested: true).map { (key, $0) }
      }
      if text.isEmpty || (name == "id" && isAboutACLs && !isNested) { return nil }
      if withValues, ["value", "rules"].contains(name) { return takeRoom(key.utf8.count) ? (key, value) : nil }
      guard Self.names.contains(name) else { return nil }
      let shown = text.shortened(to: Self.nameBytesMax)
      return takeRoom(key.utf8.count + shown.utf8.count) ? (key, .string(shown)) : nil
    }
    return kept.isEmpty ? nil : .object(DynamicObject(kept))
  }

  private mutating func takeRoom(_ bytes: Int) -> Bool {
    // With quotes and separators.
    let needed = bytes + 8
    if needed > room { isCut = true } else { room -= needed }
    return !isCut
  }
}
