import ConsulClient
package import Model

/// What the webhook gives every pod.
package struct InjectionSettings: Sendable {
  package var image = ""
  /// Empty for the default of Kubernetes.
  package var pullPolicy = ""
  /// The values of `-server`.
  package var servers: [String] = []
  /// The URL of the HTTP API.
  package var apiAddress = ""
  /// PEM; empty without TLS.
  var authorities = ""
  /// The file from which `authorities` is read.
  package var authorityFile: String?
  package var serverName = ""
  /// Empty without ACLs.
  package var authMethod = ""
  /// Those whose pods may join the mesh; empty for all.
  package var namespaces: [String] = []
  package var placement = Placement()
  package var isTransparentByDefault = true
  /// Annotations, without their prefix, for pods that do not have them.
  package var defaultAnnotations: [String: String] = [:]
  /// The sidecar's `resources`.
  package var resources: Dynamic = [:]

  package init() {}

  /// With a cloud query, `apiAddress` has only a scheme and a port.
  var hasAPIHost: Bool { !apiAddress.contains("//:") }

  /// A copy of the settings with the current CAs. The kubelet replaces the file when they are renewed.
  func current() throws -> InjectionSettings {
    var settings = self
    if let authorityFile { settings.authorities = try FileReader.readTrimmed(authorityFile) + "\n" }
    return settings
  }

  /// The patch stores these annotations in the pod, so that a later change of the defaults leaves running pods alone.
  func addingDefaults(to pod: KubernetesObject) -> KubernetesObject {
    let defaults = defaultAnnotations.map { (Annotations.prefix + $0.key, $0.value) }
    var metadata = pod.json.member("metadata")
    metadata.set("annotations", Dynamic(texts: pod.annotations.merging(defaults) { own, _ in own }))
    var json = pod.json
    json.set("metadata", metadata)
    return KubernetesObject(json)
  }

  var ownership: ServiceOwnership {
    ServiceOwnership(usesACLs: !authMethod.isEmpty, namespaces: namespaces, placement: placement)
  }
}
