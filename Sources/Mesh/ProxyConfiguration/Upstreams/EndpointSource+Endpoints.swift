import Model
import ProconsulBaseSubjects
import ProconsulFederation
import ProconsulKernel
import ProconsulMeshRules
package import ProconsulProxySpec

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
    let isLocal = gateways == .local || (isInLocalDatacenter && importer.isEmpty)
    let all = meshGateways(areLocal: isLocal, from: &inputs)
    // A healthy gateway is useless if no instance behind it is healthy.
    let isDown = found.map {
      !$0.contains { ProxyEndpoint($0, onlyPassing: onlyPassing, isInLocalDatacenter: true).isHealthy }
    }
    let endpoints = all?.map { gateway in
      var endpoint = ProxyEndpoint(gateway, onlyPassing: false, isInLocalDatacenter: isLocal)
      if isDown == true { endpoint.isHealthy = false }
      return endpoint
    }
    return endpoints ?? (isLocal || isInLocalDatacenter ? nil : [])
  }

  private func meshGateways(areLocal: Bool, from inputs: inout some ProxyInputs) -> [ServiceInstance]? {
    var dump = ServiceDump(kind: ServiceKind.meshGateway)
    if areLocal {
      return inputs.answer(dump, of: importer.isEmpty ? scope.defaultNamespace : Scope(partition: importer))?.instances
    }
    if !importer.isEmpty {
      dump.importer = importer
      return inputs.answer(dump, of: scope.defaultNamespace, in: datacenter, isRequired: datacenter.isEmpty)?.instances
    }
    // A datacenter that is federated through its gateways cannot be asked for them.
    let states = inputs.answerIfKnown(FederationGateways(), of: .default)
    let published = states?[datacenter]?.compactMap(\.instance) ?? []
    let exposing = published.filter(\.service.value.exposesServers)
    if gateways == .exposingServers { return exposing }
    if !exposing.isEmpty { return published }
    return inputs.answer(dump, of: .default, in: datacenter, isRequired: false)?.instances
  }

  private func endpoint(of instance: ServiceInstance) -> ProxyEndpoint {
    var endpoint = ProxyEndpoint(
      instance, onlyPassing: onlyPassing, isInLocalDatacenter: datacenter.isEmpty && peer.isEmpty)
    // A sidecar serves all named ports at its one listener, whereas a native service listens on each.
    if !portName.isEmpty, let named = instance.service.value.ports.named(portName), !named.isDefault {
      endpoint.port = named.port
    }
    endpoint.priority = nearest?.distance(to: instance.service.value.locality ?? instance.node.value.locality) ?? 0
    return endpoint
  }

  /// The instances of the subset; nil while the query is pending.
  func instances(from inputs: inout some ProxyInputs) -> [ServiceInstance]? {
    var health = HealthServiceNodes(service: service, connect: !isOutsideMesh)
    health.peer = peer
    if !importer.isEmpty { health.importer = importer }
    var found = inputs.answer(health, of: scope, in: datacenter, isRequired: datacenter.isEmpty)
    found?.removeAll(where: \.service.value.isCallerOnly)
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
    return inputs.answer(execution, of: .default, in: datacenter, isRequired: datacenter.isEmpty)
  }

  /// Sorted, because a prepared query shuffles its results.
  private func queried(from inputs: inout some ProxyInputs) -> [ProxyEndpoint]? {
    guard let answer = execute(from: &inputs) else { return datacenter.isEmpty ? nil : [] }
    guard case .success(let found) = answer else { return [] }
    // The query may have failed over to another datacenter.
    let isInLocalDatacenter = datacenter.isEmpty && found.failovers == 0
    return found.instances.filter { !$0.service.value.isCallerOnly }
      .map { ProxyEndpoint($0, onlyPassing: false, isInLocalDatacenter: isInLocalDatacenter) }
      .sorted { ($0.address, $0.port) < ($1.address, $1.port) }
  }
}

extension ProxyEndpoint {
  /// - Parameters:
  ///   - onlyPassing: whether a warning counts as unhealthy.
  ///   - isInLocalDatacenter: whether the instance is in the caller's datacenter.
  init(_ instance: ServiceInstance, onlyPassing: Bool, isInLocalDatacenter: Bool) {
    let address = isInLocalDatacenter ? instance.address : instance.wanAddress
    self.init(
      address.address, address.port, isHealthy: instance.receivesTraffic(onlyPassing: onlyPassing),
      weight: max(instance.currentWeight, 1))
  }
}

extension Locality {
  /// 0 within the zone, 1 within the region, and 2 otherwise.
  fileprivate func distance(to other: Locality?) -> Int {
    guard let other, other.region == region else { return 2 }
    return zone.isEmpty || other.zone == zone ? 0 : 1
  }
}
