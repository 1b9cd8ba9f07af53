import Model

/// The changes that put a pod into the mesh. Pure: the same pod gives the same patch.
struct SidecarInjection {

  /// In seconds: ample for the controller and the callers' proxies to learn that a pod is going.
  private static let shutdownDelay = 5

  /// JSON Patch (RFC 6902).
  private(set) var patch: [Dynamic] = []
  let warnings: [String]

  private let pod: KubernetesObject
  private let isSelected: Bool
  private let options: PodOptions
  private let label: (key: String, value: String)

  static func isWanted(by pod: KubernetesObject) throws(ObjectProblem) -> Bool {
    var annotations = Annotations(of: pod)
    return try annotations.flag("connect-inject") ?? false
  }

  /// - Parameters:
  ///   - fallbackName: the name of the service unless an annotation gives one.
  ///   - isSelected: whether a Service leads to the pod, which then takes calls even if it declares no port.
  init(_ pod: KubernetesObject, fallbackName: String, isSelected: Bool = false, _ settings: InjectionSettings)
    throws(ObjectProblem)
  {
    self.pod = pod
    self.isSelected = isSelected
    label = settings.placement.podLabel
    options = try PodOptions(pod, hasNamespaces: settings.placement.hasTenancy)
    warnings = options.warnings
    let service = options.service ?? fallbackName
    try settings.ownership.check(service, of: pod)
    // A copy of an injected pod, as from a backup.
    if pod.spec.items("initContainers").contains(where: { $0.text("name") == SidecarContainers.sidecarName }) {
      if pod.labels[label.key] == label.value { return }
      throw ObjectProblem(
        "the container name \(SidecarContainers.sidecarName) is needed for the sidecar; choose another")
    }
    let isTransparent = options.isTransparent ?? settings.isTransparentByDefault
    try checkPod(isTransparent: isTransparent)

    let added = SidecarContainers(
      settings: settings, options: options, service: service, scope: settings.placement.scope(of: pod.namespace),
      podResources: pod.spec.member("resources"))
    var probes = ProbeRewriting(options, containers: allContainers)
    func adapted(_ list: String) throws(ObjectProblem) -> [Dynamic] {
      try pod.spec.items(list).map { container throws(ObjectProblem) in
        added.informing(isTransparent && options.overwritesProbes ? try probes.rewrite(container) : container)
      }
    }
    let initial = try adapted("initContainers")
    let containers = try adapted("containers").map(delayingShutdown)
    let redirection = isTransparent ? [added.redirection(exposed: probes.exposed)] : []
    set("/spec/initContainers", .array(redirection + [added.sidecar(probedPorts: probes.probedPorts)] + initial))
    set("/spec/containers", .array(containers))
    set("/spec/volumes", .array(pod.spec.items("volumes") + added.proxy.volumes))

    var exposed = ExposeConfig()
    exposed.paths = probes.exposed
    describe([
      "connect-inject-status": "injected", "connect-service": service, "ca-certificate": settings.authorities,
      "transparent-proxy-status": isTransparent ? "enabled" : "disabled",
      "exposed-probes": exposed.paths.isEmpty ? "" : exposed.json,
    ])
  }

  private var allContainers: [Dynamic] { pod.spec.items("initContainers") + pod.spec.items("containers") }
  private var gracePeriod: Int { pod.spec.integer("terminationGracePeriodSeconds") ?? 30 }

  private func checkPod(isTransparent: Bool) throws(ObjectProblem) {
    if pod.spec["hostNetwork"]?.bool == true {
      throw Annotations.problem("connect-inject", "a pod with hostNetwork cannot have a sidecar")
    }
    if let delay = options.shutdownDelay, delay > gracePeriod {
      throw Annotations.problem("shutdown-delay-seconds", "it exceeds terminationGracePeriodSeconds (\(gracePeriod))")
    }
    let ownPorts = [PodOptions.inboundPort, options.adminPort] + (isTransparent ? [PodOptions.outboundPort] : [])
    for container in allContainers {
      let name = container.text("name")
      if let port = container.items("ports").compactMap({ $0.integer("containerPort") }).first(where: ownPorts.contains)
      {
        throw Annotations.problem("connect-inject", "container \(name) has port \(port), which the sidecar needs")
      }
      let user = [container, pod.spec].lazy.compactMap { $0.member("securityContext").integer("runAsUser") }.first
      if isTransparent, user == PodOptions.proxyUser {
        throw Annotations.problem(
          "transparent-proxy",
          "container \(name) runs as the sidecar's user \(PodOptions.proxyUser), and would bypass it")
      }
    }
  }

  /// The kubelet stops containers at the moment at which callers begin to learn of it.
  private func delayingShutdown(_ container: Dynamic) -> Dynamic {
    let delay =
      options.shutdownDelay ?? (options.port == 0 && !isSelected ? 0 : min(Self.shutdownDelay, gracePeriod / 2))
    var lifecycle = container.member("lifecycle")
    guard delay > 0, lifecycle["preStop"] == nil else { return container }
    lifecycle.set("preStop", ["sleep": ["seconds": Dynamic(integer: delay)]])
    var container = container
    container.set("lifecycle", lifecycle)
    return container
  }

  /// - Parameter own: annotations without their prefix; an empty value removes one.
  private mutating func describe(_ own: [String: String]) {
    var annotations = pod.annotations
    for (name, value) in own { annotations[Annotations.prefix + name] = value.isEmpty ? nil : value }
    if options.announcesMetrics {
      annotations["prometheus.io/scrape"] = "true"
      annotations["prometheus.io/port"] = String(options.adminPort)
      annotations["prometheus.io/path"] = "/metrics"
    }
    set("/metadata/annotations", Dynamic(texts: annotations))
    var labels = pod.labels
    labels[label.key] = label.value
    labels[Annotations.prefix + "connect-inject-status"] = "injected"
    set("/metadata/labels", Dynamic(texts: labels))
  }

  private mutating func set(_ path: String, _ value: Dynamic) {
    patch.append(["op": "add", "path": .string(path), "value": value])
  }
}
