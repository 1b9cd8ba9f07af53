import Model
import ProconsulProxySpec

// A denial in audit mode becomes a shadow rule in an RBAC filter that follows the enforcing filter. The rule marks the
// calls that it would deny, and an access log sends those calls to the agent.
extension Translation {
  private static let auditPrefix = "audit_"
  /// How often a connection or request is reported while it stays open.
  private static let auditInterval = GoDuration.seconds(10)

  /// The filters of a chain, plus the filters that report its audited calls.
  func auditing(_ filters: [Dynamic], of rules: ListenerChain) -> [Dynamic] {
    guard let (policy, destination) = rules.callers?.audit else { return filters }
    var chain = FilterChain(filters: filters)
    let layer = chain.isHTTP ? "http" : "network"
    let enforcing = "envoy.filters.\(layer).rbac"
    let shadow = Dynamic.part(
      "consul.audit", "filters.\(layer).rbac.v3.RBAC",
      [
        "shadowRules": self.rules(policy, readsRequests: chain.isHTTP),
        "shadowRulesStatPrefix": .string(Self.auditPrefix),
        "statPrefix": chain.isHTTP ? nil : "connect_audit",
      ])
    try? chain.insert(shadow, FilterPlace(location: "AfterFirstMatch", filter: enforcing))
    // A user-supplied listener may end in a filter that has no access log.
    guard chain.isHTTP || chain.forwarding["@type"]?.string?.hasSuffix(".TcpProxy") == true else {
      return chain.filters
    }
    let others = (chain.forwarding["accessLog"]?.array ?? []).map(Self.withoutPeriodicEntries)
    let log = auditLog(
      of: destination, markedBy: enforcing, isHTTP: chain.isHTTP, logsCaller: rules.http?.forwardedCaller == .kept)
    var options = chain.forwarding["accessLogOptions"] ?? [:]
    let isPeriodic = options["accessLogFlushInterval"] != nil
    chain.forwarding.set(
      "accessLog", .array((isPeriodic ? chain.forwarding["accessLog"]?.array ?? [] : others) + [log]))
    if !isPeriodic { options.set("accessLogFlushInterval", .duration(Self.auditInterval)) }
    chain.forwarding.set("accessLogOptions", options)
    return chain.filters
  }

  private static func withoutPeriodicEntries(_ log: Dynamic) -> Dynamic {
    let atEnd: Dynamic = ["logTypeFilter": ["types": ["TcpPeriodic", "DownstreamPeriodic"], "exclude": true]]
    var log = log
    log.set("filter", log["filter"].map { ["andFilter": ["filters": [$0, atEnd]]] } ?? atEnd)
    return log
  }

  private func auditLog(of destination: AuditedDestination, markedBy filter: String, isHTTP: Bool, logsCaller: Bool)
    -> Dynamic
  {
    let isMarked: Dynamic = [
      "filter": .string(filter), "path": [["key": .string(Self.auditPrefix + "shadow_engine_result")]],
      "value": ["stringMatch": ["exact": "denied"]],
    ]
    let agent: Dynamic = [
      "envoyGrpc": ["clusterName": .string(EnvoyAbilities.agentCluster)],
      "initialMetadata": [["key": "x-consul-token", "value": .string(abilities.token)]],
    ]
    return Dynamic.part(
      "consul.audit", "access_loggers.grpc.v3.\(isHTTP ? "Http" : "Tcp")GrpcAccessLogConfig",
      [
        "commonConfig": ["logName": .string(destination.json), "grpcService": agent, "transportApiVersion": "V3"],
        "additionalRequestHeadersToLog": isHTTP && logsCaller ? [.string(ForwardedClientCert.header)] : nil,
      ]
    ).with(["filter": ["metadataFilter": ["matcher": isMarked, "matchIfKeyNotFound": false]]])
  }
}
