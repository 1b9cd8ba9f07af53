import ConsulClient
import Model

/// Maps the objects of a Kubernetes cluster to partitions, namespaces and names on the servers.
package struct Placement: Sendable {
  /// The prefix of an installation that is alone in its datacenter. With it, names match those of consul-k8s.
  package static let usualPrefix = "consul"
  static let backendNodePrefix = "k8s-gateway-backends"

  /// The name prefix of the installation's auth method and policies. A prefix other than `usualPrefix` is also part of
  /// its node names.
  package var prefix = usualPrefix
  /// The installation's partition; nil if requests specify no partition.
  package var partition: String?
  /// The mapping of namespaces; nil if everything is in the default namespace, and requests specify no namespace.
  package var mirror: NamespaceMirror?
  /// The terminating gateways of the chart. They are in the default namespace, and so are their entries.
  package var terminatingGateways: [String] = []
  /// The ingress gateways of the chart. They and their entries are also in the default namespace.
  package var ingressGateways: [String] = []
  /// Whether the servers replicate their config entries from a primary datacenter.
  package var hasEntriesInPrimary = false
  /// The Kubernetes namespaces whose pods are excluded from the mesh. `*` stands for all namespaces.
  package var deniedNamespaces: [String] = []

  package init() {}

  var hasTenancy: Bool { partition != nil || mirror != nil }
  var isUsual: Bool { prefix == Self.usualPrefix }
  /// The default namespace of the partition.
  var home: Scope { Scope(partition: partition ?? "") }

  /// A suffix for node names. Without it, clusters whose nodes have the same names would replace each other's
  /// instances.
  private var qualifier: String { isUsual ? "" : "-\(prefix)" }
  var syncNode: String { "k8s-sync" + qualifier }
  /// The catalog node that holds the endpoints of route backends without a sidecar.
  var backendNode: String { Self.backendNodePrefix + qualifier }
  /// - Parameter name: the name of a Kubernetes node.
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

  /// - Parameter client: a client that already specifies the partition.
  func client(_ client: ConsulClient, in scope: Scope) -> ConsulClient {
    mirror == nil ? client : client.inNamespace(scope.namespace)
  }

  /// Creates a namespace unless it exists. Nothing deletes it, since it may hold more than the controller wrote.
  func create(_ scope: Scope, _ client: ConsulClient) async throws {
    guard let mirror, !scope.isDefaultNamespace, scope.nameProblem == nil,
      try await client.namespaces.read(scope.namespace) == nil
    else { return }
    var namespace = Namespace(name: scope.namespace)
    namespace.description = "Mirrors a Kubernetes namespace"
    namespace.meta = StringMap([:], adding: [.externalSource: "kubernetes"])
    namespace.defaults.policies = mirror.discoveryPolicy.map { [ACLLink(id: "", name: $0)] } ?? []
    try await client.namespaces.write(namespace)
  }
}

/// Maps each Kubernetes namespace to its own namespace on the servers.
package struct NamespaceMirror: Sendable {
  /// The prefix that is added to the name of the Kubernetes namespace.
  let prefix: String
  /// The Kubernetes namespace of the installation. Only its resources may write intentions for other namespaces.
  let installation: String
  /// The default policy of the created namespaces, which lets their pods discover other services. Nil without ACLs.
  let discoveryPolicy: String?

  /// - Parameter authMethod: empty without ACLs.
  package init(prefix: String, installation: String, authMethod: String) {
    self.prefix = prefix
    self.installation = installation
    discoveryPolicy = authMethod.isEmpty ? nil : Self.discoveryPolicy(beside: authMethod)
  }

  static func discoveryPolicy(beside authMethod: String) -> String { "\(authMethod)-discovery" }
}
