import Model
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// Finds the upstreams and downstreams of services in one version of the state.
struct TopologySearch {
  /// The config entries that a topology depends on.
  static let entryKinds: [ConfigEntryKind] = [
    .serviceIntentions, .serviceDefaults, .proxyDefaults, .serviceRouter, .serviceSplitter, .serviceResolver,
    .ingressGateway, .apiGateway, .boundAPIGateway, .httpRoute, .tcpRoute,
  ]

  let state: StateSnapshot
  let server: ServerContext
  /// All proxies of the datacenter.
  let proxies: [NodeService]
  /// The services that can be called through the mesh.
  let callable: [String]

  /// The services at the other end of calls.
  private typealias Found = [String: TopologySource]
  /// A caller and the upstreams that its registration or its config entry names.
  private typealias Caller = (name: String, upstreams: [String])

  /// - Parameter kind: `ServiceKind.typical`, or that of a gateway.
  func topology(of service: String, kind: String) -> ServiceTopology {
    let own = proxies.filter { $0.proxy.value.destinationServiceName.isSameName(as: service) }
    let callers = registeredCallers
    var topology = ServiceTopology()
    topology.protocol = kind.isEmpty ? ServiceProtocol.of(service, in: state) : `protocol`(ofGateway: service)
    topology.isTransparent = !own.isEmpty && own.allSatisfy(\.isTransparent)

    let callsFreely = own.contains(where: \.isTransparent) || isNative(service)
    let upstreams = upstreams(of: service, callers, callsFreely: callsFreely)
    topology.upstreams = instances(upstreams)
    topology.upstreamSources = upstreams.mapValues(\.rawValue)
    for name in upstreams.keys { topology.upstreamDecisions[name] = decision(service, name) }

    let downstreams = downstreams(of: service, callers)
    topology.downstreams = instances(downstreams)
    topology.downstreamSources = downstreams.mapValues(\.rawValue)
    for name in downstreams.keys { topology.downstreamDecisions[name] = decision(name, service) }
    return topology
  }

  private var registeredCallers: [Caller] {
    let inMesh = state.serviceNames(kind: KindOf.connectEnabled).value
    let sidecars: [Caller] = proxies.map {
      (
        $0.proxy.value.destinationServiceName,
        $0.registeredUpstreams(in: server.datacenter, hasTenancy: state.tables.hasNamespaces)
      )
    }
    let ingress: [Caller] = state.entries(IngressGateway.self).map { gateway in
      (
        gateway.name,
        gateway.listeners.flatMap(\.services).filter { $0.namespace.isEmpty || $0.namespace == anyService }.flatMap {
          $0.name == anyService ? inMesh : [$0.name]
        }
      )
    }
    let api: [Caller] = state.entries(APIGateway.self).map { gateway in
      (
        gateway.name,
        state.attachedListeners(of: gateway.name).flatMap(\.services).map(\.name).filter { $0.scope == state.scope }
          .map(\.name)
      )
    }
    return sidecars + ingress + api
  }

  /// The protocol whose metrics all listeners have.
  private func `protocol`(ofGateway name: String) -> String {
    let ofIngress = state.entry(IngressGateway.self, name)?.listeners.map(\.protocol)
    let all = ofIngress ?? state.entry(APIGateway.self, name)?.listeners.map(\.protocol) ?? []
    if all.isEmpty { return "" }
    return (all.allSatisfy(ServiceProtocol.hasRequests) ? ServiceProtocol.http : .tcp).rawValue
  }

  /// - Parameter callsFreely: whether it can call whatever intentions allow, without naming it.
  private func upstreams(of service: String, _ callers: [Caller], callsFreely: Bool) -> Found {
    var found = Found()
    for name in Set(callers.filter { $0.name.isSameName(as: service) }.flatMap(\.upstreams)) {
      found[name] = isRouted(name) && state.healthServiceNodes(name).value.isEmpty ? .routing : .registration
    }
    guard callsFreely else { return found }
    for resolver in state.entries(ServiceResolver.self) where resolver.redirect?.peer.isEmpty == false {
      if found[resolver.name] == nil, state.healthServiceNodes(resolver.name).value.isEmpty {
        found[resolver.name] = .routing
      }
    }
    for name in callable where found[name] == nil && !name.isSameName(as: service) {
      found[name] = decision(service, name).source
    }
    return found
  }

  private func downstreams(of service: String, _ callers: [Caller]) -> Found {
    let leading = Set(callers.flatMap(\.upstreams)).filter { leads($0, to: service) }
    var found = Found()
    for caller in callers where !leading.isDisjoint(with: caller.upstreams) { found[caller.name] = .registration }
    let transparent = proxies.filter(\.isTransparent).map(\.proxy.value.destinationServiceName)
    for name in Set(transparent + callable.filter(isNative)) where found[name] == nil && !name.isSameName(as: service) {
      found[name] = decision(name, service).source
    }
    return found
  }

  /// Whether calls to an upstream can end at the local instances of a service.
  private func leads(_ upstream: String, to service: String) -> Bool {
    guard isRouted(upstream) else { return upstream.isSameName(as: service) }
    let compiler = DiscoveryChainCompiler(datacenter: server.datacenter, trustDomain: "")
    let targets = (try? compiler.compile(upstream, in: state))?.targets ?? [:]
    return targets.values.contains {
      $0.serviceName.covers(ServiceName(service, in: state.scope)) && $0.datacenter == server.datacenter
        && $0.peer.isEmpty
    }
  }

  private func isRouted(_ service: String) -> Bool {
    [.serviceRouter, .serviceSplitter, .serviceResolver].contains { state.tables.configEntry($0, service) != nil }
  }

  private func isNative(_ service: String) -> Bool {
    state.tables.services.index(Schemas.ServiceIndex.name).values(prefix: ServiceKey(service).prefix)
      .contains { $0.service.value.connect.value.native }
  }

  private func decision(_ source: String, _ destination: String) -> IntentionSummary {
    let source = ServiceName(source, in: state.scope)
    return IntentionSummary(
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

  /// The upstreams in this datacenter and namespace that a proxy's registration lists.
  fileprivate func registeredUpstreams(in datacenter: String, hasTenancy: Bool) -> [String] {
    proxy.value.upstreams.filter {
      ["", "service"].contains($0.destinationType) && $0.destinationPeer.isEmpty
        && ["", datacenter].contains($0.datacenter)
        && $0.destination(from: scope, hasTenancy: hasTenancy).scope == scope
    }.map(\.destinationName)
  }
}
