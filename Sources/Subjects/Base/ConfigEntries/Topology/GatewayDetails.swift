package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The services behind a gateway with their instances, for the UI.
package struct GatewayServiceDump: NamespacedQuery {
  package static let method = "Internal.GatewayServiceDump"
  package var gateway: String

  package init(gateway: String) { self.gateway = gateway }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[LinkedInstance]> {
    state.details(behind: gateway) { link in
      let instances = state.read(in: link.service.scope) { $0.healthServiceNodes(link.service.name) }
      let found = instances.value.map { LinkedInstance(link, $0) }
      return QueryResult(
        index: instances.index, value: found.isEmpty ? [LinkedInstance(link)] : found, watch: instances.watch)
    }
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(gateway) }

  package var request: ServiceSpecificRequest { ServiceSpecificRequest(gateway) }
  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(gateway: request.requiredName(of: "gateway"))
  }

  package typealias Response = IndexedReply<LinkedInstancesContent>
}

package enum LinkedInstancesContent: IndexedContent {
  package typealias Value = [LinkedInstance]
  package static let schema = describe("structs.IndexedServiceDump", "Dump", .neverNil)
}

/// An instance of a service behind a gateway; node and service are unset if the service has no instances.
package struct LinkedInstance: Record, Guarded {
  package private(set) var link: GatewayService?
  private var node: Row<Node>?
  private var service: Row<NodeService>?
  private var checks: [Row<HealthCheck>] = []

  package init() {}

  init(_ link: GatewayService, _ instance: ServiceInstance? = nil) {
    self.link = link
    node = instance?.node
    service = instance?.service
    checks = instance?.checks ?? []
  }

  package var instance: ServiceInstance? {
    guard let node, let service else { return nil }
    return ServiceInstance(node: node, service: service, checks: checks)
  }

  package func isVisible(to reader: Reader) -> Bool {
    (link?.isVisible(to: reader) ?? true) && (instance?.isVisible(to: reader) ?? true)
  }

  package static let schema = Schema<LinkedInstance>("structs.ServiceInfo") {
    $0.field("Node", \.node)
    $0.field("Service", \.service)
    $0.field("Checks", \.checks)
    $0.field("GatewayService", \.link)
  }
}

/// The intentions of the services behind a gateway, in order of precedence.
package struct GatewayIntentions: NamespacedQuery {
  package static let method = "Internal.GatewayIntentions"
  package static var needsMesh: Bool { true }
  package var gateway: String

  package init(gateway: String) { self.gateway = gateway }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<IndexedIntentions> {
    state.details(behind: gateway) { link in
      state.read(in: link.service.scope) { $0.intentions(about: link.service.name, as: .destination) }
    }.map { found in
      var known: Set<[String]> = []
      return IndexedIntentions(
        found.filter { known.insert([$0.sourcePeer, $0.source.label, $0.destination.label]).inserted }.inOrder())
    }
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(gateway) }

  package var request: IntentionQueryRequest {
    var request = IntentionQueryRequest()
    request.match = IntentionQueryMatch(
      type: IntentionSide.destination.rawValue, entries: [IntentionMatchEntry(name: gateway)])
    return request
  }

  package init(request: IntentionQueryRequest) throws(ServerError) {
    guard let name = request.match?.entries.first?.name, request.match?.entries.count == 1 else {
      throw .invalid("the request must name exactly one gateway")
    }
    self.init(gateway: name)
  }

  package typealias Response = IndexedIntentions
}

extension StateSnapshot {
  /// Collects a result for each service behind a gateway.
  fileprivate func details<Element>(
    behind gateway: String, _ find: (GatewayService) -> QueryResult<[Element]>
  ) -> QueryResult<[Element]> {
    let links = gatewayServices(gateway)
    var result = QueryResult<[Element]>(index: links.index, value: [], watch: links.watch)
    for link in links.value {
      let found = find(link)
      result.index = max(result.index, found.index)
      result.value += found.value
      result.watch += found.watch
    }
    return result
  }
}
