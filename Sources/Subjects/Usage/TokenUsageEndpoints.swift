import Basics
import Model
import NIOCore
import NIOPosix
import ProconsulACL
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/acl/token-uses` and `/v1/acl/least-policy/`.
enum TokenUsageEndpoints {
  private static let read = Route.Authorization.requires { _, _ in .aclRead }

  /// How long the first reports can take. A lock holder renews its session every 7.5 seconds, and its agent reports
  /// within 5 more.
  private static let reportingTime = GoDuration.seconds(15)

  static let all: [Endpoint] = [
    Endpoint(
      "/v1/acl/token-uses", [],
      Route(
        .get, read, in: .namespaceOrAll, uses,
        doc: .init(
          "Lists when and where each token was last used, in any datacenter.", needs: "acl:read", isAddition: true))),
    Endpoint(
      "/v1/acl/least-policy/", [],
      Route(
        .get, read, in: .namespace, leastPolicy,
        doc: .init(
          "Shows the least-privilege policy for a recorded token, and how it differs from the token's current rules.",
          suffix: ":accessor", needs: "acl:read", parameters: ["key-depth", "all-nodes"], isAddition: true))),
  ]

  private static func uses(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    exchange.readEverywhere(TokenUseList(), request.readOptions(exchange)) { parts, missing in
      var all = TokenUses(joining: parts)
      all.gaps.missingDatacenters = missing
      if !missing.isEmpty { all.trackedSince = Timestamp() }
      exchange.json { all.encodeJSON(&$0) }
    }
  }

  private static func sources(of found: TokenRead.Found, in datacenter: String) -> [PolicySource] {
    [(found.policies, false), (found.defaults, true)].flatMap { policies, areDefaults in
      policies.filter { $0.isValid(in: datacenter) }.compactMap { policy in
        var source = try? PolicySource(policy)
        source?.isNamespaceDefault = areDefaults
        return source
      }
    }
  }

  private static func leastPolicy(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let accessor = request.suffix
    if let problem = ACLIdentifiers.problem(accessor, table: "token") { throw .badRequest(problem) }
    let keyDepth = request.query["key-depth"].map { Int($0) ?? -1 }
    guard keyDepth ?? 0 >= 0 else { throw .badRequest("key-depth must be a number of path segments, 0 or more") }
    let toAllNodes = request.query.has("all-nodes")
    var options = request.readOptions(exchange)
    options.minIndex = 0
    let datacenter = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    exchange.read(TokenRead(.accessor(accessor), datacenter: datacenter), options) { [options] answer in
      guard let found = answer.value else {
        return exchange.fail(HTTPError(.forbidden, MatchedPhrase.tokenDoesNotExist))
      }
      let show: @Sendable ([RecordingRead.Found], [String]) -> Void = { parts, missing in
        let recordings = parts.compactMap(\.recorded)
        guard let since = found.token.recording?.since ?? recordings.map(\.since).max() else {
          return exchange.fail(
            .notFound("Nothing was recorded for this token; start a recording with consul acl token record"))
        }
        let latest = recordings.filter { $0.since == since }
        let fallback: CompiledRules.Fallback = api.settings.defaultPolicy == "allow" ? .allow : .deny
        // Each datacenter can contribute thousands of names.
        let made = NIOThreadPool.singleton.runIfActive(eventLoop: exchange.loop) {
          let authorizer = found.authorizer(fallback: fallback, in: datacenter)
          let uses = latest.flatMap(\.uses).widened(keyDepth: keyDepth, toAllNodes: toAllNodes, within: authorizer)
          var report = LeastPolicyReport()
          report.accessorID = found.token.accessorID
          report.since = since
          report.isRecording = found.token.recording != nil
          report.isIncomplete = latest.contains(where: \.isIncomplete)
          report.policy = LeastPolicy(
            for: uses, of: authorizer, sources(of: found, in: datacenter), hasTenancy: api.hasTenancy)
          report.gaps = ReportGaps(joining: parts.map(\.gaps))
          // Other datacenters do not know a local token.
          if !found.token.local { report.gaps.missingDatacenters = missing }
          if WallClock.now().since(since) < reportingTime {
            report.gaps.caveats.append("The recording has only just begun, and the agents have yet to report")
          } else if uses.isEmpty {
            report.gaps.caveats.append("Nothing was recorded, so this policy would remove every permission")
          }
          if parts.count > 1, !found.token.local, found.policies.contains(where: { !$0.datacenters.isEmpty }) {
            report.gaps.caveats.append(
              "The token's rules differ between datacenters, and this policy is for \(datacenter). Query each datacenter with -datacenter, and "
                + "create the policies with -valid-datacenter")
          }
          return report
        }
        exchange.respond(made) { report in exchange.json { report.encodeJSON(&$0) } }
      }
      // The exchange tracks one call at a time, and the first call ends only when this closure returns.
      exchange.loop.execute { exchange.readEverywhere(RecordingRead(accessor: accessor), options, show) }
    }
  }
}
