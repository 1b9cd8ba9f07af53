import Model
import ProconsulProxySpec

extension Translation {
  func message(_ table: RouteTable) -> Dynamic {
    let verifiesTokens = !table.tokenProviderNames.isEmpty
    return .message([
      "name": .string(table.name),
      "virtualHosts": .list(table.hosts.map { message($0, amongTokens: verifiesTokens) }),
    ]).followed(by: fieldsAfterHosts(of: table))
  }

  /// The route table's fields that follow its virtual hosts, in the order of protobuf field numbers.
  func fieldsAfterHosts(of table: RouteTable) -> Dynamic {
    .message([
      "validateClusters": table.validatesClusters.map { .bool($0) },
      "ignorePortInHostMatching": .flag(table.ignoresPorts),
    ])
  }

  /// - Parameter amongTokens: whether any route of the table requires a JWT.
  func message(_ host: VirtualHost, amongTokens: Bool) -> Dynamic {
    Dynamic.message([
      "name": .string(host.name),
      "domains": .list(host.domains),
      "routes": .list(host.routes.flatMap { messages($0, amongTokens: amongTokens) }),
    ]).changingHeaders(host.requestHeaders, host.responseHeaders)
  }

  private func messages(_ route: ProxyRoute, amongTokens: Bool) -> [Dynamic] {
    guard route.tokens.isEmpty else { return guarded(route.message, by: route.tokens) }
    return [route.message.with(["typedPerFilterConfig": amongTokens ? Self.unverifiedRoute : route.rateLimit?.message])]
  }
}

extension ProxyRoute {
  fileprivate var message: Dynamic {
    .message([
      "match": match?.message ?? ["prefix": "/"],
      "route": clusters.isEmpty ? nil : action,
      // Envoy rejects the whole table if a route has no action.
      "directResponse": clusters.isEmpty ? ["status": 503] : nil,
    ])
    .changingHeaders(handling.requestHeaders, handling.responseHeaders)
  }

  private var action: Dynamic {
    // A split with a single service stays one, and only weighted clusters can change headers.
    let isPlain = clusters.count == 1 && clusters[0] == WeightedCluster(clusters[0].name)
    let shares = clusters.map { $0.message(weight: clusters.count == 1 ? 10_000 : $0.weight) }
    return .message([
      "cluster": isPlain ? .string(clusters[0].name) : nil,
      "weightedClusters": isPlain ? nil : ["clusters": .array(shares)],
      "autoHostRewrite": .flag(rewritesHost),
      "hostRewriteLiteral": .text(hostRewrite),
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
  /// The message with request and response header modifications.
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
      "header": knownField == .header ? ["headerName": .string(fieldValue)] : nil,
      "queryParameter": knownField == .queryParameter ? ["name": .string(fieldValue)] : nil,
      "cookie": knownField == .cookie ? cookie : nil,
      "connectionProperties": sourceIP ? ["sourceIp": true] : nil,
      "terminal": .flag(terminal),
    ])
  }

  /// Envoy sets the cookie for clients that lack it if there is a TTL. A TTL of zero makes it a session cookie.
  private var cookie: Dynamic {
    var lifetime: GoDuration?
    if let cookieConfig, cookieConfig.session || cookieConfig.ttl != .zero {
      lifetime = cookieConfig.session ? .zero : cookieConfig.ttl
    }
    return .message([
      "name": .string(fieldValue), "ttl": lifetime.map { .duration($0) }, "path": .text(cookieConfig?.path ?? ""),
    ])
  }
}
