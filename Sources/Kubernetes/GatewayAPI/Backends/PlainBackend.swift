import Basics
import Model

/// One port of a Service whose endpoints have no sidecar. Gateways follow those endpoints in the catalog.
struct PlainBackend: Sendable, Equatable {
  /// The backend's name in the catalog. It has an underscore, which service accounts cannot have, so no pod can add an
  /// instance.
  let name: String
  /// Whether any endpoint is not a pod of this cluster, and so could be a machine in the mesh.
  private(set) var leavesCluster = false
  private let namespace: String
  private let service: String
  /// Whether each endpoint is ready.
  private var endpoints: [ServiceAddress: Bool] = [:]

  /// Omits the endpoints that a gateway must not call.
  ///
  /// - Throws: if no endpoint remains after that.
  init(
    _ port: KubernetesService.Port, of service: KubernetesService, _ slices: [ServiceEndpoints],
    _ guarded: GuardedAddresses
  ) throws(Condition) {
    name = "\(service.name)_\(service.namespace)_\(port.port)"
    namespace = service.namespace
    self.service = service.name
    var refusals: [String] = []
    for slice in slices {
      guard let number = slice.ports[port.name], number > 0 else { continue }
      for endpoint in slice.endpoints {
        switch guarded.verdict(on: endpoint, port: number, in: namespace) {
        case .refused(let reason): refusals.append("\(endpoint.address), which \(reason)")
        case .unknownPod: break
        case .allowed(let address, let isPod):
          endpoints.merge([address: endpoint.isReady]) { $0 || $1 }
          if !isPod { leavesCluster = true }
        }
      }
    }
    if endpoints.isEmpty, let refusal = refusals.min() {
      throw .unresolved("RefNotPermitted", "the Service \(service.key) leads to \(refusal)")
    }
  }

  var hasReadyEndpoint: Bool { endpoints.values.contains(true) }

  func instances(_ placement: Placement, cluster: String) -> [CatalogInstance] {
    endpoints.map { endpoint, isReady in
      var instance = NodeService()
      instance.service = name
      instance.id = "\(name)-\(Identifier.derived(from: "\(endpoint.address) \(endpoint.port)").suffix(12))"
      instance.scope = placement.home
      instance.address = endpoint.address
      instance.port = endpoint.port
      instance.weights = Weights(passing: 1, warning: 1)
      instance.meta = StringMap(
        [:], adding: [.externalSource: "kubernetes", .namespace: namespace, .serviceName: service, .cluster: cluster])
      let reason = "\(endpoint.address) is \(isReady ? "ready" : "not ready")"
      return CatalogInstance(
        node: placement.backendNode, service: instance, readiness: .init(isReady: isReady, reason: reason))
    }
  }
}
