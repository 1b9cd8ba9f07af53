import Model

/// The custom resources that concern Gateways. The raw value is the plural.
enum GatewayCollection: String, Sendable, CaseIterable {
  case classes = "gatewayclasses"
  case gateways
  case httpRoutes = "httproutes"
  case tcpRoutes = "tcproutes"
  case grants = "referencegrants"
  case backendTLSPolicies = "backendtlspolicies"
  case classConfigs = "gatewayclassconfigs"
  case policies = "gatewaypolicies"

  var group: String { [.classConfigs, .policies].contains(self) ? "consul.hashicorp.com" : GatewayPlan.group }
}

/// Everything from which a `GatewayPlan` follows.
struct GatewayInputs {
  /// A collection is absent if its definition is not installed.
  var objects: [GatewayCollection: [KubernetesObject]] = [:] { didSet { grants = ReferenceGrants(self[.grants]) } }
  private(set) var grants = ReferenceGrants()
  /// The labels of each namespace.
  var namespaces: [String: [String: String]] = [:]
  var services: [KubernetesService] = []
  var slices: [ServiceEndpoints] = []
  var meshPods: [MeshPod] = []
  /// Empty unless backends without a sidecar are allowed.
  var allPods: [PodAddresses] = []
  /// Where the catalog's services with a sidecar listen. It is needed only if a `PlainBackend` leaves the cluster.
  var meshPorts: Set<ServiceAddress> = []
  /// The Secrets that exist, of those that listeners may use. By `namespace/name`.
  var secrets: [String: Result<ListenerCertificate, ObjectProblem>] = [:]
  /// The service account of each Gateway that has been started, by the key of the Gateway.
  var accounts: [String: KubernetesObject] = [:]

  var settings = GatewayWorkloadSettings()
  /// The namespace of the controller.
  var installation = ""
  /// The names of the chart's gateways.
  var reservedNames: [String] = []

  subscript(collection: GatewayCollection) -> [KubernetesObject] { objects[collection] ?? [] }
}
