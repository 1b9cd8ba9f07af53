import Model

/// The containers and volumes that are added to a pod.
struct SidecarContainers {
  static let sidecarName = "consul-proxy"

  let settings: InjectionSettings
  let options: PodOptions
  let service: String
  let scope: Scope
  /// `spec.resources` of the pod.
  let podResources: Dynamic

  var proxy: ProxyContainer { ProxyContainer(settings: settings) }

  /// An init container that keeps running: it is ready before the others start, and stops after them.
  func sidecar(probedPorts: Set<Int>) -> Dynamic {
    let flags = ["-concurrency=\(options.concurrency)"] + probedPorts.sorted().map { "-probe-port=\($0)" }
    var container = proxy.running(
      "$(POD_NAME)-\(service)-sidecar-proxy", in: scope, adminPort: options.adminPort, flags: flags,
      as: container(Self.sidecarName, user: PodOptions.proxyUser, capabilities: []))
    container.set("restartPolicy", "Always")
    return container
  }

  /// Runs once, so that the sidecar itself needs no privileges.
  func redirection(exposed: [ExposePath]) -> Dynamic {
    let open = options.excludedInboundPorts + exposed.map(\.listenerPort) + [options.adminPort]
    let flags =
      ["-proxy-uid=\(PodOptions.proxyUser)", "-proxy-inbound-port=\(PodOptions.inboundPort)"]
      + Set(open).sorted().map { "-exclude-inbound-port=\($0)" } + options.redirectionFlags
    var container = container("consul-redirect", user: 0, capabilities: ["NET_ADMIN"])
    container.set("command", Dynamic(texts: ["consul", "connect", "redirect-traffic"] + flags))
    return container
  }

  /// Tells one of the pod's own containers where its upstreams and the HTTP API are. What it sets itself stays.
  func informing(_ container: Dynamic) -> Dynamic {
    var container = container
    let own = container.items("env")
    let names = Set(own.map { $0.text("name") })
    var added = options.upstreams.flatMap { upstream in
      let start = String(upstream.destinationName.uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
      return [
        ProxyContainer.variable("\(start)_CONNECT_SERVICE_HOST", "127.0.0.1"),
        ProxyContainer.variable("\(start)_CONNECT_SERVICE_PORT", String(upstream.localBindPort)),
      ]
    }
    // An added variable would override one from `envFrom`, whose content is unknown here.
    if !names.contains("CONSUL_HTTP_ADDR"), container.items("envFrom").isEmpty, settings.hasAPIHost {
      added += proxy.apiVariables
      if proxy.usesTLS {
        container.set("volumeMounts", .array(container.items("volumeMounts") + proxy.authorityMounts))
      }
    }
    var seen = names
    added = added.filter { seen.insert($0.text("name")).inserted }
    // First, so that the container's own can refer to them.
    if !added.isEmpty { container.set("env", .array(added + own)) }
    return container
  }

  private func container(_ name: String, user: Int, capabilities: [String]) -> Dynamic {
    var resources = settings.resources
    // Pod-level resources are shared, and Kubernetes rejects containers that request more than the pod has.
    let shared = Set(["requests", "limits"].flatMap { podResources.texts($0).keys })
    for (kind, amounts) in settings.resources.object ?? DynamicObject() where !shared.isEmpty {
      if let members = amounts.object {
        resources.set(
          kind, .object(DynamicObject(members.filter { !shared.contains($0.key) }.map { ($0.key, $0.value) })))
      }
    }
    for (kind, amounts) in options.resources where !amounts.isEmpty {
      resources.set(kind, Dynamic(texts: resources.texts(kind).merging(amounts) { _, own in own }))
    }
    var container: Dynamic = [
      "name": .string(name), "image": .string(settings.image),
      "resources": resources, "terminationMessagePolicy": "FallbackToLogsOnError",
      "securityContext": [
        "runAsUser": Dynamic(integer: user), "runAsGroup": Dynamic(integer: user), "runAsNonRoot": .bool(user != 0),
        "readOnlyRootFilesystem": true, "allowPrivilegeEscalation": false, "seccompProfile": ["type": "RuntimeDefault"],
        "capabilities": ["drop": ["ALL"], "add": Dynamic(texts: capabilities)],
      ],
    ]
    if !settings.pullPolicy.isEmpty { container.set("imagePullPolicy", .string(settings.pullPolicy)) }
    return container
  }

}
