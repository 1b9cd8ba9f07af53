import Model
import ProxyConfiguration

extension Translation {
  /// The filter that understands requests, with the filters that they pass.
  func connectionManager(_ requests: HTTPHandling, of chain: ListenerChain) -> Dynamic {
    let underscores = requests.normalization?.headersWithUnderscoresAction ?? ""
    return .part(
      "envoy.filters.network.http_connection_manager",
      "filters.network.http_connection_manager.v3.HttpConnectionManager",
      [
        "statPrefix": .string(chain.label),
        "routeConfig": requests.routes?.message,
        "rds": requests.routes == nil
          ? ["configSource": fromControlPlane, "routeConfigName": .string(requests.routeTable)] : nil,
        "httpFilters": .array(filters(requests, chain.callers)),
        "tracing": tracing[requests.envoyTracingJSON] ?? defaultTracing,
        "http2ProtocolOptions": isHTTP2(requests.protocol) ? [:] : nil,
        "upgradeConfigs": [["upgradeType": "websocket"]],
        "accessLog": filterLog,
        "forwardClientCertDetails": requests.tellsCaller ? "APPEND_FORWARD" : nil,
        "setCurrentClientCertDetails": requests.tellsCaller
          ? ["subject": true, "cert": true, "chain": true, "dns": true, "uri": true] : nil,
        "normalizePath": .flag(requests.normalizesPaths(for: chain.callers)),
        "mergeSlashes": .flag(requests.normalization?.mergeSlashes ?? false),
        "pathWithEscapedSlashesAction": .text(requests.normalization?.pathWithEscapedSlashesAction ?? ""),
        "commonHttpProtocolOptions": underscores.isEmpty
          ? nil : ["headersWithUnderscoresAction": .string(underscores)],
      ])
  }

  private func filters(_ requests: HTTPHandling, _ callers: CallerPolicy?) -> [Dynamic] {
    var filters: [Dynamic] = []
    if requests.protocol == "grpc" {
      filters += [
        .part(
          "envoy.filters.http.grpc_stats", "filters.http.grpc_stats.v3.FilterConfig", ["statsForAllMethods": true]),
        .part("envoy.filters.http.grpc_http1_bridge", "filters.http.grpc_http1_bridge.v3.Config"),
      ]
    }
    if let callers { filters += requestRules(callers) }
    if requests.tellsCaller, snapshot.kind == ServiceKind.connectProxy { filters.append(Self.callerMetadata) }
    return filters + [.part("envoy.filters.http.router", "filters.http.router.v3.Router")]
  }

  /// Other filters can go by who calls, as the header with the caller's certificate says it.
  private static let callerMetadata: Dynamic = {
    let identity = #".*URI=spiffe://([^/]+.[^/]+)(?:/ap/([^/]+))?/ns/([^/]+)/dc/([^/]+)/svc/([^/;,]+).*"#
    let parts = ["trust-domain", "partition", "namespace", "datacenter", "service"]
    let rules = parts.enumerated().map { place, part -> Dynamic in
      [
        "header": "x-forwarded-client-cert",
        "onHeaderPresent": [
          "metadataNamespace": "consul", "key": .string(part),
          "regexValueRewrite": ["pattern": ["regex": .string(identity)], "substitution": .string("\\\(place + 1)")],
        ],
      ]
    }
    return .part(
      "envoy.filters.http.header_to_metadata", "filters.http.header_to_metadata.v3.Config",
      ["requestRules": .array(rules)])
  }()
}

extension HTTPHandling {
  /// Whether `/a/../b` becomes `/b` first. Rules about paths could be passed by otherwise, so they imply it wherever nobody
  /// decided (CVE-2024-10005).
  func normalizesPaths(for callers: CallerPolicy?) -> Bool {
    if let normalization { return !normalization.insecureDisablePathNormalization }
    return callers?.intentions.contains { !$0.permissions.isEmpty } ?? false
  }
}
