import Model

/// Completes the pod of a gateway, whose template does not say how to reach the servers. So it need not change when their CA does.
enum GatewayInjection {
  /// JSON Patch (RFC 6902).
  static func patch(_ pod: KubernetesObject, _ settings: InjectionSettings) throws(ObjectProblem) -> [Dynamic] {
    var containers = pod.spec.items("containers")
    guard pod.isGateway, let index = containers.firstIndex(where: { $0.text("name") == "gateway" }) else {
      throw ObjectProblem(
        "a gateway's pod needs a service account \(GatewayDefinition.accountPrefix)NAME, and a container named gateway")
    }
    // A copy of a completed pod, as from a backup.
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
    // With this field, the chart keeps Kubernetes from accepting a pod that has not come through here.
    if pod.spec["overhead"] != nil, pod.spec.text("runtimeClassName").isEmpty {
      patch.append(["op": "remove", "path": "/spec/overhead"])
    }
    return patch
  }
}
