import Model
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulCA
@testable import ProconsulKernel
@testable import ProconsulPeering
@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec
@testable import ProconsulStore

/// A datacenter in memory: what is registered, what config entries say, and what its proxies are told. The trust domain is
/// `td.consul`.
final class TestDatacenter {
  let name: String
  var allowsByDefault = true
  private let store = StateStore()

  init(_ name: String = "dc1") {
    self.name = name
    trust("ROOT")
  }

  /// Replaces the roots; the first is the one that signs.
  func trust(_ roots: String...) {
    var request = CARequest(.setRootsAndConfiguration)
    request.index = state.caRoots.index
    request.roots = roots.map { text in
      var root = CARoot()
      (root.id, root.rootCert, root.active) = (text, text, text == roots.first)
      return Row(root)
    }
    request.config = CAConfiguration()
    request.config?.clusterID = "td"
    #expect(apply(.certificateAuthority(request)) == .bool(true))
  }

  /// Adds a peering whose roots have arrived.
  func peer(with name: String, trustDomain: String) {
    var peering = Peering()
    peering.id = name
    peering.name = name
    var bundle = TrustBundle()
    bundle.peerName = name
    bundle.trustDomain = trustDomain
    bundle.roots = ["ROOT OF \(name)"]
    #expect(apply(Command(PeeringCommand.write(peering, nil))) == .done)
    #expect(apply(Command(PeeringCommand.writeBundle(bundle))) == .done)
  }

  var state: StateSnapshot { store.current }

  @discardableResult
  func apply(_ command: Command) -> CommandResult { store.apply(index: state.appliedIndex + 1, command) }

  /// Writes config entries, as users write them in JSON. Each has to be accepted.
  func write(_ texts: String...) throws {
    for text in texts {
      var request = ConfigEntryRequest(.upsert, try ConfigEntry(body: Dynamic(json: Array(text.utf8))).prepared())
      request.datacenter = name
      #expect(apply(.configEntry(request)) == .bool(true), "\(text)")
    }
  }

  /// Registers an instance of a service on its own node.
  ///
  /// - Parameters:
  ///   - statuses: one for each of its checks.
  ///   - change: modifies the registration.
  func register(
    _ service: String, kind: String = ServiceKind.typical, node: String, port: Int, _ statuses: [CheckStatus] = [],
    _ change: (inout RegisterRequest, inout NodeService) -> Void = { _, _ in }
  ) {
    var request = RegisterRequest()
    (request.datacenter, request.node, request.address) = (name, node, "192.0.2.1")
    var instance = NodeService()
    (instance.kind, instance.id, instance.service, instance.port) = (kind, service, service, port)
    request.checks = statuses.enumerated().map { place, status in
      var check = HealthCheck()
      (check.checkID, check.serviceID, check.status) = ("check-\(place)", service, status.rawValue)
      return check
    }
    change(&request, &instance)
    request.service = instance
    apply(.register(request))
  }

  /// Registers the sidecar of an instance of a service.
  func registerSidecar(
    of service: String, node: String, port: Int = 21000, _ statuses: [CheckStatus] = [],
    _ change: (inout RegisterRequest, inout NodeService) -> Void = { _, _ in }
  ) {
    register("\(service)-sidecar-proxy", kind: ServiceKind.connectProxy, node: node, port: port, statuses) {
      $1.proxy.value.destinationServiceName = service
      change(&$0, &$1)
    }
  }

  /// What the sidecar of a service is told.
  ///
  /// - Parameters:
  ///   - proxy: the `Proxy` of its registration, as JSON.
  ///   - others: the datacenters that can be reached from here.
  func sidecar(of service: String, _ proxy: String = "{}", others: [TestDatacenter] = []) throws -> ProxySnapshot {
    var inputs = StateInputs([self] + others)
    return try ProxySnapshot.make(for: registration(of: service, proxy), from: &inputs).checkedInJSON()
  }

  func registration(of service: String, _ proxy: String = "{}") throws -> ProxyRegistration {
    var config = try ConnectProxyConfig(json: Array(proxy.utf8))
    config.destinationServiceName = service
    if config.localServicePort == 0, config.localServiceSocketPath.isEmpty { config.localServicePort = 8080 }
    var instance = NodeService()
    (instance.kind, instance.id, instance.port) = (ServiceKind.connectProxy, "\(service)-sidecar-proxy", 21000)
    instance.service = instance.id
    instance.proxy = Boxed(config)
    var node = Node()
    (node.node, node.address) = ("own", "192.0.2.100")
    return ProxyRegistration(node: node, service: instance, datacenter: name, allowsByDefault: allowsByDefault)
  }

  /// The instances behind a cluster.
  func endpoints(_ source: EndpointSource?, others: [TestDatacenter] = []) throws -> [ProxyEndpoint]? {
    var inputs = StateInputs([self] + others)
    return try #require(source).endpoints(from: &inputs)
  }
}

/// Query results from in-memory datacenters, the local one first. All others are unreachable.
struct StateInputs: ProxyInputs {
  private let datacenters: [TestDatacenter]

  init(_ datacenters: [TestDatacenter]) { self.datacenters = datacenters }

  func answer<Query: CacheableQuery>(_ query: Query, of scope: Scope, in datacenter: String, isRequired: Bool) -> Query
    .Reply?
  {
    guard let place = datacenters.first(where: { datacenter.isEmpty || $0.name == datacenter }) else { return nil }
    let context = ServerContext(datacenter: place.name, allowsByDefault: place.allowsByDefault)
    return query.with(context).evaluate(place.state.in(scope)).value
  }

  func certificate(of service: ServiceName, hosts: [String]) -> IssuedCertificate? {
    var certificate = IssuedCertificate()
    certificate.certPEM =
      "CERTIFICATE OF \(service.label)" + (hosts.isEmpty ? "" : " FOR \(hosts.joined(separator: ", "))")
    return certificate
  }
}

/// Inputs whose queries are all pending.
struct SilentInputs: ProxyInputs {
  /// The methods that were called, and in brackets those that a proxy does not wait for.
  private(set) var asked: Set<String> = []

  mutating func answer<Query: CacheableQuery>(_ query: Query, of scope: Scope, in datacenter: String, isRequired: Bool)
    -> Query.Reply?
  {
    asked.insert(isRequired ? Query.method : "(\(Query.method))")
    return nil
  }

  mutating func certificate(of service: ServiceName, hosts: [String]) -> IssuedCertificate? {
    asked.insert("certificate of \(service.label)")
    return nil
  }
}

extension ProxySnapshot {
  func cluster(_ name: String) throws -> ProxyCluster {
    try #require(clusters.first { $0.name == name }, "\(clusters.map(\.name))")
  }

  func listener(_ name: String) throws -> ProxyListener {
    try #require(listeners.first { $0.name == name }, "\(listeners.map(\.name))")
  }
}

extension ProxySnapshot {
  /// The built-in proxy gets its snapshot as JSON, which must lose nothing.
  func checkedInJSON() throws -> ProxySnapshot {
    var read = try ProxySnapshot(json: json.utf8)
    // Indexes of config entries are never taken from JSON.
    for (index, provider) in zip(read.tokenProviders.indices, tokenProviders)
    where read.tokenProviders[index].name == provider.name {
      read.tokenProviders[index].common = provider.common
    }
    #expect(read == self)
    return self
  }
}
