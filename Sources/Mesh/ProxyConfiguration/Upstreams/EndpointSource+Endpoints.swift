import Model
import ProconsulKernel
import ProconsulProxySpec
import ProconsulSubjects

extension EndpointSource {
  /// The endpoints from the catalog; nil while the query is pending. An unreachable remote datacenter yields an empty
  /// list, so that no proxy waits for it.
  package func endpoints(from inputs: inout some ProxyInputs) -> [ProxyEndpoint]? {
    if !query.isEmpty { return queried(from: &inputs) }
    let isInLocalDatacenter = datacenter.isEmpty
    let found = service.isEmpty ? nil : instances(from: &inputs)
    if gateways == .none {
      return found?.map { endpoint(of: $0) } ?? (isInLocalDatacenter ? nil : [])
    }
    let isLocal = gateways == .local || isInLocalDatacenter
    let dump = inputs.answer(
      ServiceDump(kind: ServiceKind.meshGateway), in: isLocal ? "" : datacenter, isRequired: isLocal)
    // A healthy gateway is useless if no instance behind it is healthy.
    let isDown = found.map {
      !$0.contains { ProxyEndpoint($0, onlyPassing: onlyPassing, isInLocalDatacenter: true).isHealthy }
    }
    let endpoints = dump?.instances.map { gateway in
      var endpoint = ProxyEndpoint(gateway, onlyPassing: false, isInLocalDatacenter: isLocal)
      if isDown == true { endpoint.isHealthy = false }
      return endpoint
    }
    return endpoints ?? (isLocal ? nil : [])
  }

  private func endpoint(of instance: ServiceInstance) -> ProxyEndpoint {
    var endpoint = ProxyEndpoint(
      instance, onlyPassing: onlyPassing, isInLocalDatacenter: datacenter.isEmpty && peer.isEmpty)
    // A sidecar serves all named ports at its one listener, whereas a native service listens on each.
    if !portName.isEmpty, let named = instance.service.value.ports.named(portName), !named.isDefault {
      endpoint.port = named.port
    }
    return endpoint
  }

  private func instances(from inputs: inout some ProxyInputs) -> [ServiceInstance]? {
    var health = HealthServiceNodes(service: service, connect: !isOutsideMesh)
    health.peer = peer
    var found = inputs.answer(health, in: datacenter, isRequired: datacenter.isEmpty)
    // The sidecar of any other instance would pass the connection to the default port.
    if !portName.isEmpty { found?.removeAll { $0.service.value.meshPorts.named(portName) == nil } }
    if filter.isEmpty { return found }
    let subset = try? Filter<CheckServiceNode>(filter)
    return found.map { all in (try? subset?.select(from: all) { CheckServiceNode($0) }) ?? [] }
  }

  /// The result of the prepared query.
  func execute(from inputs: inout some ProxyInputs) -> PreparedQueryExecute.Reply? {
    var execution = PreparedQueryExecute(query, agent: QuerySource(), source: QuerySource(), datacenter: "")
    execution.connect = true
    return inputs.answer(execution, in: datacenter, isRequired: datacenter.isEmpty)
  }

  /// Sorted, because a prepared query shuffles its results.
  private func queried(from inputs: inout some ProxyInputs) -> [ProxyEndpoint]? {
    guard let answer = execute(from: &inputs) else { return datacenter.isEmpty ? nil : [] }
    guard case .success(let found) = answer else { return [] }
    // The query may have failed over to another datacenter.
    let isInLocalDatacenter = datacenter.isEmpty && found.failovers == 0
    return found.instances.map { ProxyEndpoint($0, onlyPassing: false, isInLocalDatacenter: isInLocalDatacenter) }
      .sorted { ($0.address, $0.port) < ($1.address, $1.port) }
  }
}

extension ProxyEndpoint {
  /// - Parameters:
  ///   - onlyPassing: whether a warning counts as unhealthy.
  ///   - isInLocalDatacenter: whether the instance is in the caller's datacenter.
  init(_ instance: ServiceInstance, onlyPassing: Bool, isInLocalDatacenter: Bool) {
    let address = isInLocalDatacenter ? instance.address : instance.wanAddress
    let status = CheckStatus.aggregate(instance.checks.map(\.value))
    let weight = instance.service.value.weight(for: status)
    // Proxies do not accept a weight of 0, so such an instance is marked unhealthy instead.
    let isHealthy = weight > 0 && (status == .passing || !onlyPassing)
    self.init(address.address, address.port, isHealthy: isHealthy, weight: max(weight, 1))
    locality = instance.service.value.locality ?? instance.node.value.locality
  }
}

extension ServiceInstance {
  /// The address within its own datacenter.
  var address: ServiceAddress {
    let own = service.value.address
    return ServiceAddress(address: own.isEmpty ? node.value.address : own, port: service.value.defaultPort)
  }

  /// The address for other datacenters.
  var wanAddress: ServiceAddress {
    if let given = service.value.taggedAddresses["wan"], !given.address.isEmpty {
      return ServiceAddress(address: given.address, port: given.port == 0 ? service.value.defaultPort : given.port)
    }
    var address = address
    if service.value.address.isEmpty, let given = node.value.taggedAddresses["wan"], !given.isEmpty {
      address.address = given
    }
    return address
  }
}
