import Model
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// Finds the upstreams and downstreams of services in one version of the state.
struct TopologySearch {
  let state: StateSnapshot
  let server: ServerContext
  /// All proxies of the datacenter.
  let proxies: [NodeService]
  /// The services behind ingress gateways.
  let links: [GatewayService]

  /// The services at the other end of calls.
  private typealias Found = [String: TopologySource]

  func topology(of service: String) -> ServiceTopology {
    let own = proxies.filter { $0.proxy.value.destinationServiceName.isSameName(as: service) }
    var topology = ServiceTopology()
    topology.protocol = ServiceProtocol.of(service, in: state)
    topology.isTransparent = own.contains(where: \.isTransparent)
    setUpstreams(&topology, of: service, upstreams(own, of: service))
    let downstreams = downstreams(of: service)
    topology.downstreams = instances(downstreams)
    topology.downstreamSources = downstreams.mapValues(\.rawValue)
    for name in downstreams.keys { topology.downstreamDecisions[name] = decision(name, service) }
    return topology
  }

  func topology(ofGateway gateway: String) -> ServiceTopology {
    let own = links.filter { $0.gateway.name.isSameName(as: gateway) }
    var topology = ServiceTopology()
    topology.protocol = own.first?.protocol ?? ""
    setUpstreams(
      &topology, of: gateway,
      Found(own.map { ($0.service.name, .registration) }, uniquingKeysWith: { first, _ in first }))
    return topology
  }

  private func setUpstreams(_ topology: inout ServiceTopology, of service: String, _ upstreams: Found) {
    topology.upstreams = instances(upstreams)
    topology.upstreamSources = upstreams.mapValues(\.rawValue)
    for name in upstreams.keys { topology.upstreamDecisions[name] = decision(service, name) }
  }

  private func upstreams(_ own: [NodeService], of service: String) -> Found {
    var found = Found()
    for name in own.flatMap({ $0.registeredUpstreams(in: server.datacenter) }) { found[name] = .registration }
    guard own.contains(where: \.isTransparent) else { return found }
    for name in state.serviceNames(kind: KindOf.connectEnabled).value
    where found[name] == nil && !name.isSameName(as: service) {
      found[name] = decision(service, name).source
    }
    return found
  }

  private func downstreams(of service: String) -> Found {
    let isInMesh = state.serviceNames(kind: KindOf.connectEnabled).value.contains { $0.isSameName(as: service) }
    var found = Found()
    for proxy in proxies {
      let caller = proxy.proxy.value.destinationServiceName
      if caller.isSameName(as: service) { continue }
      if proxy.registeredUpstreams(in: server.datacenter).contains(where: { $0.isSameName(as: service) }) {
        found[caller] = .registration
      } else if isInMesh, proxy.isTransparent, found[caller] == nil {
        found[caller] = decision(caller, service).source
      }
    }
    for link in links where link.service.name.isSameName(as: service) { found[link.gateway.name] = .registration }
    return found
  }

  private func decision(_ source: String, _ destination: String) -> IntentionSummary {
    IntentionSummary(
      IntentionDecision(
        source: source, among: state.intentions(from: source, to: destination),
        allowsByDefault: server.allowsByDefault),
      allowsByDefault: server.allowsByDefault)
  }

  private func instances(_ services: Found) -> [CheckServiceNode] {
    services.keys.sorted(by: bytewiseLess).flatMap { name in
      state.healthServiceNodes(name).value
        + state.healthServiceNodes(name, connect: true).value
        .filter { $0.service.value.kind == ServiceKind.connectProxy }
    }.map { CheckServiceNode($0) }
  }
}

extension NodeService {
  fileprivate var isTransparent: Bool { proxy.value.mode == "transparent" }

  /// The upstreams in this datacenter that a proxy's registration lists.
  fileprivate func registeredUpstreams(in datacenter: String) -> [String] {
    proxy.value.upstreams.filter {
      ["", "service"].contains($0.destinationType) && $0.destinationPeer.isEmpty
        && ["", datacenter].contains($0.datacenter)
    }.map(\.destinationName)
  }
}
