package import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulMeshRules
import ProconsulStore

extension AuditedCall: ObservationRecord {
  static let keyPrefix = "audited-call/"

  /// The observation's key, which begins with the key of the call's destination. Names are hashed, since they may
  /// contain any character and keys ignore case.
  var key: String { Self.key(of: destination) + Identifier.derived(from: ends.map(\.goQuoted).joined()) }

  static func key(of destination: ServiceName) -> String {
    key(of: destination.scope) + Identifier.derived(from: destination.name) + "/"
  }

  static func key(of scope: Scope) -> String { "\(scope.partition)/\(scope.namespace)/" }
}

extension AuditedCall: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.allows(.intentionRead(destination.name)) }
}

extension StateSnapshot {
  func auditedDenials(of call: AuditedCall) -> AuditedDenials {
    let state = self.in(call.destination.scope)
    return AuditedDenials(
      of: call, among: state.intentions(about: call.destination.name, as: .destination).value,
      auditsDefaultDeny: state.entry(MeshDefaults.self, "mesh")?.auditsDefaultDeny ?? false)
  }
}

/// Reports audited calls to the services of one namespace. It needs the permission that the proxies of those services
/// have.
struct AuditedCallReport: DescribedWrite, NamespacedWrite {
  static let method = "Intention.AuditReport"
  static var authorizesItself: Bool { true }
  static let callsMax = 8

  var calls: [AuditedCall] = []

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    guard calls.count <= Self.callsMax, calls.allSatisfy({ $0.isValid && $0.destination.scope == context.state.scope })
    else {
      throw .invalid("the report is too large, or is about another namespace")
    }
    for call in calls { try context.require(.serviceWrite(call.destination.name)) }
    context.components[ReportHorizon.self]?.noteReport()
    return context.observe { [now = context.now] draft in
      // A proxy may outlive its namespace.
      for var call in calls where draft.state.tables.isWritable(call.destination.scope) {
        // A proxy's clock may be wrong, so use the leader's. A time that is too late only keeps the call listed for
        // longer.
        call.last = now
        call.first = min(call.first, now)
        let stored = draft[AuditedCall.self, call.key]
        let others = draft.state.observations(prefix: AuditedCall.keyPrefix + AuditedCall.key(of: call.destination))
        guard stored != nil || others.count(where: { _ in true }) < AuditedCalls.countMax else {
          let spot = AuditBlindSpot(.tooManySources, of: call.destination, now: now)
          draft[AuditBlindSpot.self, spot.key] = spot
          continue
        }
        var sum =
          stored.flatMap { draft.state.auditedDenials(of: $0).remaining }
          ?? AuditedCall(from: call.source, peer: call.sourcePeer, to: call.destination)
        sum.add(call)
        draft[AuditedCall.self, call.key] = draft.state.auditedDenials(of: sum).remaining
      }
    }
  }

  static let arguments = describe("AuditedCallReport") { $0.field("Calls", \.write.calls) }

  typealias Response = Bool
}

/// The calls that the denials in audit mode would block.
package struct AuditReport: RPCReply, GuardedReply {
  package var auditsDefaultDeny = false
  package var calls: [AuditedCall] = []
  /// The agent that serves the HTTP request turns these blind spots into caveats.
  var blindSpots: [AuditBlindSpot] = []
  package var gaps = ReportGaps()
  package var meta = RPCQueryMeta()

  package init() {}

  /// Merges the reports of several datacenters or namespaces.
  package init(joining parts: [AuditReport]) {
    auditsDefaultDeny = parts.first?.auditsDefaultDeny ?? false
    let sums = Dictionary(parts.flatMap(\.calls).map { ($0.ends, $0) }) { one, other in
      var sum = one
      sum.add(other)
      return sum
    }
    calls = sums.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    blindSpots = parts.flatMap(\.blindSpots)
    gaps = ReportGaps(joining: parts.map(\.gaps))
  }

  package mutating func limit(to reader: Reader) -> Bool {
    if !reader.allows(.nodeReadAll), !gaps.silentAgents.isEmpty {
      gaps.silentAgents = ["some that the token is not allowed to read"]
    }
    blindSpots.removeAll { !reader.allows(.intentionRead($0.destination.name)) }
    guard calls.limit(to: reader) else { return false }
    gaps.caveats.append("The token is not allowed to read the intentions of some services, so their calls are left out")
    return true
  }

  package static let schema = Schema<AuditReport>("AuditReport") {
    $0.field("AuditDefaultDeny", \.auditsDefaultDeny)
    $0.field("Calls", \.calls, .neverNil)
    $0.field("BlindSpots", \.blindSpots, .onlyOnWire)
    $0.embed(\.gaps)
    $0.field("QueryMeta", \.meta, .onlyOnWire)
  }
}

/// The audited calls to the services of a namespace in one datacenter.
struct AuditedCallList: PlainQuery, NamespacedQuery {
  static let method = "Intention.AuditList"
  static var needsMesh: Bool { true }

  var gaps = ReportGaps()
  /// See `ReportHorizon`.
  var horizon: UInt64?

  func with(_ server: ServerContext) -> AuditedCallList {
    AuditedCallList(gaps: ReportGaps(server), horizon: server.components[ReportHorizon.self]?.index)
  }

  func evaluate(_ state: StateSnapshot) -> QueryResult<AuditReport> {
    var report = AuditReport()
    report.auditsDefaultDeny = state.entry(MeshDefaults.self, "mesh")?.auditsDefaultDeny ?? false
    let reported = state.observations(prefix: AuditedCall.keyPrefix + AuditedCall.key(of: state.scope))
      .compactMap { AuditedCall(stored: $0.value) }
    report.calls = reported.compactMap { state.auditedDenials(of: $0).remaining }
    report.blindSpots = state.observations(prefix: AuditBlindSpot.keyPrefix + AuditedCall.key(of: state.scope))
      .compactMap { AuditBlindSpot(stored: $0.value) }
      .filter {
        report.auditsDefaultDeny
          || state.intentions(about: $0.destination.name, as: .destination).value.contains(where: \.isAudited)
      }
    report.gaps = gaps
    if reported.isEmpty, let horizon, Self.hasAudit(in: state, changedAfter: horizon) {
      report.gaps.caveats.append("The audit has only just begun or changed, and the proxies have yet to report")
    }
    return .immediate(report)
  }

  private static func hasAudit(in state: StateSnapshot, changedAfter index: UInt64) -> Bool {
    if let mesh = state.entry(MeshDefaults.self, "mesh"), mesh.auditsDefaultDeny, mesh.common.modifyIndex > index {
      return true
    }
    return state.entries(ServiceIntentions.self).contains {
      $0.common.modifyIndex > index && $0.intentions.contains(where: \.isAudited)
    }
  }

  static func joined(_ parts: [AuditReport]) -> AuditReport? { AuditReport(joining: parts) }

  typealias Response = AuditReport
}

/// Writes the intention that allows some audited calls. Returns false if they need no intention.
struct AuditedCallAllow: DescribedWrite, NamespacedWrite {
  static let method = "Intention.AuditAllow"

  var call = AuditedCall()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.intentionWrite(call.destination.name))
    guard context.hasMesh else { throw .meshDisabled }
    guard call.isValid, call.requests.count <= AuditedCall.requestsMax + 1,
      call.destination.scope == context.state.scope,
      call.source.scope.nameProblem == nil,
      context.hasTenancy || call.source.scope.isDefault || !call.sourcePeer.isEmpty
    else { throw .invalid("this is not an audited call between two services") }
    let entry = context.state.entry(ServiceIntentions.self, call.destination.name)
    var mutation = IntentionMutation()
    mutation.destination = call.destination
    mutation.source = call.source
    do throws(ConfigEntryError) {
      guard var source = try context.state.auditedDenials(of: call).intentionAllowingCalls(jwt: entry?.jwt) else {
        return .immediate(false)
      }
      // An existing intention between the same services keeps its description and its ID.
      if var old = entry?.sources.first(where: { $0.isSameSource(as: source) }) {
        old.auditsDenial = false
        old.permissions = source.permissions
        source = old
      }
      mutation.value = source
      _ = try context.state.outcome(of: .upsert, mutation)
    } catch {
      throw .invalid(error.description)
    }
    var request = IntentionRequest()
    request.datacenter = context.datacenter
    request.op = IntentionOp.upsert.rawValue
    request.mutation = mutation
    request.token = try context.author().logged
    return .command(Command(request)) { (result) throws(ServerError) in try result.success(prefix: "") }
  }

  /// In a secondary datacenter, config entries come from the primary.
  func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  static let arguments = describe("AuditedCallAllow") { $0.field("Call", \.write.call) }

  typealias Response = Bool
}
