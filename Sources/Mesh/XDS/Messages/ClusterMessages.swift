import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension Translation {
  func message(_ cluster: ProxyCluster) -> Dynamic {
    let isUpstream = cluster.role == .upstream && cluster.discovery != .original
    let isServiceAtGateway = cluster.role == .forwarded && !cluster.service.isEmpty
    let hasInstances = cluster.discovery != .original && cluster.discovery != .failover
    return .message([
      "name": .string(cluster.name),
      "type": cluster.type,
      "edsClusterConfig": cluster.discovery == .followed ? ["edsConfig": fromControlPlane] : nil,
      "clusterType": cluster.discovery == .failover ? Self.aggregate(of: cluster.clusters) : nil,
      "connectTimeout": cluster.connectTimeout > .zero ? .duration(cluster.connectTimeout) : nil,
      "upstreamConnectionOptions": cluster.keepAlive.map { ["tcpKeepalive": $0.message] },
      "dnsRefreshRate": cluster.discovery == .dns ? "10s" : nil,
      "dnsLookupFamily": cluster.discovery == .dns ? "V4_ONLY" : nil,
      "lbPolicy": cluster.balancing,
      "ringHashLbConfig": cluster.loadBalancer?.ringHashConfig?.message,
      "leastRequestLbConfig": cluster.loadBalancer?.leastRequestConfig?.message,
      "circuitBreakers": hasInstances ? cluster.limits?.message ?? (isUpstream ? [:] : nil) : nil,
      "outlierDetection": cluster.passiveHealthCheck?.message ?? (hasInstances && cluster.role != .local ? [:] : nil),
      "transportSocket": cluster.tls.map { message($0, of: cluster.name) },
      // Disables panic mode: without healthy endpoints, callers get an error instead of an unhealthy one.
      "commonLbConfig": (isUpstream || isServiceAtGateway) && hasInstances ? ["healthyPanicThreshold": [:]] : nil,
      "altStatName": isUpstream ? .string(cluster.name) : nil,
      "loadAssignment": cluster.assignment,
      "typedExtensionProtocolOptions": cluster.protocolOptions,
    ])
  }

  /// The config source for resources delivered over the same ADS stream.
  var fromControlPlane: Dynamic {
    .message([
      "ads": [:], "resourceApiVersion": "V3",
      "initialFetchTimeout": snapshot.fetchTimeout == .zero ? nil : .duration(snapshot.fetchTimeout),
    ])
  }

  private static func aggregate(of clusters: [String]) -> Dynamic {
    .part("envoy.clusters.aggregate", "clusters.aggregate.v3.ClusterConfig", ["clusters": .list(clusters)])
  }
}

extension TCPKeepAlive {
  fileprivate var message: Dynamic {
    .message([
      "keepaliveTime": .number(time), "keepaliveInterval": .number(interval), "keepaliveProbes": .number(probes),
    ])
  }
}

extension ProxyCluster {
  fileprivate var type: Dynamic? {
    switch discovery {
    case .followed: "EDS"
    case .fixed: "STATIC"
    case .dns: usesEveryAddress ? "STRICT_DNS" : "LOGICAL_DNS"
    case .original: "ORIGINAL_DST"
    case .failover: nil
    }
  }

  fileprivate var assignment: Dynamic? {
    switch discovery {
    case .fixed: .assignment(endpoints, of: name)
    case .dns: .assignment(endpoints.map(\.weighted), of: name)
    case .followed, .original, .failover: nil
    }
  }

  fileprivate var balancing: Dynamic? {
    if discovery == .original || discovery == .failover { return "CLUSTER_PROVIDED" }
    return switch loadBalancer?.knownPolicy {
    case .random: "RANDOM"
    case .leastRequest: "LEAST_REQUEST"
    case .ringHash: "RING_HASH"
    case .maglev: "MAGLEV"
    case .roundRobin, nil: nil
    }
  }

  /// Enables HTTP/2 if the protocol needs it. A sidecar's own service gets the protocol that the caller used.
  fileprivate var protocolOptions: Dynamic? {
    guard isHTTP2(`protocol`) else { return nil }
    let isLocalService = role == .local && name.hasPrefix("local_app")
    return [
      "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": .typed(
        "upstreams.http.v3.HttpProtocolOptions",
        [
          "useDownstreamProtocolConfig": isLocalService
            ? ["httpProtocolOptions": [:], "http2ProtocolOptions": [:]] : nil,
          "explicitHttpConfig": isLocalService ? nil : ["http2ProtocolOptions": [:]],
        ])
    ]
  }
}

/// Whether a protocol of config entries runs over HTTP/2.
func isHTTP2(_ protocol: String) -> Bool { ServiceProtocol(rawValue: `protocol`)?.isHTTP2 ?? false }

extension UpstreamLimits {
  /// Zero is a valid limit; negative values are ignored.
  fileprivate var message: Dynamic {
    func limit(_ value: Int?) -> Dynamic? { value.flatMap { $0 < 0 ? nil : .int(Int64($0)) } }
    return [
      "thresholds": [
        .message([
          "maxConnections": limit(maxConnections),
          "maxPendingRequests": limit(maxPendingRequests),
          "maxRequests": limit(maxConcurrentRequests),
        ])
      ]
    ]
  }
}

// Envoy rejects all clusters if one value is out of range, and upstream settings in registrations are not validated, so
// values are clamped.

extension PassiveHealthCheck {
  fileprivate var message: Dynamic {
    func percent(_ value: UInt32?) -> Dynamic? { value.map { .int(Int64(min($0, 100))) } }
    func count(_ value: UInt32?) -> Dynamic? { value.map { .int(Int64($0)) } }
    func time(_ value: GoDuration?) -> Dynamic? { value.flatMap { $0 > .zero ? .duration($0) : nil } }
    return .message([
      "interval": time(interval),
      "consecutive5xx": count(consecutive5xx) ?? .number(maxFailures),
      "enforcingConsecutive5xx": percent(enforcingConsecutive5xx),
      "consecutiveGatewayFailure": count(consecutiveGatewayFailure),
      "enforcingConsecutiveGatewayFailure": percent(enforcingConsecutiveGatewayFailure),
      "maxEjectionPercent": percent(maxEjectionPercent),
      "baseEjectionTime": time(baseEjectionTime),
    ])
  }
}

extension RingHashConfig {
  var message: Dynamic {
    // ProtoJSON encodes 64-bit integers as strings.
    func size(_ value: UInt64) -> Dynamic? { value == 0 ? nil : .string(String(min(value, 8 << 20))) }
    // Envoy rejects a maximum below its default minimum, and a ring of size 0 has no endpoints.
    let minimum = minimumRingSize == 0 && maximumRingSize < 1024 ? maximumRingSize : minimumRingSize
    return .message(["minimumRingSize": size(minimum), "maximumRingSize": size(maximumRingSize)])
  }
}

extension LeastRequestConfig {
  var message: Dynamic {
    .message(["choiceCount": choiceCount == 0 ? nil : .int(Int64(max(choiceCount, 2)))])
  }
}
