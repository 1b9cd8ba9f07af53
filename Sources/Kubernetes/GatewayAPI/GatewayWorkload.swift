package import Model

/// The settings for the workload that runs each Gateway.
package struct GatewayWorkloadSettings: Sendable {
  package var serviceType = "LoadBalancer"
  package var replicas = 1
  /// The proxy's `resources`.
  package var resources: Dynamic = [:]
  /// Whether routes may lead to endpoints without a sidecar.
  package var allowsPlainBackends = false
  /// The GatewayClassConfig that has changed these settings.
  var configName: String?
  var nodeSelector: [String: String] = [:]
  var tolerations: [Dynamic] = []
  /// The annotations that are copied from a Gateway to its Service.
  var copiedAnnotations: [String] = []

  package init() {}
}

/// The service account, Secret, Deployment and Service of a Gateway. The webhook completes its pods.
struct GatewayWorkload {
  private static let label = Annotations.prefix + "gateway"
  /// The annotation on the service account that holds `GatewayWorkloadSettings.configName`.
  static let configAnnotation = Annotations.prefix + "gateway-class-config"

  let gateway: PlannedGateway
  let injection: InjectionSettings
  /// The API version of the Gateway.
  let apiVersion: String

  private var settings: GatewayWorkloadSettings { gateway.settings }
  private var selector: [String: String] { [Self.label: gateway.object.name] }
  private var infrastructure: Dynamic { gateway.object.spec.member("infrastructure") }
  private var labels: [String: String] {
    infrastructure.texts("labels").merging(selector) { $1 }.merging([
      GatewayPlan.group + "/gateway-name": gateway.object.name
    ]) { $1 }
  }

  /// The key of the Gateway that an object was created for.
  static func gatewayKey(of object: KubernetesObject) -> String { "\(object.namespace)/\(object.labels[label] ?? "")" }

  private func object(_ name: String, annotations: [String: String] = [:], spec: Dynamic? = nil) -> KubernetesObject {
    let metadata: Dynamic = [
      "name": .string(name), "namespace": .string(gateway.object.namespace), "labels": Dynamic(texts: labels),
      "annotations": Dynamic(texts: annotations.merging(infrastructure.texts("annotations")) { $1 }),
      "ownerReferences": [gateway.object.ownerReference(apiVersion: apiVersion, kind: "Gateway")],
    ]
    var json: Dynamic = ["metadata": metadata]
    json.set("spec", spec)
    return KubernetesObject(json)
  }

  var account: KubernetesObject {
    object(gateway.definition.account, annotations: settings.configName.map { [Self.configAnnotation: $0] } ?? [:])
  }

  /// A Secret with copies of all listeners' certificates. The pods mount only this Secret, so they keep running when
  /// listeners change, and certificates can come from other namespaces. It omits the Gateway's annotations, because
  /// other controllers use annotations to replicate Secrets.
  var secret: KubernetesObject {
    var metadata = object(gateway.definition.account).json.member("metadata")
    metadata.set("annotations", nil)
    metadata.set("labels", Dynamic(texts: selector))
    return KubernetesObject(["metadata": metadata, "data": Dynamic(texts: gateway.certificateFiles)])
  }

  var service: KubernetesObject {
    let ports: [Dynamic] = gateway.ports.map {
      [
        "name": .string("port-\($0)"), "port": Dynamic(integer: $0), "targetPort": Dynamic(integer: $0),
        "protocol": "TCP",
      ]
    }
    return object(
      gateway.object.name,
      annotations: gateway.object.annotations.filter { settings.copiedAnnotations.contains($0.key) },
      spec: ["type": .string(settings.serviceType), "selector": Dynamic(texts: selector), "ports": .array(ports)])
  }

  var deployment: KubernetesObject {
    let mount: Dynamic = [
      "name": "certificates", "mountPath": .string(PlannedGateway.certificateFolder), "readOnly": true,
    ]
    let volume: Dynamic = ["name": "certificates", "secret": ["secretName": .string(gateway.definition.account)]]
    var container: Dynamic = [
      "name": "gateway", "image": .string(injection.image), "resources": settings.resources,
      "volumeMounts": [mount],
      "terminationMessagePolicy": "FallbackToLogsOnError",
      // Keep serving until the Service no longer routes to this pod.
      "lifecycle": ["preStop": ["sleep": ["seconds": 5]]],
      "securityContext": [
        "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": ["drop": ["ALL"]],
      ],
    ]
    if !injection.pullPolicy.isEmpty { container.set("imagePullPolicy", .string(injection.pullPolicy)) }
    let security: Dynamic = [
      "runAsUser": 100, "runAsGroup": 1000, "runAsNonRoot": true, "seccompProfile": ["type": "RuntimeDefault"],
      // Allows binding ports 80 and 443. Kubernetes classifies this sysctl as safe.
      "sysctls": [["name": "net.ipv4.ip_unprivileged_port_start", "value": "0"]],
    ]
    let managed = injection.placement.podLabel
    let template: Dynamic = [
      "metadata": ["labels": Dynamic(texts: labels.merging([managed.key: managed.value]) { $1 })],
      "spec": [
        "serviceAccountName": .string(gateway.definition.account), "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "securityContext": security, "containers": [container], "volumes": [volume],
        "nodeSelector": Dynamic(texts: settings.nodeSelector), "tolerations": .array(settings.tolerations),
      ],
    ]
    return object(
      gateway.object.name,
      spec: [
        "replicas": Dynamic(integer: settings.replicas), "selector": ["matchLabels": Dynamic(texts: selector)],
        "template": template,
      ])
  }
}
