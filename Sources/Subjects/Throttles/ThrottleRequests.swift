import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

/// Lists all throttles.
struct ThrottleList: PlainQuery, SinglePermissionQuery {
  static let method = "Operator.ThrottleList"

  enum Content: IndexedContent {
    static let empty: [Throttle] = []
    static let schema = describe("IndexedThrottles", "Throttles", .neverNil)
  }

  typealias Response = IndexedReply<Content>

  var requiredPermission: Permission { .operatorRead }

  func evaluate(_ state: StateSnapshot) -> QueryResult<[Throttle]> { state.throttles }
}

/// Sets the throttle of a token or an address, or removes it.
struct ThrottleApply: WriteRequest, RPCWriteRequest {
  static let method = "Operator.ThrottleApply"
  static let schema = Schema<ThrottleApply>("ThrottleRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Throttle", \.throttle)
    $0.field("Delete", \.deletes)
    $0.field("Token", \.token)
  }

  /// A Consul server would store a throttle, but not enforce it.
  private static let enforcement = LogFeature(name: "a throttle", consul: nil)

  typealias Response = Bool

  var datacenter = ""
  var throttle = Throttle()
  var deletes = false
  var token = ""

  var request: ThrottleApply { self }

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.operatorWrite)
    guard let target = throttle.target else { throw .invalid(Self.missingTarget) }
    var entry = SystemMetadataEntry()
    entry.key = Throttle.keyPrefix + target.description
    if !deletes {
      try validate(target, isNew: context.state.systemMetadata(entry.key) == nil, context)
      entry.value = Secret(throttle.json)
    }
    var change = SystemMetadataRequest()
    change.datacenter = context.datacenter
    change.op = (deletes ? SystemMetadataRequest.Operation.delete : .upsert).rawValue
    change.entry = entry
    return .command(Command(change)) { (result) throws(ServerError) in
      _ = try result.success(prefix: MatchedPhrase.applyFailed)
      return true
    }
  }

  static let missingTarget = "A throttle needs either the AccessorID of a token or an IP Address"
  static let missingRate = "A throttle needs a Rate of at least 1 request per second"

  private func validate(_ target: Throttle.Target, isNew: Bool, _ context: WriteContext) throws(ServerError) {
    guard throttle.rate >= 1 else { throw .invalid(Self.missingRate) }
    guard context.allServersKnow(Self.enforcement) else {
      throw .featureUnavailable(
        "Not all servers support throttles; each needs \(ReleaseNumber.oldestPeerName)")
    }
    if case .token = target, context.access == nil { throw .invalid("Without ACLs, only an address can be throttled") }
    if isNew, context.state.throttles.value.count >= Throttle.countMax {
      throw .invalid("There are \(Throttle.countMax) throttles already; remove one first")
    }
  }
}

extension ThrottleApply {
  init(request: ThrottleApply) { self = request }
}
