import Model
import ProconsulGRPC
import ProconsulXDS

/// What a token gets for a service.
enum ServiceOutcome: Equatable, Sendable {
  case configured(ProxylessConfiguration)
  /// The listener of a gRPC server.
  case served(EnvoyResource)
  case refused(GRPCStatus)
}

/// The endpoints of a cluster.
struct EndpointOutcome: Equatable, Sendable {
  var resource: EnvoyResource
  /// Whether there are none so far, but another datacenter has yet to answer.
  var isProvisional = false
}

/// The resources behind the names that one client subscribes to, as a value.
struct ProxylessResources {
  static let servicesMax = 100
  static let nameBytesMax = 256

  /// The services that the names belong to; nil for those that are pending.
  private(set) var services: [String: ServiceOutcome?] = [:]
  private var clusters: [String: ProxylessConfiguration.Cluster] = [:]
  private var endpoints: [String: EnvoyResource] = [:]
  /// Whether any service or endpoints are pending.
  private(set) var isWaiting = false

  /// - Parameters:
  ///   - isPatient: whether to wait for other datacenters.
  ///   - service: nil while it is pending, like `instances`.
  mutating func update(
    for delivery: ProxylessDelivery, isPatient: Bool, service: (String) -> ServiceOutcome?,
    instances: (ProxylessEndpoints) -> EndpointOutcome?
  ) throws(GRPCStatus) {
    let wanted = Set(
      ProxylessDelivery.types.flatMap { type in delivery.names(of: type).map { Self.service(of: $0, type) } })
    guard wanted.count <= Self.servicesMax else {
      throw GRPCStatus(
        .resourceExhausted, "the stream asks for \(wanted.count) services; the limit is \(Self.servicesMax)")
    }
    services = Dictionary(uniqueKeysWithValues: wanted.map { ($0, Self.refusal(ofName: $0) ?? service($0)) })
    isWaiting = !pendingServices.isEmpty

    // A cluster that no route leads to any more stays until the client unsubscribes: calls may be on their way to it.
    let before = clusters
    clusters = [:]
    for name in delivery.names(of: .cluster).union(delivery.names(of: .endpoints)) {
      switch outcome(of: name, .cluster) {
      case .configured(let configuration): clusters[name] = configuration.clusters[name] ?? before[name]
      case .refused, .served: break
      case nil: clusters[name] = before[name]
      }
    }

    endpoints = [:]
    for name in delivery.names(of: .endpoints) {
      guard let cluster = clusters[name] else { continue }
      // A client that has reconnected keeps its instances in the meantime.
      let mayWait = isPatient && !delivery.hasSent(.endpoints, name)
      if let found = instances(cluster.endpoints), !(found.isProvisional && mayWait) {
        endpoints[name] = found.resource
      } else {
        isWaiting = true
      }
    }
  }

  func lookup(_ type: EnvoyResourceType, _ name: String) -> ProxylessDelivery.Lookup {
    switch outcome(of: name, type) {
    case nil: return .pending
    case .served(let listener):
      return type == .listener ? .present(listener) : .absent(GRPCStatus(.notFound, "only a listener has this name"))
    case .refused(let status):
      if type == .listener, let closed = ProxylessServer(listener: name)?.closedListener { return .present(closed) }
      // Clients may ignore that a listener or cluster is deleted (gRFC A88), but not that it has no endpoints.
      return type == .endpoints ? .present(ProxylessEndpoints(cluster: name).resource([])) : .absent(status)
    case .configured(let configuration):
      if type == .listener { return .present(configuration.listener) }
      if type == .routes { return .present(configuration.routes) }
      guard let cluster = clusters[name] else { return .absent(GRPCStatus(.notFound, "no route leads to it")) }
      if type == .cluster { return .present(cluster.resource) }
      return endpoints[name].map { .present($0) } ?? .pending
    }
  }

  var pendingServices: [String] { services.filter { $0.value == nil }.keys.sorted() }

  /// Why the client gets none of its services; nil if it may get any.
  var refusal: GRPCStatus? {
    let refusals = services.sorted { $0.key < $1.key }.map { _, outcome -> GRPCStatus? in
      if case .refused(let status) = outcome { status } else { nil }
    }
    return refusals.contains(nil) ? nil : refusals.first ?? nil
  }

  private func outcome(of name: String, _ type: EnvoyResourceType) -> ServiceOutcome? {
    services[Self.service(of: name, type)] ?? nil
  }

  private static func service(of name: String, _ type: EnvoyResourceType) -> String {
    type == .listener || type == .routes ? name : ProxylessConfiguration.service(ofCluster: name) ?? ""
  }

  /// Rejects invalid names. This includes xDS federation names, which contain slashes.
  private static func refusal(ofName name: String) -> ServiceOutcome? {
    let hasSlash = name.utf8.contains(UInt8(ascii: "/")) && ProxylessServer(listener: name) == nil
    guard name.isEmpty || name == "*" || hasSlash || name.utf8.count > nameBytesMax else { return nil }
    let shown = name.shortened(to: nameBytesMax).goQuoted
    return .refused(
      GRPCStatus(
        .notFound,
        """
        \(shown) cannot name a service; a client uses the target xds:///NAME, and a server uses the template \
        server/NAME/%s
        """)
    )
  }
}
