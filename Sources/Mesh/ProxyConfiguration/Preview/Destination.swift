import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec

/// Where a cluster leads, and whether anything answers there.
struct Destination: Hashable {
  enum Health {
    case healthy, unhealthy
    /// In another datacenter or at a peer.
    case remote
    /// The token cannot read the instances. Otherwise it could probe them with the filters of subsets.
    case hidden
  }

  /// Has no name outside of the mesh.
  var service = ServiceName()
  var subset = ""
  /// Such as `in dc1` or `at peer east`.
  var place = ""
  var health = Health.healthy
  /// Whether our intentions decide on the calls, as they do in all datacenters, but not at a peer.
  var followsIntentions = false

  var name: String { service.name.isEmpty ? "addresses outside of the mesh" : service.label }
  var label: String { (subset.isEmpty ? "" : "subset \(subset) of ") + "\(name) \(place)" }
}

struct ClusterKey: Hashable {
  let source: EndpointSource
  let names: [String]
}

extension MeshVersion {
  func destination(of cluster: ProxyCluster, in snapshot: ProxySnapshot) -> Destination {
    let serverName = cluster.role == .forwarded ? cluster.name : cluster.tls?.serverName ?? ""
    let key = cluster.source.map { ClusterKey(source: $0, names: [serverName] + (cluster.tls?.identities ?? [])) }
    if let key, let known = destinations[key] { return known }
    var found = Destination(service: ServiceName(label: cluster.service), subset: subsets[serverName] ?? "")
    found.place = "in \(snapshot.datacenter)"
    guard let key else {
      if cluster.discovery != .original, !cluster.endpoints.contains(where: \.isHealthy) { found.health = .unhealthy }
      return found
    }
    let source = key.source
    if !source.datacenter.isEmpty { found.place = "in \(source.datacenter)" }
    if !source.peer.isEmpty { found.place = "at peer \(source.peer)" }
    let isLocal = source.datacenter.isEmpty && source.peer.isEmpty
    found.followsIntentions = source.peer.isEmpty && source.query.isEmpty && cluster.role == .upstream
    var inputs = self
    if !source.query.isEmpty, case .success(let result)? = source.execute(from: &inputs),
      let first = result.instances.first
    {
      found.service = ServiceName(result.query.service.service, in: first.service.value.scope)
      found.followsIntentions = true
    }
    let instances = inputs.answer(
      HealthServiceNodes(service: source.service, connect: !source.isOutsideMesh), of: source.scope)
    if isLocal, let reader = reader?.in(source.scope), instances?.allSatisfy({ $0.isVisible(to: reader) }) == false {
      found.health = .hidden
    } else if !source.datacenter.isEmpty, source.gateways != .local {
      found.health = .remote
    } else if source.endpoints(from: &inputs)?.contains(where: \.isHealthy) != true {
      found.health = .unhealthy
    } else if !isLocal {
      found.health = .remote
    } else if found.followsIntentions, source.query.isEmpty, let tls = cluster.tls {
      let healthy = source.instances(from: &inputs)?.filter { $0.receivesTraffic(onlyPassing: source.onlyPassing) }
      if healthy?.contains(where: { accepts(tls, $0.service.value, snapshot) }) != true { found.health = .unhealthy }
    }
    destinations[key] = found
    return found
  }

  /// Whether the service has a healthy instance that needs no gateway.
  func isInMesh(_ service: ServiceName) -> Bool {
    var inputs = self
    return inputs.answer(HealthServiceNodes(service: service.name, connect: true), of: service.scope)?.contains {
      $0.service.value.proxyKind != .terminatingGateway && $0.receivesTraffic(onlyPassing: false)
    } == true
  }

  /// Whether an instance has the identity that a caller expects and, if it is a terminating gateway, a healthy instance
  /// behind it. The catalog ignores the case of names, but certificates do not.
  private func accepts(_ tls: ClusterTLS, _ instance: NodeService, _ caller: ProxySnapshot) -> Bool {
    let name = instance.identity
    guard instance.proxyKind == .terminatingGateway else {
      let identity = MeshNames(trustDomain: caller.trustDomain).identity(name, datacenter: caller.datacenter)
      return tls.identities.contains(identity.uri)
    }
    if servedNames[name] == nil {
      let gateway = snapshot(of: instance)
      let served = gateway.clusters.filter { destination(of: $0, in: gateway).health != .unhealthy }
      servedNames[name] = Set(served.map(\.name))
    }
    return servedNames[name]?.contains(tls.serverName) == true
  }
}

extension NodeService {
  /// The service in the certificate of a proxy or a native instance.
  var identity: ServiceName { ServiceName(representedService ?? service, in: scope) }
}
