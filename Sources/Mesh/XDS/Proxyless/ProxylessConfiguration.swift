import Model
package import ProconsulEnvoyMessages
package import ProconsulProxySpec

/// The resources with which a gRPC client calls one service, except for endpoints.
///
/// gRPC implements a part of Envoy's API, and silently ignores the rest (gRFC A27). Whatever it would ignore is either
/// translated, or left out and listed in `omissions`. Calls whose destination would be affected fail instead.
package struct ProxylessConfiguration: Sendable, Equatable {
  package struct Cluster: Sendable, Equatable {
    package var resource: EnvoyResource
    package var endpoints: ProxylessEndpoints
  }

  package let listener: EnvoyResource
  package let routes: EnvoyResource
  package private(set) var clusters: [String: Cluster] = [:]
  /// What the config entries ask for and gRPC cannot do.
  package private(set) var omissions: [String] = []

  /// The beginning of the names of a service's clusters. A client that reconnects may ask for a cluster before its
  /// listener, so the name has to lead to the service.
  package static func clusterPrefix(of service: String) -> String { service + "/" }

  /// The service that a cluster belongs to; nil if the name has none.
  package static func service(ofCluster name: String) -> String? {
    name.utf8.firstIndex(of: UInt8(ascii: "/")).map { String(decoding: name.utf8[..<$0], as: UTF8.self) }
  }

  /// - Parameters:
  ///   - service: the name in the client's target, without a slash.
  ///   - clusters: their names begin with `clusterPrefix`.
  ///   - provider: nil for calls without mutual TLS.
  package init(service: String, routes: [ProxyRoute], clusters: [ProxyCluster], provider: CertificateProvider? = nil)
    throws(EnvoyMessageError)
  {
    var table = ProxylessRoutes(deadEnd: Self.clusterPrefix(of: service) + "unsupported-route")
    for (index, route) in routes.enumerated() { table.add(route, at: "route \(index + 1)") }
    listener = try EnvoyResource(.listener, service, encoding: Self.listener(service))
    self.routes = try EnvoyResource(.routes, service, encoding: table.message(named: service))
    omissions = table.omissions

    let known = Dictionary(clusters.map { ($0.name, $0) }, uniquingKeysWith: { $1 })
    for name in table.clusters.sorted() {
      // Failover becomes the priorities of one cluster, which all clients support, unlike aggregate clusters.
      let targets = known[name].map { $0.discovery == .failover ? $0.clusters.compactMap { known[$0] } : [$0] } ?? []
      try add(name, targets: targets, provider)
    }
  }

  private mutating func add(_ name: String, targets: [ProxyCluster], _ provider: CertificateProvider?)
    throws(EnvoyMessageError)
  {
    let balancer = targets.first?.loadBalancer ?? LoadBalancer()
    var endpoints = ProxylessEndpoints(cluster: name, isHashed: balancer.knownPolicy?.isHashBased == true)
    for source in targets.compactMap(\.source) {
      // Behind a gateway, an instance's address may belong to something else in the client's network.
      guard source.peer.isEmpty, source.gateways == .none else {
        let place = source.peer.isEmpty ? "in datacenter \(source.datacenter)" : "of peer \(source.peer)"
        let omission = "\(source.service) \(place) is behind mesh gateways, so it gets no calls"
        if !omissions.contains(omission) { omissions.append(omission) }
        continue
      }
      endpoints.sources.append(source)
    }
    let tls = provider?.clientTLS(expecting: targets.flatMap { $0.tls?.identities ?? [] })
    let resource = try EnvoyResource(
      .cluster, name, encoding: Self.cluster(name, balancer).with(["transportSocket": tls]))
    clusters[name] = Cluster(resource: resource, endpoints: endpoints)
  }

  private static let sameStream: Dynamic = ["ads": [:], "resourceApiVersion": "V3"]

  private static func listener(_ name: String) -> Dynamic {
    let manager = Dynamic.typed(
      "filters.network.http_connection_manager.v3.HttpConnectionManager",
      [
        "rds": ["configSource": sameStream, "routeConfigName": .string(name)],
        "httpFilters": [.part("envoy.filters.http.router", "filters.http.router.v3.Router")],
      ])
    return ["name": .string(name), "apiListener": ["apiListener": manager]]
  }

  private static func cluster(_ name: String, _ balancer: LoadBalancer) -> Dynamic {
    let isHashed = balancer.knownPolicy?.isHashBased == true
    return .message([
      "name": .string(name),
      "type": "EDS",
      "edsClusterConfig": ["edsConfig": sameStream],
      "lbPolicy": isHashed ? "RING_HASH" : nil,
      "ringHashLbConfig": balancer.ringHashConfig.map(ring),
      "loadBalancingPolicy": balancer.knownPolicy == .leastRequest ? leastRequest(balancer.leastRequestConfig) : nil,
    ])
  }

  /// gRPC rejects a minimum above the maximum, also where the minimum is its default of 1,024 (gRFC A42).
  private static func ring(_ config: RingHashConfig) -> Dynamic {
    var config = config
    if config.maximumRingSize > 0 {
      config.minimumRingSize = min(config.minimumRingSize == 0 ? 1024 : config.minimumRingSize, config.maximumRingSize)
    }
    return config.message
  }

  /// A client takes the first policy that it has (gRFC A52). In `lbPolicy`, one that it lacks would be rejected.
  private static func leastRequest(_ config: LeastRequestConfig?) -> Dynamic {
    func policy(_ name: String, _ type: String, _ settings: KeyValuePairs<String, Dynamic?> = [:]) -> Dynamic {
      let type = "load_balancing_policies.\(name).v3.\(type)"
      return ["typedExtensionConfig": .part("envoy.load_balancing_policies.\(name)", type, settings)]
    }
    let choices: Dynamic = [
      policy("least_request", "LeastRequest", ["choiceCount": config?.message["choiceCount"]]),
      policy("round_robin", "RoundRobin"),
    ]
    return ["policies": [policy("wrr_locality", "WrrLocality", ["endpointPickingPolicy": ["policies": choices]])]]
  }
}

extension EnvoyResource {
  init(_ type: EnvoyResourceType, _ name: String, encoding message: Dynamic) throws(EnvoyMessageError) {
    self.init(type, name, try EnvoyMessages.encode(message, as: type.rawValue))
  }
}
