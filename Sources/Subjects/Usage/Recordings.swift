package import Model
import ProconsulACL
package import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

/// The permissions that a token has used during its latest recording.
struct RecordedPermissions: ObservationRecord {
  static let keyPrefix = "recording/"
  /// The maximum size in bytes, enough for about 2,000 uses. The observation is logged again whenever it grows.
  static let sizeMax = 192 << 10
  /// The maximum depth of the prefixes that replace keys when there are too many keys.
  private static let keyDepthMax = 8

  /// See `ACLTokenRecording`.
  var since = Timestamp()
  var uses: [PermissionUse] = []
  /// Whether some uses did not fit.
  var isIncomplete = false

  /// Adds uses. If there are too many, replaces keys with ever shorter prefixes, and finally individual nodes with all
  /// nodes.
  mutating func add(_ more: [PermissionUse], within authorizer: @autoclosure () -> PolicyAuthorizer) {
    func fits(_ uses: [PermissionUse]) -> Bool { uses.reduce(0) { $0 + $1.size } <= Self.sizeMax }
    let all = (uses + more).minimal()
    if fits(all) {
      uses = all
      return
    }
    let authorizer = authorizer()
    let steps = (1...Self.keyDepthMax).reversed().map { (depth: $0, toAllNodes: false) } + [(1, true), (0, true)]
    var widened = all
    for (depth, toAllNodes) in steps {
      widened = widened.widened(keyDepth: depth, toAllNodes: toAllNodes, within: authorizer)
      if fits(widened) {
        uses = widened
        return
      }
    }
    isIncomplete = true
  }

  static let schema = Schema<RecordedPermissions>("RecordedPermissions") {
    $0.field("Since", \.since)
    $0.field("Uses", \.uses)
    $0.field("Incomplete", \.isIncomplete)
  }
}

/// Reports the permissions that a recorded token has used at one agent. Like `TokenUseReport`, it needs only the
/// token's secret.
struct RecordingReport: DescribedWrite {
  static let method = "ACL.RecordingReport"
  static var authorizesItself: Bool { true }
  static let usesMax = 2048

  var token = Secret()
  var recorded = RecordedPermissions()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    guard recorded.uses.count <= Self.usesMax else { throw .invalid("the report is too large") }
    let fallback = context.components[AccessControlSettings.self]?.fallback ?? .deny
    return context.observe { [datacenter = context.datacenter] draft in
      let state = draft.state
      guard let token = state.aclTokenRow(secret: token)?.value else { return }
      let key = token.accessorID.folded
      var stored = draft[RecordedPermissions.self, key] ?? RecordedPermissions()
      // Reports arrive for a while after the recording has ended.
      let isLatest =
        token.recording.map { $0.since == recorded.since }
        ?? (recorded.since >= stored.since && recorded.since <= context.now)
      guard isLatest else { return }
      if stored.since != recorded.since { stored = RecordedPermissions(since: recorded.since) }
      stored.isIncomplete = stored.isIncomplete || recorded.isIncomplete
      stored.add(
        recorded.uses,
        within: TokenPolicies(token, in: state, datacenter: datacenter).authorizer(of: token, fallback: fallback))
      draft[RecordedPermissions.self, key] = stored
    }
  }

  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.allowsLocalTokens }

  static let arguments = describe("RecordingReport") {
    $0.field("SecretID", \.write.token, .secret)
    $0.field("Recorded", \.write.recorded)
  }

  typealias Response = Bool
}

/// Asks when the recording of each token that an agent holds began. The time is unset for tokens that are not being
/// recorded. The request is routed like the reports, and needs only the secrets.
struct RecordingCheck: DescribedWrite {
  static let method = "ACL.RecordingCheck"
  static var authorizesItself: Bool { true }

  var tokens: [Secret] = []

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<[Timestamp]> {
    guard tokens.count <= TokenUseReport.tokensMax else { throw .invalid("the request has too many tokens") }
    return .immediate(tokens.map { context.state.aclTokenRow(secret: $0)?.value.recording?.since ?? Timestamp() })
  }

  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.allowsLocalTokens }

  static let arguments = describe("RecordingCheck") { $0.field("Tokens", \.write.tokens, .secret) }

  typealias Response = [Timestamp]
}

/// Reads what one datacenter has recorded for a token.
struct RecordingRead: DescribedQuery, ACLQuery {
  static let method = "ACL.RecordingRead"

  struct Found: RPCReply {
    var recorded: RecordedPermissions?
    var gaps = ReportGaps()
    var meta = RPCQueryMeta()

    static let schema = Schema<Found>("RecordingResponse") {
      $0.field("Recorded", \.recorded)
      $0.embed(\.gaps)
      $0.embed(\.meta)
    }
  }

  var accessor = ""
  var gaps = ReportGaps()

  func with(_ server: ServerContext) -> RecordingRead {
    RecordingRead(accessor: accessor, gaps: ReportGaps(server))
  }

  func evaluate(_ state: StateSnapshot) -> QueryResult<Found> {
    var found = Found()
    if state.aclToken(accessor: accessor).value != nil {
      found.recorded = RecordedPermissions(accessor.folded, in: state)
      let held = found.recorded?.uses.flatMap { Self.usesOfLock(behind: $0, in: state) } ?? []
      found.recorded?.uses += held
    }
    found.gaps = gaps
    found.gaps.caveats += Self.emptyUpstreams(among: found.recorded?.uses ?? [], in: state).map {
      "The upstream \($0.label) has no instances in the mesh, so the policy may lack the rules for its sidecars and their nodes"
    }
    return .immediate(found)
  }

  /// The upstreams in this datacenter that a proxy has queried without finding an instance.
  private static func emptyUpstreams(among uses: [PermissionUse], in state: StateSnapshot) -> [ServiceName] {
    let read = Dictionary(grouping: uses.compactMap { $0.singleService(at: .read) }, by: \.name)
    var upstreams: Set<ServiceName> = []
    for own in uses.compactMap({ $0.singleService(at: .write) }) {
      for proxy in state.in(own.scope).connectServiceNodes(own.name).value {
        for upstream in proxy.service.value.proxy.value.upstreams
        where upstream.datacenter.isEmpty && upstream.destinationPeer.isEmpty {
          upstreams.formUnion(read[upstream.destinationName] ?? [])
        }
      }
    }
    return upstreams.filter { state.in($0.scope).connectServiceNodes($0.name).value.isEmpty }.sorted {
      $0.label < $1.label
    }
  }

  /// The uses that a lock implies. A client that reads a locked key may hold the lock with a session that it never
  /// renews, or may be waiting to acquire it.
  private static func usesOfLock(behind use: PermissionUse, in state: StateSnapshot) -> [PermissionUse] {
    guard let (name, scope) = use.singleKey, let key = state.in(scope).kvEntry(name).value?.value, !key.session.isEmpty,
      let session = state.in(scope).session(key.session).value?.value
    else { return [] }
    return session.permissions(toLock: key).compactMap { PermissionUse($0, in: scope) }
  }

  func forPrimary(_ here: ForwardingContext) -> RecordingRead? { here.allowsLocalTokens ? nil : self }

  static let arguments = describe("RecordingRequest") { $0.field("AccessorID", \.query.accessor) }

  typealias Response = Found
}

/// The least-privilege policy of a token, with the data that it is based on.
package struct LeastPolicyReport: Record {
  package var accessorID = ""
  package var since = Timestamp()
  /// Whether the recording is still running.
  package var isRecording = false
  /// Whether the token has used more than a recording can hold, so that the policy lacks some rules.
  package var isIncomplete = false
  package var policy = LeastPolicy()
  package var gaps = ReportGaps()

  package init() {}

  package static let schema = Schema<LeastPolicyReport>("LeastPolicyReport") {
    $0.field("AccessorID", \.accessorID)
    $0.field("Since", \.since)
    $0.field("Recording", \.isRecording)
    $0.field("Incomplete", \.isIncomplete)
    $0.embed(\.policy)
    $0.embed(\.gaps)
  }
}
