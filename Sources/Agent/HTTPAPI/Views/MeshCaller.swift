import Model
import ProconsulBaseSubjects

/// A service or gateway that makes calls through the mesh.
struct MeshCaller: Record {
  var name = ""
  /// Whether it can call whatever intentions allow, without naming it: it is native, or its proxy is transparent.
  var callsFreely = false
  /// Those of its proxies, each once and without its local address; for a gateway, the services behind it.
  var upstreams: [Upstream] = []

  /// Sorted by name.
  static func all(of instances: [ServiceInstance], _ links: [GatewayService]) -> [MeshCaller] {
    var callers: [String: MeshCaller] = [:]
    var seen: Set<[String]> = []
    func add(_ listed: Upstream, to name: String) {
      var upstream = Upstream()
      upstream.destinationType = listed.destinationType == "prepared_query" ? listed.destinationType : ""
      upstream.destinationName = listed.destinationName
      upstream.destinationPeer = listed.destinationPeer
      upstream.datacenter = listed.datacenter
      upstream.destinationNamespace = listed.destinationNamespace
      upstream.destinationPartition = listed.destinationPartition
      let key = [
        name, upstream.destinationType, listed.destinationPartition, listed.destinationNamespace,
        listed.destinationName, listed.destinationPeer,
        listed.datacenter,
      ]
      if seen.insert(key).inserted { callers[name, default: MeshCaller(name: name)].upstreams.append(upstream) }
    }
    for instance in instances where instance.node.value.peerName.isEmpty {
      let service = instance.service.value
      let isProxy = service.kind == ServiceKind.connectProxy
      guard isProxy || (!service.connect.isEmptyValue && service.connect.value.native) else { continue }
      let proxy = service.proxy.value
      let name = isProxy ? proxy.destinationServiceName : service.service
      let callsFreely = callers[name]?.callsFreely == true || !isProxy || proxy.mode == "transparent"
      callers[name, default: MeshCaller(name: name)].callsFreely = callsFreely
      for upstream in proxy.upstreams { add(upstream, to: name) }
    }
    // A terminating gateway is called on behalf of its services; it is no caller.
    for link in links where link.gatewayKind != ServiceKind.terminatingGateway {
      var upstream = Upstream()
      upstream.destinationName = link.service.name
      if link.service.scope != link.gateway.scope { upstream.destinationNamespace = link.service.namespace }
      add(upstream, to: link.gateway.name)
    }
    return callers.values.sorted { bytewiseLess($0.name, $1.name) }
  }

  static let schema = Schema<MeshCaller>("MeshCaller") {
    $0.field("Name", \.name)
    $0.field("CallsFreely", \.callsFreely)
    $0.field("Upstreams", \.upstreams)
  }
}
