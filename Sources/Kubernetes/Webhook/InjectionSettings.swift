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
  package var authorities = ""
  package var serverName = ""
  /// Empty without ACLs.
  package var authMethod = ""
  /// Those whose pods may join the mesh; empty for all.
  package var namespaces: [String] = []
  package var mirror: NamespaceMirror?
  package var isTransparentByDefault = true
  /// The sidecar's `resources`.
  package var resources: Dynamic = [:]

  package init() {}

  var ownership: ServiceOwnership {
    ServiceOwnership(usesACLs: !authMethod.isEmpty, namespaces: namespaces, mirror: mirror)
  }
}
