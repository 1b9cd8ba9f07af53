import Model

/// A service instance with its readiness check, on a node that has no agent.
struct CatalogInstance: Sendable, Equatable {
  struct Key: Hashable, Sendable {
    let node: String
    let scope: Scope
    let id: String
  }

  static let checkType = "kubernetes-readiness"

  let node: String
  var service: NodeService
  /// Nil if it has no check.
  var readiness: Readiness?

  struct Readiness: Sendable, Equatable {
    var isReady: Bool
    var reason: String
  }

  /// The catalog ignores case.
  var key: Key { Key(node: node.lowercased(), scope: service.scope, id: service.id.lowercased()) }
  var isReady: Bool { readiness?.isReady == true }
  var isProxy: Bool { service.kind == ServiceKind.connectProxy }
  /// The name under which callers know it.
  var meshName: ServiceName {
    ServiceName(isProxy ? service.proxy.value.destinationServiceName : service.service, in: service.scope)
  }

  /// The body of `/v1/catalog/register`.
  func registration(nodeAddress: String, cluster: String) -> RegisterRequest {
    var request = RegisterRequest()
    request.node = node
    request.address = nodeAddress
    request.nodeMeta = StringMap(
      [:], adding: [.syntheticNode: "true", .externalSource: "kubernetes", .cluster: cluster])
    request.service = service
    request.check = readiness.map { readiness in
      var check = HealthCheck()
      check.checkID = "\(service.meta[.namespace] ?? "")/\(service.id)"
      check.name = "Kubernetes Readiness Check"
      check.type = Self.checkType
      check.serviceID = service.id
      check.scope = service.scope
      check.status = readiness.isReady ? "passing" : "critical"
      check.output = readiness.reason
      return check
    }
    return request
  }

  /// The instances of a cluster on a node as `/v1/internal/ui/nodes` lists it, without what servers add to a registration.
  static func all(on node: Dynamic, cluster: String) throws -> [CatalogInstance] {
    let checks = node.items("Checks").filter { $0.text("Type") == checkType }
    let checksByService = Dictionary(
      checks.map { (ServiceName($0.text("ServiceID"), in: Scope.default.with(namespace: $0.text("Namespace"))), $0) }
    ) { first, _ in first }
    return try node.items("Services").filter { $0.texts("Meta")[MetaKey.cluster.rawValue] == cluster }.map { json in
      var service = try NodeService(from: json, DecodingContext())
      service.createIndex = 0
      service.modifyIndex = 0
      service.taggedAddresses = service.taggedAddresses.filter { !$0.key.hasPrefix("consul-virtual") }
      let readiness = checksByService[ServiceName(service.id, in: service.scope.with(partition: ""))].map {
        Readiness(isReady: $0.text("Status") == "passing", reason: $0.text("Output"))
      }
      return CatalogInstance(node: node.text("Node"), service: service, readiness: readiness)
    }
  }
}
