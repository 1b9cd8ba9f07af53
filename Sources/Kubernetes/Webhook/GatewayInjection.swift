import Model

/// Adds the settings for reaching the servers to a gateway's pod. The pod template omits them, so it does not have to
/// change when the servers' CA changes.
enum GatewayInjection {
  /// JSON Patch (RFC 6902).
  static func patch(_ pod: KubernetesObject, _ settings: InjectionSettings) throws(ObjectProblem) -> [Dynamic] {
    var containers = pod.spec.items("containers")
    guard pod.isGateway, let index = containers.firstIndex(where: { $0.text("name") == "gateway" }) else {
      throw ObjectProblem(
        "a gateway's pod needs a service account \(GatewayDefinition.accountPrefix)NAME, and a container named gateway")
    }
    // The pod is a copy of one that was already completed, for example from a backup.
    if containers[index]["command"] != nil { return [] }
    let proxy = ProxyContainer(settings: settings)
    containers[index] = proxy.running(
      "$(POD_NAME)", in: .default, adminPort: GatewayDefinition.adminPort, as: containers[index])
    var annotations = pod.annotations
    annotations[ProxyContainer.authorityAnnotation] = proxy.usesTLS ? settings.authorities : nil
    let changes: KeyValuePairs<String, Dynamic> = [
      "/spec/containers": .array(containers), "/spec/volumes": .array(pod.spec.items("volumes") + proxy.volumes),
      "/metadata/annotations": Dynamic(texts: annotations),
    ]
    var patch: [Dynamic] = changes.map { ["op": "add", "path": .string($0), "value": $1] }
    // The chart sets this field so that Kubernetes rejects any pod that has bypassed this webhook.
    if pod.spec["overhead"] != nil, pod.spec.text("runtimeClassName").isEmpty {
      patch.append(["op": "remove", "path": "/spec/overhead"])
    }
    return patch
  }
}
