import Model

/// Finds the service of the mesh behind a `backendRef`.
struct BackendResolver {
  private let services: [String: KubernetesService]
  /// By namespace.
  private let pods: [String: [MeshPod]]
  private let grants: [KubernetesObject]
  private let placement: Placement

  init(services: [KubernetesService], pods: [MeshPod], grants: [KubernetesObject], _ placement: Placement) {
    self.services = Dictionary(services.map { ("\($0.namespace)/\($0.name)", $0) }) { first, _ in first }
    self.pods = Dictionary(grouping: pods, by: \.namespace)
    self.grants = grants
    self.placement = placement
  }

  /// - Parameter home: the namespace of the route.
  func service(_ reference: Dynamic, of kind: RouteKind, in home: String) throws(Condition) -> ServiceName {
    func failure(_ reason: String, _ message: String) -> Condition { .failed("ResolvedRefs", reason, message) }
    guard reference.text("group").isEmpty, ["", "Service"].contains(reference.text("kind")) else {
      throw failure("InvalidKind", "a backend must be a Service")
    }
    let name = reference.text("name")
    let namespace = reference["namespace"]?.string ?? home
    let key = "\(namespace)/\(name)"
    guard namespace == home || isGranted(name, in: namespace, to: kind, in: home) else {
      throw failure("RefNotPermitted", "no ReferenceGrant lets this route use the Service \(key)")
    }
    guard let service = services[key], let port = service.ports.first(where: { $0.port == reference.integer("port") })
    else {
      throw failure("BackendNotFound", "there is no Service \(key) with that port")
    }
    if let exported = service.exportedFrom { return ServiceName(exported, in: placement.home) }
    let selected = (pods[namespace] ?? []).filter { service.selects($0.labels) }.compactMap { pod in
      (try? pod.options.get()).map { (pod: pod, options: $0) }
    }
    // Without pods there is nothing to call, and the usual name keeps the entry from changing meanwhile.
    let names = selected.isEmpty ? [name] : Set(selected.compactMap(\.options.service))
    guard names.count == 1, let only = names.first else {
      throw failure("BackendNotFound", "the Service \(key) selects the pods of several services")
    }
    guard selected.isEmpty || selected.contains(where: { $0.pod.number(of: port) == $0.options.port }) else {
      throw failure(
        "BackendNotFound",
        "a gateway reaches only the first port of a pod's service, and port \(port.port) of \(key) leads to another")
    }
    return ServiceName(only, in: placement.scope(of: namespace))
  }

  private func isGranted(_ name: String, in namespace: String, to kind: RouteKind, in home: String) -> Bool {
    grants.contains { grant in
      grant.namespace == namespace
        && grant.spec.items("from").contains {
          $0.text("group") == GatewayPlan.group && $0.text("kind") == kind.rawValue && $0.text("namespace") == home
        }
        && grant.spec.items("to").contains {
          $0.text("group").isEmpty && $0.text("kind") == "Service" && ["", name].contains($0.text("name"))
        }
    }
  }
}
