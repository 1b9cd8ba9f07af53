package import Model
import ProconsulACL
import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulStore

extension TokenUse: ObservationRecord {
  /// Whether this use is more informative than another use of the same token: it is later, or names an agent for the
  /// same hour.
  func supersedes(_ other: TokenUse) -> Bool {
    (hour, agent.isEmpty ? 0 : 1) > (other.hour, other.agent.isEmpty ? 0 : 1)
  }
}

extension Timestamp {
  var startOfHour: Timestamp { Timestamp(seconds: seconds - seconds % 3600) }
}

/// The time since which a datacenter has tracked the uses of tokens.
private struct TrackingStart: ObservationRecord {
  static let keyPrefix = "tracking-start"

  var time = Timestamp()

  static let schema = Schema<TrackingStart>("TrackingStart") { $0.field("Time", \.time) }
}

extension StateSnapshot {
  /// When tracking started; nil before the first report. A restore loses the uses since its snapshot, so it restarts
  /// the tracking.
  fileprivate var trackingStart: Timestamp? {
    guard let found = observation(TrackingStart.keyPrefix), found.index > tables.sharedIndex(of: IndexName.restore)
    else { return nil }
    return TrackingStart(stored: found.value)?.time
  }
}

/// Reports which tokens an agent has seen in one hour. It needs no permission, because whoever knows a secret could
/// simply use that token.
struct TokenUseReport: DescribedWrite {
  static let method = "ACL.TokenUseReport"
  static var authorizesItself: Bool { true }
  static let tokensMax = 512

  var hour = Timestamp()
  /// The reporting agent; "" for tokens that a server has resolved for other agents.
  var agent = ""
  var datacenter = ""
  var tokens: [Secret] = []

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    guard tokens.count <= Self.tokensMax, agent.utf8.count + datacenter.utf8.count <= 512 else {
      throw .invalid("the report is too large")
    }
    var use = TokenUse()
    // The agent's clock may be a little ahead.
    use.hour = max(min(hour, context.now.adding(.hours(1))), Timestamp(unixSeconds: 0)).startOfHour
    use.agent = agent
    use.datacenter = datacenter
    return context.observe { [use, now = context.now] draft in
      if draft.state.trackingStart == nil {
        // Agents do not know of a restore, and report a token again only in the next hour.
        let isRestored = draft.state.tables.sharedIndex(of: IndexName.restore) > 0
        draft[TrackingStart.self, ""] = TrackingStart(time: isRestored ? now.adding(.hours(1)).startOfHour : now)
      }
      for secret in tokens {
        guard let token = draft.state.aclTokenRow(secret: secret) else { continue }
        var use = use
        use.accessorID = token.value.accessorID
        let key = use.accessorID.folded
        if draft[TokenUse.self, key].map(use.supersedes) ?? true { draft[TokenUse.self, key] = use }
      }
    }
  }

  /// A datacenter that does not allow local tokens stores no tokens at all.
  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.allowsLocalTokens }

  static let arguments = describe("TokenUseReport") {
    $0.field("Hour", \.write.hour)
    $0.field("Agent", \.write.agent)
    $0.field("AgentDatacenter", \.write.datacenter)
    $0.field("Tokens", \.write.tokens, .secret)
  }

  typealias Response = Bool
}

/// The last uses of tokens.
package struct TokenUses: RPCReply {
  /// When tracking started. Tokens without an entry have not been used since then. Unset while the time is unknown for
  /// some datacenter.
  package var trackedSince = Timestamp()
  package var uses: [TokenUse] = []
  package var gaps = ReportGaps()
  package var meta = RPCQueryMeta()

  package init() {}

  /// Merges the uses from several datacenters or namespaces.
  init(joining parts: [TokenUses]) {
    let starts = parts.map(\.trackedSince)
    trackedSince = starts.contains(where: \.isUnset) ? Timestamp() : starts.max() ?? Timestamp()
    let latest = Dictionary(parts.flatMap(\.uses).map { ($0.accessorID, $0) }) { $1.supersedes($0) ? $1 : $0 }
    uses = latest.values.sorted { $0.accessorID < $1.accessorID }
    gaps = ReportGaps(joining: parts.map(\.gaps))
  }

  /// The time after which the token is known not to have been used.
  package func unusedSince(_ token: ACLToken, last use: TokenUse?) -> Timestamp? {
    if trackedSince.isUnset { return nil }
    return max(trackedSince, token.createTime, use?.hour.adding(.hours(1)) ?? Timestamp())
  }

  package static let schema = Schema<TokenUses>("TokenUses") {
    $0.field("TrackedSince", \.trackedSince, .omitEmpty)
    $0.field("Uses", \.uses, .neverNil)
    $0.embed(\.gaps)
    $0.field("QueryMeta", \.meta, .onlyOnWire)
  }
}

/// The last uses that one datacenter has seen of the tokens of a namespace.
struct TokenUseList: PlainQuery, ACLQuery {
  static let method = "ACL.TokenUseList"

  var silentAgents: [String] = []

  func with(_ server: ServerContext) -> TokenUseList { TokenUseList(silentAgents: server.silentAgents) }

  func evaluate(_ state: StateSnapshot) -> QueryResult<TokenUses> {
    var found = TokenUses()
    found.trackedSince = state.trackingStart ?? Timestamp()
    found.uses = state.tokenAccessors.compactMap { state.lastUse(ofToken: $0) ?? TokenUse($0.folded, in: state) }
    found.gaps.silentAgents = silentAgents
    return .immediate(found)
  }

  static func joined(_ parts: [TokenUses]) -> TokenUses? { TokenUses(joining: parts) }
  func forPrimary(_ here: ForwardingContext) -> TokenUseList? { here.allowsLocalTokens ? nil : self }

  typealias Response = TokenUses
}
