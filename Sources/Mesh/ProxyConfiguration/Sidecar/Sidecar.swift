import Model
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulSubjects

/// The proxy of one service instance: what it is told, and where it is.
struct Sidecar {
  let registration: ProxyRegistration
  let options: ProxyOptions
  let scope: MeshScope

  var proxy: ConnectProxyConfig { registration.service.proxy.value }
  var isTransparent: Bool { proxy.mode == "transparent" }
}

extension Sidecar {
  /// The listeners whose restrictions are written in a form that nobody can read.
  fileprivate func unreadableParts(of snapshot: ProxySnapshot) -> Closures {
    var closures = Closures()
    let inbound = [
      "bind_address", "bind_port", "max_inbound_connections", "envoy_public_listener_json", "envoy_local_cluster_json",
    ]
    if let complaint = ProxyOptions.complaint(about: inbound, in: proxy.config) {
      for listener in snapshot.listeners where listener.direction == .inbound {
        closures.listeners[listener.id] = complaint
      }
    }
    let outbound = ["envoy_listener_json", "envoy_cluster_json"]
    for upstream in proxy.upstreams {
      guard let complaint = UpstreamConfig.complaint(about: outbound, in: upstream.config) else { continue }
      let name = UpstreamPlan(upstream, gateways: proxy.meshGateway).id
      for listener in snapshot.listeners where listener.direction == .outbound && listener.name == name {
        closures.listeners[listener.id] = complaint
      }
    }
    return closures
  }
}

extension ProxySnapshot {
  static func sidecar(_ registration: ProxyRegistration, from inputs: inout some ProxyInputs) -> ProxySnapshot {
    let proxy = registration.service.proxy.value
    var snapshot = ProxySnapshot(registration, for: proxy.destinationServiceName, from: &inputs)
    var options = ProxyOptions(opaque: proxy.config)
    options.protocol = options.protocol.lowercased()
    let sidecar = Sidecar(registration: registration, options: options, scope: snapshot.scope(from: &inputs))
    let callers = CallerPolicy(of: snapshot.service, registration, from: &inputs)
    snapshot.tokenProviders = callers.tokenProviders(from: &inputs)
    snapshot.clusters = [sidecar.localCluster] + sidecar.exposedClusters
    snapshot.listeners = [sidecar.publicListener(callers)] + sidecar.exposedListeners
    snapshot.normalization = sidecar.scope.normalization
    snapshot.addUpstreams(of: sidecar, from: &inputs)
    snapshot.close(sidecar.unreadableParts(of: snapshot))
    return snapshot
  }
}

extension CallerPolicy {
  /// Who may call a service.
  init(of service: String, _ registration: ProxyRegistration, from inputs: inout some ProxyInputs) {
    self.init()
    let found = inputs.answer(IntentionMatch([service], as: .destination))?.first
    // Who may not read intentions cannot keep anybody out.
    allowsByDefault = registration.allowsByDefault && found != nil
    intentions = found ?? []
  }

  /// The providers whose tokens intentions ask for, each once.
  func tokenProviders(from inputs: inout some ProxyInputs) -> [JWTProvider] {
    tokenProviderNames.compactMap { inputs.entry(JWTProvider.self, $0) }
  }
}
