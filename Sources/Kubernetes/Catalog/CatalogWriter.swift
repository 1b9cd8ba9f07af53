import ConsulClient
import Logging
import Model

/// Applies `CatalogPlan`s. It remembers what it has written, and rereads the catalog periodically, which also finds
/// writes whose responses were lost.
struct CatalogWriter {
  private static let rereadInterval = Duration.seconds(30)
  private static let concurrency = 16

  private let client: ConsulClient
  private let cluster: String
  private let placement: Placement
  /// Whether the installation runs the servers. Only such a cluster sets a service's one list of virtual IPs, and knows
  /// that the servers accept named ports.
  private let hasOwnServers: Bool
  private let logger: Logger
  private var present: CatalogPlan.Instances = [:]
  private var readAt: ContinuousClock.Instant?
  private var virtualIPs = VirtualIPLedger()
  private var knownVirtual: Set<VirtualService> = []

  init(client: ConsulClient, cluster: String, placement: Placement, hasOwnServers: Bool, logger: Logger) {
    self.hasOwnServers = hasOwnServers
    self.placement = placement
    self.client = client
    self.cluster = cluster
    self.logger = logger
  }

  /// - Parameter backends: nil while the routes of Gateways are not known.
  mutating func reconcile(
    pods: [MeshPod], services: [KubernetesService], gateways: [GatewayDefinition], backends: [String: PlainBackend]?,
    virtual: Set<VirtualService>, sync: ServiceSync?, _ round: Round
  ) async throws {
    let isFresh = readAt.map { $0.duration(to: .now) < Self.rereadInterval } ?? false
    let emptyNodes = isFresh ? [] : try await read()
    var wanted = CatalogPlan(
      pods: pods, services: services, gateways: gateways, sync: sync, present: present, cluster: cluster,
      allowsNamedPorts: hasOwnServers)
    wanted.add(backends, placement, cluster: cluster)
    wanted.add(virtual, services: services, pods: pods)
    // An earlier leader may have assigned them the address of a Service that is gone.
    for service in virtual.subtracting(knownVirtual) { virtualIPs.doubt(service.name) }
    knownVirtual = virtual
    for (owner, problem) in wanted.problems {
      let object = ObjectReference(description: owner)
      round.report("update the catalog" + (object == nil ? " for \(owner)" : ""), for: object, problem)
    }
    let batches = wanted.registrations
    for scope in Set(batches.joined().filter { present[$0.key] == nil }.map(\.service.scope)) {
      try await round.attempt("create the namespace \(scope.namespace)", for: nil) {
        try await placement.create(scope, client)
      }
    }
    for batch in batches {
      try await apply("register", batch, round) {
        [client, placement, cluster, addresses = wanted.nodeAddresses] instance in
        let body = instance.registration(nodeAddress: addresses[instance.node] ?? "", cluster: cluster).json
        let request = APIRequest("PUT", "/v1/catalog/register", body: Array(body.utf8))
        try await placement.client(client, in: instance.service.scope).perform(request)
        return instance
      }
    }
    // Before the removals: a service's instances are the only record that it may have virtual IPs.
    if hasOwnServers { try await assign(wanted.virtualIPs, round) }
    // A ready pod keeps its old instances until their replacements are registered.
    let waiting = Set(
      batches.joined().filter { $0.isReady && present[$0.key] == nil }.compactMap { $0.service.meta[.podUID] })
    let removals = wanted.removals.filter { !waiting.contains($0.service.meta[.podUID] ?? "") }
    try await apply("deregister", removals, round) { [client, placement] instance in
      let client = placement.client(client, in: instance.service.scope)
      try await client.catalog.deregister(service: instance.service.id, onNode: instance.node)
      return nil
    }
    let used = Set(present.values.map(\.node))
    for node in emptyNodes where !used.contains(node) {
      try await round.attempt("deregister the node \(node)", for: nil) {
        try await client.catalog.deregister(node: node)
      }
    }
  }

  /// - Returns: the nodes of this cluster that have no instances.
  private mutating func read() async throws -> [String] {
    var options = QueryOptions()
    options.requireConsistent = true
    options.filter = "Meta[\"\(MetaKey.syntheticNode.rawValue)\"] == \"true\""
    let everywhere = placement.client(client, in: placement.home.allNamespaces)
    let nodes = try await everywhere.perform(APIRequest("GET", "/v1/internal/ui/nodes", options)).json().array ?? []
    let local = nodes.filter { $0.text("PeerName").isEmpty }
    let instances = try local.flatMap { try CatalogInstance.all(on: $0, cluster: cluster) }
    let found = Dictionary(instances.map { ($0.key, $0) }) { first, _ in first }
    // Somebody else has written, or a snapshot was restored.
    if found != present { virtualIPs.doubtAll(including: instances.filter(\.isProxy).map(\.meshName)) }
    present = found
    readAt = .now
    let own = local.filter { node in
      let meta = node.texts("Meta")
      guard meta[MetaKey.externalSource.rawValue] == "kubernetes" else { return false }
      return meta[MetaKey.cluster.rawValue].map { $0 == cluster } ?? placement.isUsual
    }
    return own.filter { $0.items("Services").isEmpty }.map { $0.text("Node") }
  }

  /// - Parameter change: returns what the catalog has afterwards.
  private mutating func apply(
    _ verb: String, _ instances: [CatalogInstance], _ round: Round,
    _ change: @escaping @Sendable (CatalogInstance) async throws -> CatalogInstance?
  ) async throws {
    for start in stride(from: 0, to: instances.count, by: Self.concurrency) {
      var outcomes: [(CatalogInstance, Result<CatalogInstance?, any Error>)] = []
      await withTaskGroup(of: (CatalogInstance, Result<CatalogInstance?, any Error>).self) { tasks in
        for instance in instances[start...].prefix(Self.concurrency) {
          tasks.addTask { (instance, await Result(awaiting: { try await change(instance) })) }
        }
        for await outcome in tasks { outcomes.append(outcome) }
      }
      // Record all successes before an outage can end the round.
      for case (let instance, .success(let stored)) in outcomes { record(stored, for: instance) }
      for (instance, outcome) in outcomes {
        try await round.attempt("\(verb) the instance \(instance.service.id)", for: instance.origin) {
          try outcome.get()
        }
      }
    }
  }

  private mutating func record(_ stored: CatalogInstance?, for instance: CatalogInstance) {
    present[instance.key] = stored
    if instance.isProxy { return }
    var metadata: Logger.Metadata = ["id": "\(instance.service.id)", "node": "\(instance.node)"]
    metadata["state"] = stored?.readiness.map { "\($0.reason)" }
    logger.info(stored == nil ? "deregistered an instance" : "registered an instance", metadata: metadata)
  }

  private mutating func assign(_ wanted: [ServiceName: [String]], _ round: Round) async throws {
    for (name, addresses) in virtualIPs.changes(toReach: wanted) {
      let body: Dynamic = ["Service": .string(name.name), "ManualVIPs": Dynamic(texts: addresses)]
      let request = APIRequest("PUT", "/v1/internal/service-virtual-ip", body: Array(body.json.utf8))
      // The response may be lost, so the addresses are in doubt until it arrives.
      virtualIPs.doubt(name)
      try await round.attempt("assign the cluster IPs of \(name.label)", for: nil) {
        let isInMesh = try await placement.client(client, in: name.scope).perform(request).json()["Found"] == true
        if isInMesh || addresses.isEmpty { virtualIPs.confirm(addresses, of: name) }
      }
    }
  }
}

extension CatalogInstance {
  /// The pod or Service that the instance stands for.
  fileprivate var origin: ObjectReference? {
    let meta = service.meta
    guard let namespace = meta[.namespace] else { return nil }
    if let pod = meta[.podName] { return ObjectReference(.pod, pod, in: namespace, uid: meta[.podUID] ?? "") }
    return meta[.serviceName].map { ObjectReference(.service, $0, in: namespace) }
  }
}
