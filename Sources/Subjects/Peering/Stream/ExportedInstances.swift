import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulMeshRules
import ProconsulStore

/// What a peer learns of a service (wire/peering.md, "What is exported").
extension StateSnapshot {
  /// The typical instances of a service.
  func exportedInstances(of name: String) -> QueryResult<[CheckServiceNode]> {
    healthServiceNodes(name).map { instances in
      instances.filter { $0.service.value.kind == ServiceKind.typical }.map { instance in
        var service = instance.service.value
        service.proxy = Boxed()
        service.connect = Boxed()
        return instance.exported(as: service)
      }
    }
  }

  /// The mesh gateways, presented as the sidecars of a mesh service; nil if the service is not in the mesh.
  func exportedProxies(of name: String, to peer: String, datacenter: String) -> QueryResult<[CheckServiceNode]?> {
    var result = QueryResult<[CheckServiceNode]?>(index: 0, value: nil, watch: [])
    guard let chain = result.follow(exportedChain(of: name, datacenter: datacenter)) else { return result }
    var connect = ServiceConnect()
    connect.peerMeta = Boxed(peerMeta(of: chain, for: peer, datacenter: datacenter))
    result.value = result.follow(read(in: scope.defaultNamespace) { $0.meshGateways() }).enumerated().map {
      number, gateway in
      let source = gateway.service.value
      var proxy = ConnectProxyConfig()
      proxy.destinationServiceName = name
      proxy.destinationServiceID = "\(name)-instance-\(number)"
      var service = NodeService()
      service.kind = ServiceKind.connectProxy
      service.service = name + proxySuffix
      service.id = "\(service.service)-instance-\(number)"
      service.address = source.address
      service.port = source.port
      service.taggedAddresses = source.taggedAddresses
      service.socketPath = source.socketPath
      service.weights = source.weights
      service.proxy = Boxed(proxy)
      service.connect = Boxed(connect)
      return gateway.exported(as: service)
    }
    return result
  }

  /// The SNI by which the gateways recognize the service, and the identities that its callers may meet.
  private func peerMeta(of chain: CompiledDiscoveryChain, for peer: String, datacenter: String) -> PeeringServiceMeta {
    let trustDomain = roots.value.trustDomain
    let names = MeshNames(trustDomain: trustDomain)
    let service = chain.service
    var meta = PeeringServiceMeta()
    meta.protocol = chain.protocol
    meta.sni = [names.serverName(exported: service, to: peer)]
    meta.spiffeID = [
      names.identity(service, datacenter: datacenter).uri,
      SPIFFEIdentity(trustDomain: trustDomain, .meshGateway(datacenter: datacenter), partition: scope.partition).uri,
    ]
    // Gateways pass TCP through, so callers meet the chain's targets themselves.
    guard !ServiceProtocol.hasRequests(chain.protocol) else { return meta }
    for (_, target) in chain.targets.sorted(by: { bytewiseLess($0.key, $1.key) })
    where target.peer.isEmpty && target.partition == chain.partition {
      let identity = names.identity(target.serviceName, datacenter: target.datacenter).uri
      if !meta.spiffeID.contains(identity) { meta.spiffeID.append(identity) }
    }
    return meta
  }
}

extension ServiceInstance {
  /// The instance without indexes and virtual IP, and with one check that has the worst status of all and no output.
  fileprivate func exported(as service: NodeService) -> CheckServiceNode {
    var service = service
    service.taggedAddresses[virtualTag] = nil
    service.createIndex = 0
    service.modifyIndex = 0
    var node = node.value
    node.partition = ""
    node.createIndex = 0
    node.modifyIndex = 0
    var exported = CheckServiceNode()
    exported.node = Row(node)
    exported.service = Row(service)
    if checks.isEmpty { return exported }
    var check = HealthCheck()
    check.node = node.node
    check.name = "overall-check"
    check.checkID = "\(service.id):\(check.name)"
    check.status = CheckStatus.aggregate(checks.map(\.value)).rawValue
    check.serviceID = service.id
    check.serviceName = service.service
    exported.checks = [Row(check)]
    return exported
  }
}
