import Model

/// The containers and volumes that are added to a pod.
struct SidecarContainers {
  static let sidecarName = "consul-proxy"
  private static let authorityVolume = "consul-proxy-ca"
  private static let identityVolume = "consul-proxy-identity"
  private static let authorityFolder = "/var/run/consul-ca"
  private static let identityFolder = "/var/run/consul-identity"

  let settings: InjectionSettings
  let options: PodOptions
  let service: String
  let scope: Scope
  /// `spec.resources` of the pod.
  let podResources: Dynamic

  private var usesTLS: Bool { !settings.authorities.isEmpty }
  private var logsIn: Bool { !settings.authMethod.isEmpty }

  /// An init container that keeps running: it is ready before the others start, and stops after them.
  func sidecar(probedPorts: Set<Int>) -> Dynamic {
    // A pod of a Deployment has no name yet. The kubelet replaces $(NAME).
    var flags = [
      "-node-name=$(NODE_NAME)-virtual", "-proxy-id=$(POD_NAME)-\(service)-sidecar-proxy",
      "-admin-bind=[$(POD_IP)]:\(options.adminPort)", "-concurrency=\(options.concurrency)", "-drain-time=5s",
    ]
    flags += settings.servers.map { "-server=\($0)" }
    flags += probedPorts.sorted().map { "-probe-port=\($0)" }
    var mounts = authorityMounts
    if logsIn {
      flags += [
        "-login-method=\(settings.authMethod)", "-login-bearer-token-file=\(Self.identityFolder)/token",
        "-login-meta=pod=$(POD_NAMESPACE)/$(POD_NAME)", "-login-meta=pod-uid=$(POD_UID)",
      ]
      mounts.append(Self.mount(Self.identityVolume, at: Self.identityFolder))
    } else if !scope.isDefault {
      // A sidecar that logs in does so in the default namespace, and then works in that of its token.
      flags.append("-namespace=\(scope)")
    }
    let fields: KeyValuePairs = [
      "NODE_NAME": "spec.nodeName", "POD_NAME": "metadata.name", "POD_NAMESPACE": "metadata.namespace",
      "POD_UID": "metadata.uid", "POD_IP": "status.podIP",
    ]
    let facts = fields.map { name, path -> Dynamic in
      ["name": .string(name), "valueFrom": ["fieldRef": ["fieldPath": .string(path)]]]
    }
    let ready: Dynamic = ["path": "/ready", "port": Dynamic(integer: options.adminPort)]
    var container = container(Self.sidecarName, ["proxy"] + flags, user: PodOptions.proxyUser, capabilities: [])
    container.set("restartPolicy", "Always")
    container.set("env", .array(facts + apiVariables))
    container.set("volumeMounts", .array(mounts))
    // A restart does not bring the servers back, so the probe is patient.
    container.set("startupProbe", ["httpGet": ready, "periodSeconds": 1, "failureThreshold": 3600])
    container.set("readinessProbe", ["httpGet": ready, "periodSeconds": 5, "timeoutSeconds": 3])
    return container
  }

  /// Runs once, so that the sidecar itself needs no privileges.
  func redirection(exposed: [ExposePath]) -> Dynamic {
    let open = options.excludedInboundPorts + exposed.map(\.listenerPort) + [options.adminPort]
    let flags =
      ["-proxy-uid=\(PodOptions.proxyUser)", "-proxy-inbound-port=\(PodOptions.inboundPort)"]
      + Set(open).sorted().map { "-exclude-inbound-port=\($0)" } + options.redirectionFlags
    return container("consul-redirect", ["redirect-traffic"] + flags, user: 0, capabilities: ["NET_ADMIN"])
  }

  /// The CA comes from an annotation, so that no namespace needs a copy of it. The sidecar has its own token, because the pod
  /// may mount none.
  var volumes: [Dynamic] {
    let annotation = "metadata.annotations['\(Annotations.prefix)ca-certificate']"
    let authority: Dynamic = [
      "name": .string(Self.authorityVolume),
      "downwardAPI": ["items": [["path": "ca.pem", "fieldRef": ["fieldPath": .string(annotation)]]]],
    ]
    let identity: Dynamic = [
      "name": .string(Self.identityVolume), "projected": ["sources": [["serviceAccountToken": ["path": "token"]]]],
    ]
    return (usesTLS ? [authority] : []) + (logsIn ? [identity] : [])
  }

  /// Tells one of the pod's own containers where its upstreams and the HTTP API are. What it sets itself stays.
  func informing(_ container: Dynamic) -> Dynamic {
    var container = container
    let own = container.items("env")
    let names = Set(own.map { $0.text("name") })
    var added = options.upstreams.flatMap { upstream in
      let start = String(upstream.destinationName.uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
      return [
        Self.variable("\(start)_CONNECT_SERVICE_HOST", "127.0.0.1"),
        Self.variable("\(start)_CONNECT_SERVICE_PORT", String(upstream.localBindPort)),
      ]
    }
    // An added variable would override one from `envFrom`, whose content is unknown here.
    if !names.contains("CONSUL_HTTP_ADDR"), container.items("envFrom").isEmpty {
      added += apiVariables
      if usesTLS { container.set("volumeMounts", .array(container.items("volumeMounts") + authorityMounts)) }
    }
    var seen = names
    added = added.filter { seen.insert($0.text("name")).inserted }
    // First, so that the container's own can refer to them.
    if !added.isEmpty { container.set("env", .array(added + own)) }
    return container
  }

  private var apiVariables: [Dynamic] {
    let tls = [
      Self.variable("CONSUL_CACERT", "\(Self.authorityFolder)/ca.pem"),
      Self.variable("CONSUL_TLS_SERVER_NAME", settings.serverName),
    ]
    return [Self.variable("CONSUL_HTTP_ADDR", settings.apiAddress)] + (usesTLS ? tls : [])
  }

  private var authorityMounts: [Dynamic] { usesTLS ? [Self.mount(Self.authorityVolume, at: Self.authorityFolder)] : [] }

  private func container(_ name: String, _ words: [String], user: Int, capabilities: [String]) -> Dynamic {
    var resources = settings.resources
    // What the pod has as a whole is shared: Kubernetes refuses containers that ask for more than that.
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
      "command": Dynamic(texts: ["consul", "connect"] + words),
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

  private static func variable(_ name: String, _ value: String) -> Dynamic {
    ["name": .string(name), "value": .string(value)]
  }

  private static func mount(_ volume: String, at folder: String) -> Dynamic {
    ["name": .string(volume), "mountPath": .string(folder), "readOnly": true]
  }
}
