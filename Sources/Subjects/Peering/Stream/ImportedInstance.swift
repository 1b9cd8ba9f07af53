import Model
import ProconsulBaseSubjects
import ProconsulStore

/// An instance that a peer has sent, reduced to the fields that a peer may set.
struct ImportedInstance: Equatable {
  var node: Node
  var service: NodeService
  var checks: [HealthCheck]

  /// Identifies the instance in the catalog.
  var key: Key { .of(node.peerName, node.node, service.id) }

  /// Decodes and validates the instances of a service one by one, so that an invalid resource never takes much memory.
  static func decode(_ bytes: [UInt8], service name: String, peer: String) throws(ResourceRefusal) -> [Self] {
    let result = bytes.withUnsafeBytes { bytes in
      Result {
        var reader = ProtobufReader(bytes)
        var instances: [Self] = []
        while try reader.next() {
          guard reader.number == 1 else {
            try reader.skip()
            continue
          }
          let encoded = try reader.slice()
          guard encoded.count <= PeeringLimits.instanceBytes else {
            throw ResourceRefusal.unusable("an instance is larger than \(PeeringLimits.instanceBytes) bytes")
          }
          instances.append(try Self(CheckServiceNode(protobuf: encoded), service: name, peer: peer))
        }
        return instances
      }
    }
    let instances = try result.mapError { $0 as? ResourceRefusal ?? .unusable("it does not decode: \($0)") }.get()
    guard Set(instances.map(\.key)).count == instances.count else { throw .unusable("an instance is listed twice") }
    return instances
  }

  private init(_ sent: CheckServiceNode, service name: String, peer: String) throws(ResourceRefusal) {
    guard let node = sent.node?.value, node.node.isImportableName else {
      throw .unusable("an instance has no node name, or one that is too long")
    }
    guard let service = sent.service?.value, service.id.isImportableName else {
      throw .unusable("an instance has no service ID, or one that is too long")
    }
    guard service.service.isSameName(as: name) else { throw .unusable("an instance belongs to another service") }
    let isProxy = service.kind == ServiceKind.connectProxy
    let isOwnProxy = (service.proxy.value.destinationServiceName + proxySuffix).isSameName(as: name)
    guard isProxy ? isOwnProxy : service.kind == ServiceKind.typical else {
      throw .unusable("an instance is neither a typical one nor the proxy of its service")
    }
    guard (0...65535).contains(service.port) else { throw .unusable("an instance has an invalid port") }
    guard sent.checks.allSatisfy({ $0.value.checkID.isImportableName && $0.value.serviceID == service.id }) else {
      throw .unusable("a check has no ID, or does not belong to its instance")
    }
    self.init(node: node, service: service, checks: sent.checks.map(\.value), peer: peer)
    if let problem = PartLimits.problem(registration) { throw .unusable(problem) }
  }

  /// Stored instances pass through here too, so that both compare equal if the peer has changed nothing.
  init(node: Node, service: NodeService, checks: [HealthCheck], peer: String) {
    self.node = node
    self.node.peerName = peer
    self.node.partition = ""
    self.node.createIndex = 0
    self.node.modifyIndex = 0
    self.service = Self.reduced(service, peer: peer)
    self.checks = checks.sorted { bytewiseLess($0.checkID, $1.checkID) }.map { sent in
      var check = HealthCheck()
      check.node = node.node
      check.checkID = sent.checkID
      check.name = sent.name
      check.status = sent.health.rawValue
      if sent.isMaintenanceAtPeer { check.output = HealthCheck.maintenanceAtPeer }
      check.serviceID = service.id
      check.serviceName = service.service
      check.peerName = peer
      return check
    }
  }

  /// Without what would configure local proxies.
  private static func reduced(_ sent: NodeService, peer: String) -> NodeService {
    var service = sent
    service.peerName = peer
    service.scope = .default
    service.createIndex = 0
    service.modifyIndex = 0
    service.locallyRegisteredAsSidecar = false
    service.weights = sent.weights?.orDefault ?? Weights()
    service.taggedAddresses[virtualTag] = nil
    var proxy = ConnectProxyConfig()
    var connect = ServiceConnect()
    if sent.kind == ServiceKind.connectProxy {
      proxy.destinationServiceName = sent.proxy.value.destinationServiceName
      proxy.destinationServiceID = sent.proxy.value.destinationServiceID
      connect.peerMeta = sent.connect.value.peerMeta
    }
    service.proxy = Boxed(proxy)
    service.connect = Boxed(connect)
    return service
  }

  /// One command for the node, the instance and its checks, so that no reader sees the instance without its health.
  var registration: RegisterRequest {
    var request = RegisterRequest()
    request.datacenter = node.datacenter
    request.id = node.id
    request.node = node.node
    request.address = node.address
    request.taggedAddresses = node.taggedAddresses
    request.nodeMeta = node.meta
    request.locality = node.locality
    request.peerName = node.peerName
    request.service = service
    request.checks = checks
    return request
  }
}

extension String {
  var isImportableName: Bool { !isEmpty && utf8.count <= PeeringLimits.nameBytes }
}
