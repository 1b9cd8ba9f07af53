import Model
import ProconsulKernel

/// The fields of config entries that Consul gained between 1.8 and 1.21, from its changelog. An earlier release rejects
/// such a field in its HTTP API, but silently drops it from an entry that another agent sends. `EntryFieldFeatures` has
/// the later fields.
enum DroppedFields {
  private struct Field {
    let kinds: [ConfigEntryKind]
    /// Lists are left out, and `*` stands for every key of a map.
    let path: String
    let feature: LogFeature
  }

  private static let defaults: [ConfigEntryKind] = [.serviceDefaults, .proxyDefaults]
  private static let headers = ["RequestHeaders", "ResponseHeaders"]
  private static let limits = ["MaxConnections", "MaxPendingRequests", "MaxConcurrentRequests"]

  private static let all: [Field] = [
    since(9, [.serviceResolver], ["LoadBalancer"]),
    since(10, defaults, ["Mode", "TransparentProxy"]),
    since(10, [.serviceDefaults], ["UpstreamConfig"]),
    since(11, [.serviceRouter], headers, in: "Routes.Destination."),
    since(11, [.serviceSplitter], headers, in: "Splits."),
    since(11, [.ingressGateway], headers + ["TLS"], in: "Listeners.Services."),
    since(11, [.ingressGateway], ["TLS.SDS", "Listeners.TLS"]),
    since(11, patch: 2, [.ingressGateway], ["TLSMinVersion", "TLSMaxVersion", "CipherSuites"], in: "TLS."),
    since(11, patch: 2, [.ingressGateway], ["TLSMinVersion", "TLSMaxVersion", "CipherSuites"], in: "Listeners.TLS."),
    since(13, [.serviceDefaults], ["Destination", "MaxInboundConnections"]),
    since(13, patch: 2, [.serviceDefaults], ["LocalConnectTimeoutMs", "LocalRequestTimeoutMs"]),
    since(14, [.serviceDefaults], ["BalanceInboundConnections"]),
    since(14, [.serviceResolver], ["Failover.*.Targets", "Redirect.Peer"]),
    since(14, [.serviceRouter], ["Routes.Destination.RetryOn"]),
    since(13, patch: 3, [.ingressGateway], limits, in: "Listeners.Services."),
    since(13, patch: 3, [.ingressGateway], ["Defaults"]),
    since(15, defaults, ["EnvoyExtensions", "AccessLogs"]),
    since(14, patch: 2, [.serviceRouter], ["Routes.Destination.IdleTimeout"]),
    since(15, [.ingressGateway], ["Defaults.PassiveHealthCheck", "Listeners.Services.PassiveHealthCheck"]),
    since(15, patch: 1, [.serviceResolver], ["RequestTimeout"]),
    since(16, defaults, ["MutualTLSMode"]),
    since(18, [.serviceRouter], ["Routes.Match.HTTP.CaseInsensitive"]),
    since(18, patch: 1, [.terminatingGateway], ["Services.DisableAutoHostRewrite"]),
  ].flatMap(\.self)

  private static func since(
    _ minor: Int, patch: Int = 0, _ kinds: [ConfigEntryKind], _ names: [String], in parent: String = ""
  ) -> [Field] {
    names.map { name in
      let feature = LogFeature(name: "a config entry with \(parent)\(name)", consul: ReleaseNumber(1, minor, patch))
      return Field(kinds: kinds, path: parent + name, feature: feature)
    }
  }

  /// The features of the fields that have a value in an entry.
  static func features(of entry: ConfigEntry) -> [LogFeature] {
    let fields = all.filter { $0.kinds.contains(entry.kind) }
    guard !fields.isEmpty, let shown = try? Dynamic(json: Array(entry.record.json.utf8)) else { return [] }
    return fields.filter { isSet(shown, at: $0.path.split(separator: ".")[...]) }.map(\.feature)
  }

  private static func isSet(_ value: Dynamic, at path: ArraySlice<Substring>) -> Bool {
    switch value {
    case .array(let elements): elements.contains { isSet($0, at: path) }
    case .object(let members):
      members.contains { [$0.key[...], "*", nil].contains(path.first) && isSet($0.value, at: path.dropFirst()) }
    default: path.isEmpty && ![.null, false, 0, "", "0s"].contains(value)
    }
  }
}
