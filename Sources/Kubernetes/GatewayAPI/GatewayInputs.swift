import Model

/// The custom resources that are relevant to Gateways. The raw value is the plural name.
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

extension [GatewayCollection: String] {
  /// Names a class, a Gateway or a route, given the API version of each collection.
  func reference(to object: KubernetesObject, in collection: GatewayCollection) -> ObjectReference {
    let route = RouteKind.allCases.first { $0.collection == collection }
    let kind = route?.rawValue ?? (collection == .classes ? "GatewayClass" : "Gateway")
    return ObjectReference(ObjectKind(self[collection] ?? "", kind, plural: collection.rawValue), object)
  }
}

/// All inputs from which a `GatewayPlan` is derived.
struct GatewayInputs {
  /// A collection is absent if its definition is not installed.
  var objects: [GatewayCollection: [KubernetesObject]] = [:] { didSet { grants = ReferenceGrants(self[.grants]) } }
  private(set) var grants = ReferenceGrants()
  /// The labels of each namespace.
  var namespaces: [String: [String: String]] = [:]
  var services: [KubernetesService] = []
  var slices: [ServiceEndpoints] = []
  var meshPods: [MeshPod] = []
  /// The addresses of all pods. Empty unless backends without a sidecar are allowed.
  var allPods: [PodAddresses] = []
  /// The addresses of the catalog's services that have a sidecar. Only needed if a `PlainBackend` has endpoints outside
  /// the cluster.
  var meshPorts: Set<ServiceAddress> = []
  /// The existing Secrets that listeners are allowed to use, by `namespace/name`.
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
