import Model
import ProconsulMeshRules

/// What a `backendRef` leads to.
struct ResolvedBackend {
  static let invalid = ResolvedBackend(details: RouteDetails.Backend(.invalid))
  static let empty = ResolvedBackend(details: RouteDetails.Backend(.empty))

  /// The backend's service. The default is a placeholder, because a config entry needs a name even for an unresolved
  /// backend.
  var service = ServiceName("unresolved-backend", in: .default)
  var details = RouteDetails.Backend()
  /// Set only for a backend without a sidecar.
  var plain: PlainBackend?
  /// A note for the route's status, about a requirement that the controller cannot check.
  var advice: String?

  /// The namespace as it is written in the config entry.
  var namespace: String { service.scope.isDefaultNamespace ? "" : service.namespace }
}

/// Resolves a `backendRef`, without doing I/O. Only a Service's pods determine which mesh service it represents,
/// because anybody can give a Service any name or annotation.
struct BackendResolver {
  private typealias ValidPod = (pod: MeshPod, options: PodOptions)

  private let inputs: GatewayInputs
  private let placement: Placement
  private let services: [String: KubernetesService]
  private let index: ServiceIndex
  /// The EndpointSlices, by the key of their Service.
  private let slices: [String: [ServiceEndpoints]]
  /// The pods, by namespace.
  private let pods: [String: [ValidPod]]
  /// The Kubernetes namespaces that have pods of each service, by its folded name.
  private var owners: [ServiceName: Set<String>] = [:]
  /// The addresses that require mutual TLS; nil if backends without a sidecar are not allowed.
  private let guarded: GuardedAddresses?

  init(_ inputs: GatewayInputs, _ placement: Placement) {
    self.inputs = inputs
    self.placement = placement
    services = Dictionary(inputs.services.map { ($0.key, $0) }) { first, _ in first }
    index = ServiceIndex(inputs.services)
    slices = Dictionary(grouping: inputs.slices, by: \.service)
    let valid = inputs.meshPods.compactMap { pod in pod.backendOptions.map { (pod: pod, options: $0) } }
    pods = Dictionary(grouping: valid, by: \.pod.namespace)
    guarded = inputs.settings.allowsPlainBackends ? GuardedAddresses(inputs) : nil
    for (pod, options) in valid {
      owners[ServiceName(options.service ?? "", in: pod.scope).folded, default: []].insert(pod.namespace)
    }
  }

  /// - Parameter home: the namespace of the route.
  func resolve(_ reference: Dynamic, of kind: RouteKind, in home: String) throws(Condition) -> ResolvedBackend {
    guard reference.refers(toCoreKind: "Service") else {
      throw .unresolved("InvalidKind", "a backend must be a Service, not a \(reference.text("kind"))")
    }
    let key = try inputs.grants.key(of: reference, to: "Service", from: kind.rawValue, in: home)
    guard let service = services[key] else { throw .unresolved("BackendNotFound", "there is no Service \(key)") }
    let number = reference.integer("port") ?? 0
    guard let port = service.ports.first(where: { $0.port == number && $0.isTCP }) else {
      throw .unresolved("BackendNotFound", "the Service \(key) has no TCP port \(number)")
    }
    if let exported = service.exportedFrom {
      guard service.namespace == inputs.installation else {
        throw .unresolved(
          "RefNotPermitted",
          "the Service \(key) has the annotation \(CatalogExport.annotation), which is honoured only in the namespace "
            + inputs.installation)
      }
      return ResolvedBackend(
        service: ServiceName(exported, in: placement.home),
        advice: "\(key) is called through the mesh, so \(exported) needs a sidecar or a terminating gateway")
    }
    let selected = (pods[service.namespace] ?? []).filter { service.selects($0.pod.labels) }
    if !selected.isEmpty {
      // While a rollout adds sidecars, the old pods serve until a new pod is ready.
      if !selected.contains(where: \.pod.readiness.isReady), let former = try? plainBackend(port, of: service, kind),
        former.plain?.hasReadyEndpoint == true
      {
        return former
      }
      return backend(try meshService(of: selected, behind: port, of: service), behind: service)
    }
    if service.type == "ExternalName" {
      throw .unresolved("InvalidKind", "the Service \(key) has the type ExternalName, which is not supported")
    }
    if slices[key]?.contains(where: { !$0.endpoints.isEmpty }) == true {
      return try plainBackend(port, of: service, kind)
    }
    // A name that belongs to the Service's namespace may still have instances elsewhere, or a failover.
    let usual = backend(service.name, behind: service)
    let isOwn = placement.mirror != nil || owners[usual.service.folded]?.contains(service.namespace) == true
    return isOwn ? usual : .empty
  }

  private func meshService(of selected: [ValidPod], behind port: KubernetesService.Port, of service: KubernetesService)
    throws(Condition) -> String
  {
    let names = Set(selected.compactMap(\.options.service))
    guard names.count == 1, let name = names.first else {
      throw .unresolved("BackendNotFound", "the Service \(service.key) selects the pods of several services")
    }
    // The pods that the gateway would call: see `SelectingServices`.
    let called = selected.map {
      (pod: $0.pod, port: PodPorts(of: $0.pod, $0.options, behind: index.selecting($0.pod)).defaultNumber)
    }
    .filter { $0.pod.targets(of: service).contains($0.port) }
    let others = called.filter { $0.pod.number(of: port) != $0.port }
    // A pod that declares no port may be one that only calls others.
    let isMixed = others.contains { $0.pod.readiness.isReady && !$0.pod.containerPorts.isEmpty }
    guard others.count < called.count, !isMixed else {
      throw .unresolved(
        "BackendNotFound",
        "a gateway reaches only the first port of a pod's service, and port \(port.port) of \(service.key) leads to another"
      )
    }
    return name
  }

  /// The backend for a Service's pods. A mesh service can have more pods than the Service selects: canary pods and,
  /// without mirroring, pods in other namespaces. The route must reach neither them, nor pods with another default port.
  private func backend(_ name: String, behind service: KubernetesService) -> ResolvedBackend {
    let namespace = service.namespace
    var backend = ResolvedBackend(service: ServiceName(name, in: placement.scope(of: namespace)))
    if owners[backend.service.folded]?.isSubset(of: [namespace]) == false { backend.details.podNamespace = namespace }
    let omitsPods = (pods[namespace] ?? []).contains { pod, options in
      guard options.service == name else { return false }
      let declared = PodPorts(of: pod, options, behind: []).defaultNumber
      return !service.selects(pod.labels) || !pod.targets(of: service).contains(declared)
    }
    if omitsPods, !service.selector.isEmpty { backend.details.selectedBy = service.name }
    return backend
  }

  private func plainBackend(_ port: KubernetesService.Port, of service: KubernetesService, _ kind: RouteKind)
    throws(Condition)
    -> ResolvedBackend
  {
    guard let guarded else {
      throw .unresolved(
        "RefNotPermitted",
        "the endpoints of the Service \(service.key) are not in the mesh; give its pods a sidecar, or set "
          + "gatewayAPI.backendsWithoutSidecar in the chart to reach them without mutual TLS")
    }
    let policy = inputs[.backendTLSPolicies].first { policy in
      policy.namespace == service.namespace
        && policy.spec.items("targetRefs").contains {
          $0.refers(toCoreKind: "Service") && $0.text("name") == service.name
            && ["", port.name].contains($0.text("sectionName"))
        }
    }
    if let policy {
      throw .unresolved(
        "UnsupportedProtocol", "the BackendTLSPolicy \(policy.key) requires TLS to the backend, which is not supported")
    }
    if ["https", "kubernetes.io/wss"].contains(port.appProtocol.lowercased()), kind == .http {
      throw .unresolved(
        "UnsupportedProtocol", "port \(port.port) of \(service.key) expects TLS, which is not supported")
    }
    let plain = try PlainBackend(port, of: service, slices[service.key] ?? [], guarded)
    return ResolvedBackend(
      service: ServiceName(plain.name, in: placement.home),
      details: RouteDetails.Backend(port.appProtocol == "kubernetes.io/h2c" ? .plainHTTP2 : .plain), plain: plain)
  }
}
