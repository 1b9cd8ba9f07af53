import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulKernel
import ProconsulStore

/// Turns what a peer sends into log commands, and keeps the peer within `PeeringLimits`.
struct Importer {
  /// Commands for resources that were planned against the same state. It has each service at most once.
  struct Batch {
    fileprivate var registrations: [Command] = []
    fileprivate var removals: [(request: DeregisterRequest, scope: Scope)] = []
    fileprivate var others: [PeeringCommand] = []
    /// The instances that remain. One of them may have moved here from another service, which then must not remove it.
    fileprivate var kept: [Scope: Set<Key>] = [:]
    fileprivate var writtenNodes: Set<Key> = []
    fileprivate var services: Set<String> = []
    /// Whether it holds a resource other than a service, which nothing may follow.
    fileprivate var isClosed = false
    /// The nodes that may be without services afterwards.
    fileprivate(set) var vacatedNodes: Set<String> = []

    var count: Int { registrations.count + removals.count + others.count }

    var commands: [Command] {
      let removals = removals.filter { request, scope in
        request.serviceID.isEmpty
          || kept[scope]?.contains(.of(request.peerName, request.node, request.serviceID)) != true
      }
      return others.map { Command($0) } + removals.map { Command($0.request).in($0.scope) } + registrations
    }

    /// Whether the resource can be planned before this batch is applied.
    func admits(_ response: PeerMessage.Response) -> Bool {
      if isClosed { return false }
      return response.typeURL == ResourceType.service.url ? !services.contains(response.id.folded) : services.isEmpty
    }
  }

  private struct Usage {
    var instances = 0
    var bytes = 0
  }

  private let peeringID: String
  private let peer: String
  private let subscriptions: [ResourceType]
  /// The last list of services.
  private(set) var listed: [String] = []
  /// By the folded names of the services that have instances.
  private var usage: [ServiceName: Usage] = [:]
  /// The number of imported services in each namespace.
  private var serviceCounts: [Scope: Int] = [:]
  private let acceptsNamespaces: Bool
  private var total = Usage()
  private var hasSeenList = false

  init(_ peering: Peering, in state: StateSnapshot, acceptsNamespaces: Bool) {
    self.acceptsNamespaces = acceptsNamespaces
    peeringID = peering.id
    peer = peering.name
    subscriptions = Self.subscriptions(of: peering)
    for stored in state.tables.scopes.flatMap({ state.in($0).serviceDump(peer: peering.name).value }) {
      let name = ServiceName(stored.service.value.service.folded, in: stored.service.value.scope)
      if usage[name] == nil { serviceCounts[name.scope, default: 0] += 1 }
      let bytes = InstanceList(instances: [CheckServiceNode(stored)]).protobuf().count
      usage[name, default: Usage()].instances += 1
      usage[name, default: Usage()].bytes += bytes
      total.instances += 1
      total.bytes += bytes
    }
  }

  /// Whether some namespace has lost everything that was imported into it. Call this only while no batch is being
  /// committed.
  func hasLostNamespace(in state: StateSnapshot) -> Bool {
    serviceCounts.keys.contains {
      !$0.isDefaultNamespace && state.tables.in($0).services.rows.identity(prefix: .of(peer, closed: true)) == nil
    }
  }

  static func subscriptions(of peering: Peering) -> [ResourceType] {
    ResourceType.allCases.filter { peering.isDialer || $0 != .serverAddresses }
  }

  /// Adds the commands for a resource to a batch that admits it. A refused resource adds none.
  mutating func plan(
    _ response: PeerMessage.Response, in state: StateSnapshot, into batch: inout Batch
  ) throws(ResourceRefusal) {
    guard let type = ResourceType(url: response.typeURL), subscriptions.contains(type) else {
      throw .invalid("this cluster has not subscribed to that type of resource")
    }
    if response.nonce.isEmpty { throw .invalid("the response has no nonce") }
    guard response.operation == PeerMessage.Response.upsert else { throw .invalid("the operation is not an upsert") }
    guard let resource = response.resource else { throw .invalid("the response has no resource") }
    guard resource.typeURL == type.url else { throw .unusable("the resource is not of the announced type") }
    let bytes = resource.content.bytes
    switch type {
    case .service:
      let scope = state.scope.with(namespace: response.namespace)
      guard scope.nameProblem == nil, acceptsNamespaces || scope.isDefaultNamespace else {
        throw .unusable("that namespace cannot exist in this cluster")
      }
      return try plan(service: response.id, bytes, in: state.in(scope), into: &batch)
    case .serviceList: try plan(list: Self.decode(NameList.self, bytes), in: state, into: &batch)
    case .trustBundle: batch.others += try commands(for: Self.decode(TrustBundle.self, bytes), in: state)
    case .serverAddresses: batch.others += try commands(addresses: Self.decode(NameList.self, bytes).names, in: state)
    }
    batch.isClosed = true
  }

  private static func decode<Message: ProtobufMessage>(
    _ type: Message.Type, _ bytes: [UInt8]
  ) throws(ResourceRefusal) -> Message {
    do throws(ProtobufError) {
      return try Message(protobuf: bytes)
    } catch {
      throw .unusable("it does not decode: \(error)")
    }
  }

  /// The commands that remove those of these nodes that have no services left.
  func removals(ofVacated nodes: Set<String>, in state: StateSnapshot) -> [Command] {
    nodes.sorted(by: bytewiseLess).filter { node in
      let key = NodeKey(node, peer: peer)
      return state.tables.nodes[key.bytes] != nil && state.tables.services.rows.identity(prefix: key.prefix) == nil
        && state.tables.scopes(on: key).count == 1
    }.map { Command(DeregisterRequest(importedNode: $0, peer: peer)) }
  }

  // MARK: Services

  private mutating func plan(
    service name: String, _ bytes: [UInt8], in state: StateSnapshot, into batch: inout Batch
  ) throws(ResourceRefusal) {
    guard name.isImportableName else { throw .unusable("the service has no name, or one that is too long") }
    let instances = try ImportedInstance.decode(bytes, service: name, peer: peer)
    try account(Usage(instances: instances.count, bytes: bytes.count), for: ServiceName(name, in: state.scope))
    batch.services.insert(name.folded)
    for instance in instances {
      batch.kept[state.scope, default: []].insert(instance.key)
      var registration = instance.registration
      if !state.scope.isDefaultNamespace { registration.service?.scope = state.scope }
      let nodeKey = instance.node.key
      guard let node = state.tables.nodes[nodeKey.bytes]?.node.value, let entry = state.tables.services[instance.key]
      else {
        batch.registrations.append(Command(registration).in(state.scope))
        batch.writtenNodes.insert(nodeKey.bytes)
        continue
      }
      let stored = ImportedInstance(
        node: node, service: entry.service.value, checks: entry.checks.map(\.value), peer: peer)
      let writesNode = stored.node != instance.node && batch.writtenNodes.insert(nodeKey.bytes).inserted
      guard writesNode || stored.service != instance.service || stored.checks != instance.checks else { continue }
      if stored.checks == instance.checks, stored.service.service == instance.service.service {
        registration.checks = []
      }
      batch.registrations.append(Command(registration).in(state.scope))
      let checkIDs = Set(instance.checks.map(\.checkID))
      for check in stored.checks where !checkIDs.contains(check.checkID) {
        var removal = DeregisterRequest(importedNode: node.node, peer: peer)
        removal.checkID = check.checkID
        batch.removals.append((removal, state.scope))
      }
    }
    removeInstances(of: name, except: Set(instances.map(\.key)), in: state, into: &batch)
  }

  private func removeInstances(of name: String, except kept: Set<Key>, in state: StateSnapshot, into batch: inout Batch)
  {
    for entry in state.instances(of: ServiceKey(name, peer: peer), Schemas.ServiceIndex.name)
    where !kept.contains(.of(peer, entry.nodeName, entry.service.value.id)) {
      var removal = DeregisterRequest(importedNode: entry.nodeName, peer: peer)
      removal.serviceID = entry.service.value.id
      batch.removals.append((removal, state.scope))
      batch.vacatedNodes.insert(entry.nodeName)
    }
  }

  /// - Throws: if the service would grow beyond a limit. It can always shrink.
  private mutating func account(_ new: Usage, for name: ServiceName) throws(ResourceRefusal) {
    let old = usage[name.folded] ?? Usage()
    let sum = Usage(
      instances: total.instances - old.instances + new.instances, bytes: total.bytes - old.bytes + new.bytes)
    // Each service may come with its proxies.
    if old.instances == 0, new.instances > 0, usage.count >= 2 * PeeringLimits.services {
      throw .unusable("a peer may export at most \(PeeringLimits.services) services")
    }
    if new.instances > old.instances, sum.instances > PeeringLimits.instances {
      throw .unusable("a peer may export at most \(PeeringLimits.instances) instances")
    }
    if new.bytes > old.bytes, sum.bytes > PeeringLimits.bytes {
      throw .unusable("a peer may export at most \(PeeringLimits.bytes) bytes")
    }
    let count = serviceCounts[name.scope, default: 0] + new.instances.signum() - old.instances.signum()
    if count > 0, serviceCounts[name.scope] == nil, serviceCounts.count >= PeeringLimits.namespaces {
      throw .unusable("a peer may export from at most \(PeeringLimits.namespaces) namespaces")
    }
    serviceCounts[name.scope] = count == 0 ? nil : count
    usage[name.folded] = new.instances == 0 ? nil : new
    total = sum
  }

  private mutating func plan(list: NameList, in state: StateSnapshot, into batch: inout Batch)
    throws(ResourceRefusal)
  {
    let names = list.services(in: state.scope)
    guard names.count <= PeeringLimits.services else {
      throw .unusable("a peer may export at most \(PeeringLimits.services) services")
    }
    guard names.allSatisfy(\.name.isImportableName) else { throw .unusable("a name is empty or too long") }
    listed = list.labels
    let kept = Set(names.flatMap { [$0.folded, ServiceName($0.name.folded + proxySuffix, in: $0.scope)] })
    for name in usage.keys.filter({ !kept.contains($0) }).sorted(by: { $0.precedes($1) }) {
      try account(Usage(), for: name)
      removeInstances(of: name.name, except: [], in: state.in(name.scope), into: &batch)
    }
    // An earlier leader may have stopped between removing a node's last instance and the node.
    if !hasSeenList { batch.vacatedNodes.formUnion(state.nodes(peer: peer).value.map(\.value.node)) }
    hasSeenList = true
  }

  // MARK: Roots and addresses

  private func commands(for sent: TrustBundle, in state: StateSnapshot) throws(ResourceRefusal) -> [PeeringCommand] {
    guard sent.trustDomain.isHostName else { throw .unusable("the trust domain is not a host name") }
    if sent.roots.isEmpty { throw .unusable("there are no roots") }
    if let problem = TrustBundle.problem(roots: sent.roots) { throw .unusable(problem) }
    guard sent.exportedPartition.isEmpty || sent.exportedPartition.isHostName else {
      throw .unusable("the name of the partition is invalid")
    }
    let stored = state.tables.trustBundles[.of(peer)]?.value
    try checkOwner(of: sent, since: stored?.trustDomain == sent.trustDomain ? stored?.createIndex : nil, in: state)
    var bundle = TrustBundle()
    bundle.trustDomain = sent.trustDomain
    bundle.peerName = peer
    bundle.roots = sent.roots
    bundle.exportedPartition = sent.exportedPartition
    bundle.createIndex = stored?.createIndex ?? 0
    bundle.modifyIndex = stored?.modifyIndex ?? 0
    let isKnown = bundle == stored && state.tables.peering(id: peeringID)?.peerRoots == bundle.roots
    if isKnown { return [] }
    // A new record, so that the peer has no seniority in its new trust domain.
    let moves = stored != nil && stored?.trustDomain != bundle.trustDomain
    return (moves ? [.deleteBundle(peer: peer)] : []) + [.writeBundle(bundle)]
  }

  /// Proxies trust roots per trust domain. A peer that added a root to that of this cluster, or of a peer that was there
  /// first, could issue certificates for its services.
  private func checkOwner(of sent: TrustBundle, since index: UInt64?, in state: StateSnapshot) throws(ResourceRefusal) {
    let earlier = state.tables.trustBundles.rows.values.map(\.value).filter {
      $0.peerName != peer && $0.createIndex < index ?? .max
    }
    for owner in [TrustBundle(state.roots.value)] + earlier
    where owner.trustDomain.isSameName(as: sent.trustDomain) && !Set(sent.roots).isSubset(of: owner.roots) {
      throw .unusable("the trust domain \(sent.trustDomain) is already known here, with other roots")
    }
  }

  private func commands(addresses: [String], in state: StateSnapshot) throws(ResourceRefusal) -> [PeeringCommand] {
    if addresses.isEmpty { throw .unusable("there are no addresses") }
    if let problem = Peering.problem(addresses: addresses) { throw .unusable(problem) }
    guard var peering = state.tables.peering(id: peeringID), Set(peering.peerServerAddresses) != Set(addresses) else {
      return []
    }
    peering.peerServerAddresses = addresses
    return [.write(peering, nil)]
  }
}

extension DeregisterRequest {
  init(importedNode node: String, peer: String) {
    self.init()
    self.node = node
    peerName = peer
  }
}
