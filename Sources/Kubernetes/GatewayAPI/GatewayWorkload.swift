package import Model

/// What each Gateway gets to run.
package struct GatewayWorkloadSettings: Sendable {
  package var serviceType = "LoadBalancer"
  package var replicas = 1
  /// The proxy's `resources`.
  package var resources: Dynamic = [:]

  package init() {}
}

/// The service account, Deployment and Service of a Gateway. The webhook completes its pods.
struct GatewayWorkload {
  private static let label = Annotations.prefix + "gateway"

  let gateway: PlannedGateway
  let settings: GatewayWorkloadSettings
  let injection: InjectionSettings
  /// Of the Gateway.
  let apiVersion: String

  private var selector: [String: String] { [Self.label: gateway.object.name] }
  private var infrastructure: Dynamic { gateway.object.spec.member("infrastructure") }
  private var labels: [String: String] {
    infrastructure.texts("labels").merging(selector) { $1 }.merging([
      GatewayPlan.group + "/gateway-name": gateway.object.name
    ]) { $1 }
  }

  /// The key of the Gateway that an object was made for.
  static func gatewayKey(of object: KubernetesObject) -> String { "\(object.namespace)/\(object.labels[label] ?? "")" }

  private func object(_ name: String, spec: Dynamic?) -> KubernetesObject {
    let metadata: Dynamic = [
      "name": .string(name), "namespace": .string(gateway.object.namespace), "labels": Dynamic(texts: labels),
      "annotations": Dynamic(texts: infrastructure.texts("annotations")),
      "ownerReferences": [gateway.object.ownerReference(apiVersion: apiVersion, kind: "Gateway")],
    ]
    var json: Dynamic = ["metadata": metadata]
    json.set("spec", spec)
    return KubernetesObject(json)
  }

  var account: KubernetesObject { object(gateway.definition.account, spec: nil) }

  var service: KubernetesObject {
    let ports: [Dynamic] = gateway.ports.map {
      ["name": .string("port-\($0)"), "port": Dynamic(integer: $0), "protocol": "TCP"]
    }
    return object(
      gateway.object.name,
      spec: ["type": .string(settings.serviceType), "selector": Dynamic(texts: selector), "ports": .array(ports)])
  }

  var deployment: KubernetesObject {
    let mounts: [Dynamic] = gateway.secrets.enumerated().map {
      [
        "name": .string("certificate-\($0)"), "mountPath": .string("\(PlannedGateway.certificateFolder)/\($1)"),
        "readOnly": true,
      ]
    }
    // A Secret that is missing closes its own port, and no other.
    let volumes: [Dynamic] = gateway.secrets.enumerated().map {
      ["name": .string("certificate-\($0)"), "secret": ["secretName": .string($1), "optional": true]]
    }
    var container: Dynamic = [
      "name": "gateway", "image": .string(injection.image), "resources": settings.resources,
      "volumeMounts": .array(mounts),
      "terminationMessagePolicy": "FallbackToLogsOnError",
      // Until the Service no longer leads here.
      "lifecycle": ["preStop": ["sleep": ["seconds": 5]]],
      "securityContext": [
        "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": ["drop": ["ALL"]],
      ],
    ]
    if !injection.pullPolicy.isEmpty { container.set("imagePullPolicy", .string(injection.pullPolicy)) }
    let security: Dynamic = [
      "runAsUser": 100, "runAsGroup": 1000, "runAsNonRoot": true, "seccompProfile": ["type": "RuntimeDefault"],
      // For the ports 80 and 443. Kubernetes counts this setting as safe.
      "sysctls": [["name": "net.ipv4.ip_unprivileged_port_start", "value": "0"]],
    ]
    let managed = injection.placement.podLabel
    let template: Dynamic = [
      "metadata": ["labels": Dynamic(texts: labels.merging([managed.key: managed.value]) { $1 })],
      "spec": [
        "serviceAccountName": .string(gateway.definition.account), "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "securityContext": security, "containers": [container], "volumes": .array(volumes),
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
