import Model

/// A GatewayClass with our controller's name. Its `parametersRef` may name a GatewayClassConfig of consul-k8s.
struct PlannedClass {
  let object: KubernetesObject
  private(set) var accepted = Condition.met("Accepted")
  private(set) var settings: GatewayWorkloadSettings
  /// Whether the class names a GatewayClassConfig, but the cluster no longer has that kind of resource.
  private(set) var hasLostConfig = false

  init(_ object: KubernetesObject, _ inputs: GatewayInputs) {
    self.object = object
    settings = inputs.settings
    guard let reference = object.spec["parametersRef"] else { return }
    let name = reference.text("name")
    let group = GatewayCollection.classConfigs.group
    if reference.text("group") != group || reference.text("kind") != "GatewayClassConfig" {
      refuse("parametersRef can only name a GatewayClassConfig of \(group)")
    } else if inputs.objects[.classConfigs] == nil {
      hasLostConfig = true
      accepted = .met("Accepted", "the cluster has no GatewayClassConfigs, so the chart's gatewayAPI settings apply")
    } else if let config = inputs[.classConfigs].first(where: { $0.name == name }) {
      apply(config)
    } else {
      refuse("there is no GatewayClassConfig \(name)")
    }
  }

  private mutating func refuse(_ reason: String) {
    accepted = .failed(
      "Accepted", "InvalidParameters",
      "\(reason); remove the parametersRef of the class \(object.name) to use the chart's gatewayAPI settings")
  }

  private mutating func apply(_ config: KubernetesObject) {
    let spec = config.spec
    let deployment = spec.member("deployment")
    settings.configName = config.name
    settings.serviceType = spec["serviceType"]?.string ?? settings.serviceType
    let wanted = deployment.integer("defaultInstances") ?? settings.replicas
    settings.replicas = min(
      max(wanted, deployment.integer("minInstances") ?? 0), deployment.integer("maxInstances") ?? .max)
    settings.resources = deployment["resources"] ?? settings.resources
    settings.nodeSelector = spec.texts("nodeSelector")
    settings.tolerations = spec.items("tolerations")
    settings.copiedAnnotations = spec.member("copyAnnotations").items("service").compactMap(\.string)
    let ignored = spec.members(besides: ["serviceType", "deployment", "nodeSelector", "tolerations", "copyAnnotations"])
    if !ignored.isEmpty {
      accepted = .met(
        "Accepted", "these fields of its GatewayClassConfig are ignored: \(ignored.joined(separator: ", "))")
    }
  }
}
