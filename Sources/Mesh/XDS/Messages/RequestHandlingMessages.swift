import Model
import ProconsulProxySpec

extension Translation {
  /// The filter that understands requests, with the filters that they pass.
  func connectionManager(_ requests: HTTPHandling, of chain: ListenerChain) -> Dynamic {
    var manager = Dynamic.part(
      "envoy.filters.network.http_connection_manager",
      "filters.network.http_connection_manager.v3.HttpConnectionManager",
      [
        "statPrefix": .string(chain.label),
        "routeConfig": requests.routes?.message,
        "rds": requests.routes == nil
          ? ["configSource": fromControlPlane, "routeConfigName": .string(requests.routeTable)] : nil,
        "httpFilters": .array(filters(requests, of: chain)),
        "tracing": tracing[requests.envoyTracingJSON] ?? defaultTracing,
        "http2ProtocolOptions": isHTTP2(requests.protocol) ? [:] : nil,
        "upgradeConfigs": [["upgradeType": "websocket"]],
        "accessLog": filterLog,
        "earlyHeaderMutationExtensions": requests.tellsCaller ? [Self.forgedCallerRemoval] : nil,
        "forwardClientCertDetails": requests.tellsCaller ? "APPEND_FORWARD" : nil,
        "setCurrentClientCertDetails": requests.tellsCaller
          ? ["subject": true, "cert": true, "chain": true, "dns": true, "uri": true] : nil,
      ])
    manager.set("typedConfig", manager["typedConfig"]?.normalizing(chain.normalization))
    return manager
  }

  /// Drops what the caller wrote into that header before Envoy appends to it: services take it for the word of their proxy.
  private static let forgedCallerRemoval = Dynamic.part(
    "envoy.http.early_header_mutation.header_mutation", "http.early_header_mutation.header_mutation.v3.HeaderMutation",
    ["mutations": [["remove": "x-forwarded-client-cert"]]])

  /// The filters that refuse requests, in the order in which they are passed.
  func guards(of chain: ListenerChain, _ normalization: RequestNormalization?) -> [Dynamic] {
    (chain.callers.map(requestRules) ?? []) + additionalGuards(of: chain, normalization, isUpstream: false)
  }

  /// The guards that Consul does not have.
  private func additionalGuards(of chain: ListenerChain, _ normalization: RequestNormalization?, isUpstream: Bool)
    -> [Dynamic]
  {
    var filters: [Dynamic] = []
    if chain.goesByPaths, let normalization, !normalization.insecureDisablePathNormalization {
      filters.append(normalization.dotSegmentRule)
    }
    if chain.callers != nil { filters.append(currentRulesReference(of: chain, isUpstream: isUpstream)) }
    return filters
  }

  /// Whether the additional guards are upstream filters of the router. That leaves the listener's own filters as in Consul, and
  /// users place extensions by them. But upstream filters see a request after extensions and routes have changed it, which will
  /// not do for intentions about paths and headers.
  private func guardsUpstream(_ chain: ListenerChain) -> Bool {
    let changesRequests = !snapshot.extensions.isEmpty || snapshot.kind == ServiceKind.terminatingGateway
    return hasUpstreamRBAC && !(changesRequests && chain.callers?.judgesRequests == true)
  }

  private func filters(_ requests: HTTPHandling, of chain: ListenerChain) -> [Dynamic] {
    var filters: [Dynamic] = []
    if requests.protocol == "grpc" {
      filters += [
        .part(
          "envoy.filters.http.grpc_stats", "filters.http.grpc_stats.v3.FilterConfig", ["statsForAllMethods": true]),
        .part("envoy.filters.http.grpc_http1_bridge", "filters.http.grpc_http1_bridge.v3.Config"),
      ]
    }
    var upstreamFilters: [Dynamic] = []
    if guardsUpstream(chain) {
      filters += chain.callers.map(requestRules) ?? []
      upstreamFilters = additionalGuards(of: chain, chain.normalization, isUpstream: true)
    } else {
      filters += guards(of: chain, chain.normalization)
    }
    if requests.tellsCaller, snapshot.kind == ServiceKind.connectProxy { filters.append(Self.callerMetadata) }
    let codec = Dynamic.part("envoy.filters.http.upstream_codec", "filters.http.upstream_codec.v3.UpstreamCodec")
    let router = Dynamic.part(
      "envoy.filters.http.router", "filters.http.router.v3.Router",
      ["upstreamHttpFilters": upstreamFilters.isEmpty ? nil : .array(upstreamFilters + [codec])])
    return filters + [router]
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

extension ListenerChain {
  /// Rules about paths could be passed by without it, so they imply it wherever nobody decided (CVE-2024-10005).
  fileprivate var normalization: RequestNormalization? {
    http?.normalization ?? (goesByPaths ? RequestNormalization() : nil)
  }
}

extension RequestNormalization {
  /// Refuses `.` and `..` that normalization has left in the path, and that a service might resolve all the same.
  fileprivate var dotSegmentRule: Dynamic {
    let separator = keepsEscapedSlashes ? "/" : "/|%2f|%5c"
    let pattern = #"(?i).*(\#(separator))\.\.?((\#(separator)|;|%3b).*)?"#
    let policy: Dynamic = [
      "permissions": [["urlPath": ["path": ["safeRegex": ["regex": .string(pattern)]]]]],
      "principals": [["any": true]],
    ]
    return .part(
      "consul.dot_segments", "filters.http.rbac.v3.RBAC",
      ["rules": ["action": "DENY", "policies": ["dot-segments": policy]], "rulesStatPrefix": "dot_segments_"])
  }
}

extension Dynamic {
  /// The settings of a connection manager with what the mesh entry asks for. What it leaves open stays as it is.
  func normalizing(_ normalization: RequestNormalization?) -> Dynamic {
    guard let normalization else { return self }
    var settings = self
    if !normalization.insecureDisablePathNormalization { settings.set("normalizePath", true) }
    if normalization.mergeSlashes { settings.set("mergeSlashes", true) }
    if !normalization.pathWithEscapedSlashesAction.isEmpty {
      settings.set("pathWithEscapedSlashesAction", .string(normalization.pathWithEscapedSlashesAction))
    }
    if !normalization.headersWithUnderscoresAction.isEmpty {
      var options = settings["commonHttpProtocolOptions"] ?? [:]
      options.set("headersWithUnderscoresAction", .string(normalization.headersWithUnderscoresAction))
      settings.set("commonHttpProtocolOptions", options)
    }
    return settings
  }
}
