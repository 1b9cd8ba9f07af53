import Model

/// What the container of a sidecar or gateway needs to reach the servers.
struct ProxyContainer {
  static let authorityAnnotation = Annotations.prefix + "ca-certificate"
  private static let authorityVolume = "consul-proxy-ca"
  private static let identityVolume = "consul-proxy-identity"
  private static let authorityFolder = "/var/run/consul-ca"
  private static let identityFolder = "/var/run/consul-identity"

  let settings: InjectionSettings

  var usesTLS: Bool { !settings.authorities.isEmpty }
  private var logsIn: Bool { !settings.authMethod.isEmpty }

  /// - Parameter id: the ID of the proxy's registration. A pod of a Deployment has no name yet, but the kubelet
  ///   replaces `$(POD_NAME)`.
  func running(_ id: String, in scope: Scope, adminPort: Int, flags own: [String] = [], as container: Dynamic)
    -> Dynamic
  {
    var flags = [
      "-node-name=\(settings.placement.node("$(NODE_NAME)"))", "-proxy-id=\(id)",
      "-admin-bind=[$(POD_IP)]:\(adminPort)", "-drain-time=5s",
    ]
    flags += own + settings.servers.map { "-server=\($0)" }
    var mounts = container.items("volumeMounts") + authorityMounts
    if logsIn {
      flags += [
        "-login-method=\(settings.authMethod)", "-login-bearer-token-file=\(Self.identityFolder)/token",
        "-login-meta=pod=$(POD_NAMESPACE)/$(POD_NAME)", "-login-meta=pod-uid=$(POD_UID)",
      ]
      mounts.append(Self.mount(Self.identityVolume, at: Self.identityFolder))
    } else if !scope.isDefaultNamespace {
      // A sidecar logs in to the default namespace, and then works in the namespace of its token.
      flags.append("-namespace=\(scope.namespace)")
    }
    let fields: KeyValuePairs = [
      "NODE_NAME": "spec.nodeName", "POD_NAME": "metadata.name", "POD_NAMESPACE": "metadata.namespace",
      "POD_UID": "metadata.uid", "POD_IP": "status.podIP",
    ]
    let facts = fields.map { name, path -> Dynamic in
      ["name": .string(name), "valueFrom": ["fieldRef": ["fieldPath": .string(path)]]]
    }
    let ready: Dynamic = ["path": "/ready", "port": Dynamic(integer: adminPort)]
    var container = container
    container.set("command", Dynamic(texts: ["consul", "connect", "proxy"] + flags))
    container.set("env", .array(facts + apiVariables))
    container.set("volumeMounts", .array(mounts))
    // A restart does not bring the servers back, so the probe is patient.
    container.set("startupProbe", ["httpGet": ready, "periodSeconds": 1, "failureThreshold": 3600])
    container.set("readinessProbe", ["httpGet": ready, "periodSeconds": 5, "timeoutSeconds": 3])
    return container
  }

  /// The CA comes from an annotation, so that no namespace needs a copy of it. The sidecar has its own token, because the pod
  /// may mount none.
  var volumes: [Dynamic] {
    let annotation = "metadata.annotations['\(Self.authorityAnnotation)']"
    let authority: Dynamic = [
      "name": .string(Self.authorityVolume),
      "downwardAPI": ["items": [["path": "ca.pem", "fieldRef": ["fieldPath": .string(annotation)]]]],
    ]
    let identity: Dynamic = [
      "name": .string(Self.identityVolume), "projected": ["sources": [["serviceAccountToken": ["path": "token"]]]],
    ]
    return (usesTLS ? [authority] : []) + (logsIn ? [identity] : [])
  }

  var apiVariables: [Dynamic] {
    let all = [
      ("CONSUL_HTTP_ADDR", settings.apiAddress), ("CONSUL_CACERT", usesTLS ? "\(Self.authorityFolder)/ca.pem" : ""),
      ("CONSUL_TLS_SERVER_NAME", settings.serverName), ("CONSUL_PARTITION", settings.placement.partition ?? ""),
    ]
    return all.filter { !$0.1.isEmpty }.map(Self.variable)
  }

  var authorityMounts: [Dynamic] { usesTLS ? [Self.mount(Self.authorityVolume, at: Self.authorityFolder)] : [] }

  static func variable(_ name: String, _ value: String) -> Dynamic {
    ["name": .string(name), "value": .string(value)]
  }

  private static func mount(_ volume: String, at folder: String) -> Dynamic {
    ["name": .string(volume), "mountPath": .string(folder), "readOnly": true]
  }
}
