import Basics
package import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// An operator's request for a join token.
package struct JoinTokenOrder: Record {
  static let defaultPort = 8300
  private static let forgetAfterRange = GoDuration.seconds(5)...GoDuration.hours(720)

  package var description = ""
  package var isServer = false
  package var node = ""
  package var partition = ""
  /// The maximum number of uses; 0 for unlimited.
  package var usesMax = 0
  /// How long the token is valid; zero for `defaultLifetime`.
  package var lifetime = GoDuration.zero
  /// Hosts, with or without a port; empty for the current addresses of the servers.
  package var addresses: [String] = []
  /// If set, the token is ephemeral: its machines are forgotten when they leave, or have been gone for this long.
  package var forgetAfter: GoDuration?

  package init() {}

  /// A token for servers gives full control, so it lasts only long enough to set them up.
  var defaultLifetime: GoDuration { .hours(isServer ? 1 : 24) }

  package var problem: String? {
    if lifetime < .zero || lifetime > JoinTokenRecord.lifetimeMax {
      return "the TTL of a join token has to be positive, and at most \(JoinTokenRecord.lifetimeMax)"
    }
    if usesMax < 0 { return "the number of uses cannot be negative: omit it to allow unlimited uses" }
    if description.utf8.count > 256 { return "the description has more than 256 bytes" }
    if isServer, !Scope(partition: partition).isDefault { return "servers are always in the default partition" }
    if isServer, forgetAfter != nil { return "only a join token for client agents can be ephemeral" }
    if let forgetAfter, !Self.forgetAfterRange.contains(forgetAfter) {
      return "the time after which ephemeral machines are forgotten has to be between 5s and 720h"
    }
    if addresses.count > 16 { return "a join token can hold at most 16 addresses" }
    if let wrong = addresses.first(where: { Self.address($0, port: 1) == nil }) {
      return "the address \(wrong.goQuoted) is not a host name or an IP address, with or without a port"
    }
    return node.isEmpty ? nil : Machine.problem(withName: node)
  }

  /// The record of the token, which has yet to be issued.
  func record(now: Timestamp) -> JoinTokenRecord {
    var record = JoinTokenRecord()
    record.description = description
    record.isServer = isServer
    record.node = node
    record.partition = Scope(partition: partition).partitionOrEmpty
    record.usesMax = usesMax
    record.forgetAfter = forgetAfter ?? .zero
    record.createdAt = Timestamp(unixSeconds: now.unixSeconds)
    let end = now.adding(lifetime == .zero ? defaultLifetime : lifetime)
    record.expiresAt = Timestamp(unixSeconds: end.unixSeconds + 1)
    return record
  }

  static func address(_ text: String, port: Int) -> String? {
    guard let given = HostAndPort(text), let port = given.portNumber(or: port),
      IPAddress(given.host) != nil || Machine.problem(withName: given.host) == nil
    else { return nil }
    return HostAndPort.join(given.host, port)
  }

  package static let schema = Schema<JoinTokenOrder>("JoinTokenOrder") {
    $0.field("Description", \.description)
    $0.field("Server", \.isServer)
    $0.field("Node", \.node)
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("MaxUses", \.usesMax)
    $0.field("TTL", \.lifetime, .durationText)
    $0.field("Addresses", \.addresses)
    $0.field("ForgetAfter", \.forgetAfter, [.omitEmpty, .durationText])
  }
}

/// The response to creating a join token. This is the only time that the token's string is shown.
package struct CreatedJoinToken: Record {
  package var text = Secret()
  package var record = JoinTokenRecord()

  package init() {}

  package static let schema = Schema<CreatedJoinToken>("CreatedJoinToken") {
    $0.field("Token", \.text)
    $0.embed(\.record)
  }
}

struct JoinTokenCreate: DescribedWrite {
  static let method = "Enrollment.JoinTokenCreate"

  var order = JoinTokenOrder()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<CreatedJoinToken> {
    try context.requireEnrollmentPermissions()
    if let problem = order.problem { throw .invalid(problem) }
    let scope = Scope(partition: order.partition)
    let tables = context.state.tables
    guard scope.isDefault || (tables.isWritable(scope) && tables.partition(of: scope)?.disableGossip == false) else {
      throw .invalid("there is no partition \(scope.partition.goQuoted) that agents can join")
    }
    return try context.byEnrollmentLeader { leader in try await leader.inTurn { try await create($0, leader) } }
  }

  private func create(_ state: StateSnapshot, _ leader: EnrollmentLeader) async throws -> CreatedJoinToken {
    let enrolled = try state.enrollment(of: leader.host)
    let now = WallClock.now()
    var edit = EnrollmentEdit(state)
    let stored = state.joinTokens
    let forgotten = stored.filter { now.since($0.expiresAt) > JoinTokenRecord.memory }
    // At the limit, tokens that no longer work are removed to make room.
    let isFull = stored.count - forgotten.count >= JoinTokenRecord.countMax
    let removed = isFull ? stored.filter { $0.status(at: now) != .valid } : forgotten
    guard stored.count - removed.count < JoinTokenRecord.countMax else {
      throw ServerError.invalid("there are \(JoinTokenRecord.countMax) valid join tokens already: revoke some")
    }
    for token in removed { edit.remove(token) }
    var record = order.record(now: now)
    record.partitionID = state.partitionID(of: Scope(partition: order.partition)) ?? ""
    let servers = leader.host.servers.map(\.rpc)
    let port = servers.first.flatMap { HostAndPort($0)?.portNumber(or: nil) } ?? JoinTokenOrder.defaultPort
    let named = order.addresses.compactMap { JoinTokenOrder.address($0, port: port) }
    let text = try record.issue(in: enrolled, servers: named.isEmpty ? servers : named)
    edit.put(record)
    try await leader.commit(edit)
    var created = CreatedJoinToken()
    created.text = text
    created.record = record.shown(at: now)
    return created
  }

  typealias Response = CreatedJoinToken
  static let arguments = describe("JoinTokenCreateRequest") { $0.field("Order", \.write.order) }
}

/// Revokes a join token. Machines that have joined with it stay enrolled. Returns false if there is no such token.
struct JoinTokenRevoke: DescribedWrite {
  static let method = "Enrollment.JoinTokenRevoke"

  var id = ""

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.requireEnrollmentPermissions()
    return try context.byEnrollmentLeader { leader in
      try await leader.inTurn { state in
        guard var token = state.joinToken(id: id) else { return false }
        token.status = .revoked
        var edit = EnrollmentEdit(state)
        edit.put(token)
        try await leader.commit(edit)
        return true
      }
    }
  }

  typealias Response = Bool
  static let arguments = describe("JoinTokenRevokeRequest") { $0.field("JoinTokenID", \.write.id) }
}

/// Lists the join tokens, oldest first.
struct JoinTokenList: PlainQuery, IndexedQuery, SinglePermissionQuery {
  static let method = "Enrollment.JoinTokenList"

  var requiredPermission: Permission { .operatorRead }

  func evaluate(_ state: StateSnapshot) -> QueryResult<[JoinTokenRecord]> { state.enrollmentListing() }

  var needsRefining: Bool { true }

  func refine(_ reply: [JoinTokenRecord], in state: StateSnapshot) -> [JoinTokenRecord] {
    state.joinTokens.map { $0.shown(at: WallClock.now()) }.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
  }

  typealias Value = [JoinTokenRecord]
  typealias Response = IndexedReply<Self>
  static let schema = describe("JoinTokenListResponse", "JoinTokens", .neverNil)
}
