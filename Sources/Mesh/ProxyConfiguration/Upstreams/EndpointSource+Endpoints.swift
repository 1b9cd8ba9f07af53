import Model
import ProconsulKernel
import ProconsulProxySpec
import ProconsulSubjects

extension EndpointSource {
  /// The instances as the catalog has them; nil while it has not answered. Another datacenter that is out of reach has none, so
  /// that no proxy waits for it.
  package func endpoints(from inputs: inout some ProxyInputs) -> [ProxyEndpoint]? {
    if !query.isEmpty { return queried(from: &inputs) }
    let isNear = datacenter.isEmpty
    let found = service.isEmpty ? nil : instances(from: &inputs)
    if gateways == .none {
      return found?.map { ProxyEndpoint($0, onlyPassing: onlyPassing, isNear: isNear) } ?? (isNear ? nil : [])
    }
    let isLocal = gateways == .local || isNear
    let way = inputs.answer(
      ServiceDump(kind: ServiceKind.meshGateway), in: isLocal ? "" : datacenter, isRequired: isLocal)
    // A gateway that works is of no use where nobody behind it does.
    let isInVain = found.map { !$0.contains { ProxyEndpoint($0, onlyPassing: onlyPassing, isNear: true).isHealthy } }
    let endpoints = way?.instances.map { gateway in
      var endpoint = ProxyEndpoint(gateway, onlyPassing: false, isNear: isLocal)
      if isInVain == true { endpoint.isHealthy = false }
      return endpoint
    }
    return endpoints ?? (isLocal ? nil : [])
  }

  private func instances(from inputs: inout some ProxyInputs) -> [ServiceInstance]? {
    var health = HealthServiceNodes(service: service, connect: !isOutsideMesh)
    health.peer = peer
    let found = inputs.answer(health, in: datacenter, isRequired: datacenter.isEmpty)
    if filter.isEmpty { return found }
    let subset = try? Filter<CheckServiceNode>(filter)
    return found.map { all in (try? subset?.select(from: all) { CheckServiceNode($0) }) ?? [] }
  }

  /// What the prepared query finds.
  func execute(from inputs: inout some ProxyInputs) -> PreparedQueryExecute.Reply? {
    var execution = PreparedQueryExecute(query, agent: QuerySource(), source: QuerySource(), datacenter: "")
    execution.connect = true
    return inputs.answer(execution, in: datacenter, isRequired: datacenter.isEmpty)
  }

  /// The instances come in another order each time.
  private func queried(from inputs: inout some ProxyInputs) -> [ProxyEndpoint]? {
    guard let answer = execute(from: &inputs) else { return datacenter.isEmpty ? nil : [] }
    guard case .success(let found) = answer else { return [] }
    // It may have gone on to another datacenter.
    let isNear = datacenter.isEmpty && found.failovers == 0
    return found.instances.map { ProxyEndpoint($0, onlyPassing: false, isNear: isNear) }
      .sorted { ($0.address, $0.port) < ($1.address, $1.port) }
  }
}

extension ProxyEndpoint {
  /// - Parameters:
  ///   - onlyPassing: whether a warning counts as unhealthy.
  ///   - isNear: whether it is in the datacenter of those who connect to it.
  init(_ instance: ServiceInstance, onlyPassing: Bool, isNear: Bool) {
    let address = isNear ? instance.address : instance.distantAddress
    let status = CheckStatus.aggregate(instance.checks.map(\.value))
    let weight = instance.service.value.weight(for: status)
    // A weight of 0 takes an instance out, and proxies know no such weight.
    let isHealthy = weight > 0 && (status == .passing || !onlyPassing)
    self.init(address.address, address.port, isHealthy: isHealthy, weight: max(weight, 1))
    locality = instance.service.value.locality ?? instance.node.value.locality
  }
}

extension ServiceInstance {
  /// Where it is reached from its own datacenter.
  var address: ServiceAddress {
    let own = service.value.address
    return ServiceAddress(address: own.isEmpty ? node.value.address : own, port: service.value.port)
  }

  /// Where it is reached from others.
  var distantAddress: ServiceAddress {
    if let given = service.value.taggedAddresses["wan"], !given.address.isEmpty {
      return ServiceAddress(address: given.address, port: given.port == 0 ? service.value.port : given.port)
    }
    var address = address
    if service.value.address.isEmpty, let given = node.value.taggedAddresses["wan"], !given.isEmpty {
      address.address = given
    }
    return address
  }
}
