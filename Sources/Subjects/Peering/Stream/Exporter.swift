import Model
import ProconsulCA
import ProconsulStore

/// Decides what one stream sends next.
///
/// Each resource is evaluated on its own, when its part of the state has changed and the peer can take more. So a change costs
/// the work for one service, and a slow peer gets only the latest version.
struct Exporter {
  enum Resource: Hashable {
    case serviceList, trustBundle, serverAddresses
    case service(ServiceName)
    /// The gateways that lead to a mesh service.
    case proxies(ServiceName)
  }

  /// The outcome of evaluating one resource.
  struct Step {
    var resource: Resource
    /// Nil if the peer has this version, or needs none.
    var response: PeerMessage.Response?
    /// When the resource has to be evaluated again.
    var watch: [WatchPoint]
    /// Resources that are no longer exported.
    var dropped: [Resource] = []
  }

  private let peer: String
  private let datacenter: String
  private var names = ExportedNames()
  /// The names of the services that are exported to the peer, for reports.
  private(set) var labels: [String] = []
  /// Whether some services are withheld, because the peer would mistake them for services of its only namespace.
  private(set) var withholdsNamespaces = false
  var peerAcceptsNamespaces = false
  /// The exported resources, with a hash of what was last sent.
  private var resources: [Resource: Int?] = [:]
  private var queue: ArraySlice<Resource> = []
  private var queued: Set<Resource> = []
  private var nonce: UInt32 = 0

  init(peer: String, datacenter: String) {
    self.peer = peer
    self.datacenter = datacenter
  }

  mutating func subscribe(to type: ResourceType) {
    switch type {
    case .service: add(.serviceList)
    // The list belongs to the subscription of services.
    case .serviceList: break
    case .trustBundle: add(.trustBundle)
    case .serverAddresses: add(.serverAddresses)
    }
  }

  mutating func changed(_ resource: Resource) {
    if resources[resource] != nil, queued.insert(resource).inserted { queue.append(resource) }
  }

  private mutating func add(_ resource: Resource) {
    guard resources[resource] == nil else { return }
    resources[resource] = .some(nil)
    changed(resource)
  }

  /// Evaluates the resource that has waited longest; nil if none waits.
  mutating func next(in state: StateSnapshot) -> Step? {
    while let resource = queue.popFirst() {
      queued.remove(resource)
      guard resources[resource] != nil else { continue }
      // An export that has ended must not be sent once more while the list waits for its turn.
      if resource != .serviceList, queued.contains(.serviceList) {
        changed(resource)
        return evaluateList(in: state)
      }
      return evaluate(resource, in: state)
    }
    return nil
  }

  private mutating func evaluate(_ resource: Resource, in state: StateSnapshot) -> Step {
    switch resource {
    case .serviceList: return evaluateList(in: state)
    case .trustBundle:
      let found = state.roots.map { $0.roots.isEmpty ? nil : TrustBundle($0, exporting: state.scope).protobuf() }
      return step(resource, .trustBundle, found)
    case .serverAddresses:
      let found = state.addressesForPeers(onlyAlive: true).map { $0.isEmpty ? nil : NameList(names: $0).protobuf() }
      return step(resource, .serverAddresses, found)
    case .service(let service):
      let found = state.read(in: service.scope) { $0.exportedInstances(of: service.name) }.map {
        Optional(InstanceList(instances: $0).protobuf())
      }
      return step(resource, .service, found, id: service.name, in: service.scope)
    case .proxies(let service):
      // A service that leaves the mesh is sent once without instances. So is every other one on a new stream, if the peer may
      // have proxies from an earlier one.
      let none: [UInt8]? = state.tables.peering(named: peer)?.peerRoots.isEmpty == false ? [] : nil
      let wasSent = resources[resource] != .some(nil)
      let found = state.read(in: service.scope) {
        $0.exportedProxies(of: service.name, to: peer, datacenter: datacenter)
      }.map { proxies in
        proxies.map { InstanceList(instances: $0).protobuf() } ?? (wasSent ? [] : none)
      }
      return step(resource, .service, found, id: service.name + proxySuffix, in: service.scope)
    }
  }

  private mutating func evaluateList(in state: StateSnapshot) -> Step {
    queued.remove(.serviceList)
    let found = state.exportedNames(to: peer)
    let before = Self.resources(of: names)
    names = found.value
    if !peerAcceptsNamespaces {
      names.services.removeAll { !$0.scope.isDefaultNamespace }
      names.chainsOnly.removeAll { !$0.scope.isDefaultNamespace }
    }
    withholdsNamespaces = names.services.count < found.value.services.count
    let list = NameList(names.services)
    labels = list.labels
    let now = Self.resources(of: names)
    var step = step(
      .serviceList, .serviceList, found.map { _ in list.protobuf() })
    step.dropped = Array(Set(before).subtracting(now))
    for resource in step.dropped { resources[resource] = nil }
    // The peer removes what a list does not name, so these follow every list.
    if step.response != nil {
      for name in names.chainsOnly { resources[.proxies(name)] = nil }
    }
    for resource in now { add(resource) }
    return step
  }

  private static func resources(of names: ExportedNames) -> [Resource] {
    let services = names.services.filter { !$0.name.hasSuffix(proxySuffix) }
    return services.flatMap { [.service($0), .proxies($0)] } + names.chainsOnly.map { .proxies($0) }
  }

  private mutating func step(
    _ resource: Resource, _ type: ResourceType, _ found: QueryResult<[UInt8]?>, id: String = "",
    in scope: Scope = .default
  ) -> Step {
    var step = Step(resource: resource, watch: found.watch)
    guard let bytes = found.value else { return step }
    var hasher = Hasher()
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    let hash = hasher.finalize()
    guard resources.updateValue(hash, forKey: resource) != .some(hash) else { return step }
    nonce &+= 1
    step.response = PeerMessage.Response(
      nonce: String(nonce, radix: 16).leftPadded(to: 8), typeURL: type.url, id: type.onlyID ?? id,
      resource: .init(typeURL: type.url, content: EncodedMessage(bytes: bytes)),
      operation: PeerMessage.Response.upsert, namespace: scope.isDefaultNamespace ? "" : scope.namespace)
    return step
  }
}
