import ConsulClient
import Model

/// Gives each Kubernetes namespace a namespace of its own at the servers.
package struct NamespaceMirror: Sendable {
  /// Precedes the name of the Kubernetes namespace.
  let prefix: String
  /// The Kubernetes namespace of the installation. Only its resources may write intentions for other namespaces.
  let installation: String
  /// The default policy of the namespaces that are created, by which their pods discover others. Nil without ACLs.
  let discoveryPolicy: String?

  /// - Parameter authMethod: empty without ACLs.
  package init(prefix: String, installation: String, authMethod: String) {
    self.prefix = prefix
    self.installation = installation
    discoveryPolicy = authMethod.isEmpty ? nil : Self.discoveryPolicy(beside: authMethod)
  }

  static func discoveryPolicy(beside authMethod: String) -> String { "\(authMethod)-discovery" }

  /// Creates those that do not exist. Nothing deletes them, since they may hold more than the controller wrote.
  func create(_ scopes: some Sequence<Scope>, _ client: ConsulClient) async throws {
    for scope in Set(scopes) where !scope.isDefault && scope.nameProblem == nil {
      guard try await client.namespaces.read(scope.namespace) == nil else { continue }
      var namespace = Namespace(name: scope.namespace)
      namespace.description = "Mirrors a Kubernetes namespace"
      namespace.meta = StringMap([:], adding: [.externalSource: "kubernetes"])
      namespace.defaults.policies = discoveryPolicy.map { [ACLLink(id: "", name: $0)] } ?? []
      try await client.namespaces.write(namespace)
    }
  }
}

/// Without a mirror, everything is in the default namespace, and no request names one.
extension NamespaceMirror? {
  func scope(of namespace: String) -> Scope { map { Scope.default.with(namespace: $0.prefix + namespace) } ?? .default }

  /// - Throws: if the prefix makes the name too long.
  func validScope(of namespace: String) throws(ObjectProblem) -> Scope {
    if let problem = scope(of: namespace).nameProblem { throw ObjectProblem("metadata.namespace: \(problem)") }
    return scope(of: namespace)
  }

  func client(_ client: ConsulClient, in scope: Scope) -> ConsulClient {
    self == nil ? client : client.inNamespace(scope.namespace)
  }
}
