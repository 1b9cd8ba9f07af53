import Model
import ProconsulProxySpec

extension RouteTable {
  var message: Dynamic {
    .message([
      "name": .string(name),
      "virtualHosts": .list(hosts.map(\.message)),
      "validateClusters": validatesClusters.map { .bool($0) },
    ])
  }
}

extension VirtualHost {
  fileprivate var message: Dynamic {
    .message([
      "name": .string(name),
      "domains": .list(domains),
      "routes": .list(routes.map(\.message)),
    ])
    .changingHeaders(requestHeaders, responseHeaders)
  }
}

extension ProxyRoute {
  fileprivate var message: Dynamic {
    .message([
      "match": match?.message ?? ["prefix": "/"],
      "route": clusters.isEmpty ? nil : action,
      // Envoy refuses the whole table for a route that leads nowhere.
      "directResponse": clusters.isEmpty ? ["status": 503] : nil,
    ])
    .changingHeaders(handling.requestHeaders, handling.responseHeaders)
  }

  private var action: Dynamic {
    // Headers of a cluster have no other place than beside its weight.
    let isPlain = clusters.count == 1 && clusters[0].requestHeaders == nil && clusters[0].responseHeaders == nil
    let shares = clusters.map { $0.message(weight: clusters.count == 1 ? 10_000 : $0.weight) }
    return .message([
      "cluster": isPlain ? .string(clusters[0].name) : nil,
      "weightedClusters": isPlain ? nil : ["clusters": .array(shares)],
      "autoHostRewrite": .flag(rewritesHost),
      "prefixRewrite": .text(handling.prefixRewrite),
      "timeout": handling.requestTimeout == .zero ? nil : .duration(handling.requestTimeout),
      "idleTimeout": handling.idleTimeout == .zero ? nil : .duration(handling.idleTimeout),
      "retryPolicy": handling.retries,
      "hashPolicy": .list(hashPolicies.map(\.message)),
    ])
  }
}

extension WeightedCluster {
  fileprivate func message(weight: Int) -> Dynamic {
    .message([
      "name": .string(name),
      "weight": .int(Int64(weight)),
    ])
    .changingHeaders(requestHeaders, responseHeaders)
  }
}

extension Dynamic {
  /// The same message with headers that are changed on the way there and back.
  fileprivate func changingHeaders(_ request: HTTPHeaderModifiers?, _ response: HTTPHeaderModifiers?) -> Dynamic {
    with([
      "requestHeadersToAdd": request?.additions, "requestHeadersToRemove": .list(request?.remove ?? []),
      "responseHeadersToAdd": response?.additions, "responseHeadersToRemove": .list(response?.remove ?? []),
    ])
  }
}

extension HTTPHeaderModifiers {
  fileprivate var additions: Dynamic? {
    func header(_ entry: StringMap.Entry) -> Dynamic { ["key": .string(entry.key), "value": .string(entry.value)] }
    return .list(
      add.map { ["header": header($0)] }
        + set.map { ["header": header($0), "appendAction": "OVERWRITE_IF_EXISTS_OR_ADD"] })
  }
}

extension ServiceRouteDestination {
  fileprivate var retries: Dynamic? {
    var reasons = retryOn
    if retryOnConnectFailure, !reasons.contains("connect-failure") { reasons.append("connect-failure") }
    if !retryOnStatusCodes.isEmpty { reasons.append("retriable-status-codes") }
    guard !reasons.isEmpty || numRetries > 0 else { return nil }
    return .message([
      "retryOn": .text(reasons.joined(separator: ",")),
      "numRetries": .number(numRetries),
      "retriableStatusCodes": .list(retryOnStatusCodes.map { .int(Int64($0)) }),
    ])
  }
}

extension HashPolicy {
  fileprivate var message: Dynamic {
    .message([
      "header": field == "header" ? ["headerName": .string(fieldValue)] : nil,
      "queryParameter": field == "query_parameter" ? ["name": .string(fieldValue)] : nil,
      "cookie": field == "cookie" ? cookie : nil,
      "connectionProperties": sourceIP ? ["sourceIp": true] : nil,
      "terminal": .flag(terminal),
    ])
  }

  /// A cookie with a lifetime is set for callers without it; one without a length lasts as long as their session.
  private var cookie: Dynamic {
    let lifetime = cookieConfig.flatMap { $0.session ? .zero : $0.ttl == .zero ? nil : $0.ttl }
    return .message([
      "name": .string(fieldValue), "ttl": lifetime.map { .duration($0) }, "path": .text(cookieConfig?.path ?? ""),
    ])
  }
}
