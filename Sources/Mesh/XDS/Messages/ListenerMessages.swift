import Model
import ProconsulProxySpec

extension Translation {
  func message(_ listener: ProxyListener) -> Dynamic {
    fieldsBeforeChains(of: listener).with(["filterChains": .list(listener.chains.map(message))]).followed(
      by: fieldsAfterChains(of: listener))
  }

  /// The listener's fields that precede its filter chains, in the order of protobuf field numbers.
  func fieldsBeforeChains(of listener: ProxyListener) -> Dynamic {
    .message(["name": .string(listener.id), "address": address(of: listener)])
  }

  func fieldsAfterChains(of listener: ProxyListener) -> Dynamic {
    .message([

      "defaultFilterChain": listener.defaultChain.map(message),
      "listenerFilters": .list(listener.filters),
      "trafficDirection": listener.direction == .unspecified ? nil : .string(listener.direction.rawValue.uppercased()),
      "connectionBalanceConfig": listener.balancesConnections ? ["exactBalance": [:]] : nil,
      "accessLog": listenerLog,
    ])
  }

  private func address(of listener: ProxyListener) -> Dynamic {
    guard acceptsBothFamilies(listener) else {
      return .address(
        listener.address, listener.port, socketPath: listener.socketPath, mode: Int(listener.socketMode, radix: 8) ?? 0)
    }
    return [
      "socketAddress": [
        "address": .string(listener.address), "portValue": .int(Int64(listener.port)), "ipv4Compat": true,
      ]
    ]
  }

  /// A listener on `::` also accepts IPv4, as in the built-in proxy, unless another one needs the port for that.
  private func acceptsBothFamilies(_ listener: ProxyListener) -> Bool {
    guard let address = IPAddress(listener.address), address.isUnspecified, !address.isIPv4 else { return false }
    return !snapshot.listeners.contains { $0.port == listener.port && IPAddress($0.address)?.isIPv4 == true }
  }

  func message(_ chain: ListenerChain) -> Dynamic {
    .message([
      "filterChainMatch": chain.match.message,
      "filters": .array(auditing(filters(of: chain), of: chain)),
      "transportSocket": chain.tls.map { message($0, for: chain.http) },
    ])
  }

  private func filters(of chain: ListenerChain) -> [Dynamic] {
    var filters: [Dynamic] = []
    if chain.http == nil, let callers = chain.callers { filters.append(connectionRules(callers)) }
    if let limit = chain.connectionLimit { filters.append(limit) }
    if chain.goesByServerName {
      filters.append(.part("envoy.filters.network.sni_cluster", "filters.network.sni_cluster.v3.SniCluster"))
    }
    if let requests = chain.http {
      filters.append(connectionManager(requests, of: chain))
    } else {
      filters.append(
        .part(
          "envoy.filters.network.tcp_proxy", "filters.network.tcp_proxy.v3.TcpProxy",
          ["statPrefix": .string(chain.label), "cluster": .string(chain.cluster ?? ""), "accessLog": filterLog]))
    }
    return filters
  }
}

extension ListenerChain {
  var connectionLimit: Dynamic? {
    guard connectionsMax > 0 else { return nil }
    return .part(
      "envoy.filters.network.connection_limit", "filters.network.connection_limit.v3.ConnectionLimit",
      ["statPrefix": "inbound_connection_limit", "maxConnections": .string(String(connectionsMax))])
  }
}

extension ProxyListener {
  fileprivate var filters: [Dynamic] {
    var filters: [Dynamic] = []
    if isRedirected {
      filters.append(
        .part("envoy.filters.listener.original_dst", "filters.listener.original_dst.v3.OriginalDst"))
    }
    if readsServerName {
      filters.append(
        .part("envoy.filters.listener.tls_inspector", "filters.listener.tls_inspector.v3.TlsInspector")
          .with(["filterDisabled": plaintextPorts]))
    }
    return filters
  }

  /// The ports that a permissive sidecar passes through. The TLS inspector would wait there for callers that expect the
  /// server to speak first.
  private var plaintextPorts: Dynamic? {
    guard direction == .inbound else { return nil }
    let ports = chains.filter { $0.tls == nil }.map { Int64($0.match.destinationPort) }.filter { $0 != 0 }
    let rules: [Dynamic] = ports.map { ["destinationPortRange": ["start": .int($0), "end": .int($0 + 1)]] }
    return rules.count > 1 ? ["orMatch": ["rules": .array(rules)]] : rules.first
  }
}

extension ChainMatch {
  fileprivate var message: Dynamic? {
    if isEmptyValue { return nil }
    return .message([
      "serverNames": .list(serverNames),
      "prefixRanges": .list(destinations.map(Self.range)),
      "destinationPort": .number(destinationPort),
      "sourcePrefixRanges": .list(sources.map(Self.range)),
    ])
  }

  /// `address/bits` as a `CidrRange`. Without bits, it covers only that address.
  private static func range(_ text: String) -> Dynamic {
    let parts = text.split(separator: "/", maxSplits: 1)
    let address = parts.first.map(String.init) ?? ""
    let bits = parts.count == 2 ? Int64(parts[1]) : nil
    return ["addressPrefix": .string(address), "prefixLen": .int(bits ?? (address.contains(":") ? 128 : 32))]
  }
}
