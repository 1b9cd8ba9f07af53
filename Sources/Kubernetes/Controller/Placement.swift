import ConsulClient
import Model

/// Where the objects of a Kubernetes cluster are at the servers.
package struct Placement: Sendable {
  /// The prefix of an installation that has the datacenter to itself. Its names are those of consul-k8s.
  package static let usualPrefix = "consul"
  static let backendNodePrefix = "k8s-gateway-backends"

  /// Begins the names of its auth method and policies. Any but the usual one is also part of the names of its nodes.
  package var prefix = usualPrefix
  /// Nil if no request names one.
  package var partition: String?
  /// Nil if everything is in the default namespace, and no request names one.
  package var mirror: NamespaceMirror?
  /// The terminating gateways of the chart. They are in the default namespace, and so are their entries.
  package var terminatingGateways: [String] = []
  /// The same holds for its ingress gateways.
  package var ingressGateways: [String] = []
  /// Whether the servers replicate their config entries from a primary datacenter.
  package var hasEntriesInPrimary = false
  /// The Kubernetes namespaces whose pods have no place in the mesh. `*` stands for all.
  package var deniedNamespaces: [String] = []

  package init() {}

  var hasTenancy: Bool { partition != nil || mirror != nil }
  var isUsual: Bool { prefix == Self.usualPrefix }
  /// The default namespace of the partition.
  var home: Scope { Scope(partition: partition ?? "") }

  /// Clusters have nodes of the same name, and would replace each other's instances there.
  private var qualifier: String { isUsual ? "" : "-\(prefix)" }
  var syncNode: String { "k8s-sync" + qualifier }
  /// Has the endpoints of the Services without a sidecar that routes lead to.
  var backendNode: String { Self.backendNodePrefix + qualifier }
  /// - Parameter name: of a node of Kubernetes.
  func node(_ name: String) -> String { "\(name)\(qualifier)-virtual" }

  /// The label of the pods that this installation's controller registers.
  var podLabel: (key: String, value: String) {
    (Annotations.prefix + "connect-inject-managed-by", "proconsul" + qualifier)
  }

  func scope(of namespace: String) -> Scope { home.with(namespace: mirror.map { $0.prefix + namespace } ?? "") }

  /// - Throws: if the prefix makes the name too long.
  func validScope(of namespace: String) throws(ObjectProblem) -> Scope {
    if let problem = scope(of: namespace).nameProblem { throw ObjectProblem("metadata.namespace: \(problem)") }
    return scope(of: namespace)
  }

  /// - Parameter client: it names the partition already.
  func client(_ client: ConsulClient, in scope: Scope) -> ConsulClient {
    mirror == nil ? client : client.inNamespace(scope.namespace)
  }

  /// Creates the namespaces that do not exist. Nothing deletes them, since they may hold more than the controller wrote.
  func create(_ scopes: some Sequence<Scope>, _ client: ConsulClient) async throws {
    guard let mirror else { return }
    for scope in Set(scopes) where !scope.isDefaultNamespace && scope.nameProblem == nil {
      guard try await client.namespaces.read(scope.namespace) == nil else { continue }
      var namespace = Namespace(name: scope.namespace)
      namespace.description = "Mirrors a Kubernetes namespace"
      namespace.meta = StringMap([:], adding: [.externalSource: "kubernetes"])
      namespace.defaults.policies = mirror.discoveryPolicy.map { [ACLLink(id: "", name: $0)] } ?? []
      try await client.namespaces.write(namespace)
    }
  }
}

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
}
