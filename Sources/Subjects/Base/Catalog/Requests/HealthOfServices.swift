package import Model
package import ProconsulKernel
package import ProconsulStore

/// The instances of many services with their nodes and checks, ordered by service.
package struct HealthOfServices: LastGoodQuery, DescribedQuery, NamespacedQuery {
  package typealias Reply = [ServiceInstance]
  package static let method = "Health.ManyServices"
  /// The maximum number of service names in a query. Each name needs its own watch.
  package static let namesMax = 1000

  /// Empty for all.
  package var names: [String] = []
  package var peer = ""
  package var peerOfCatalog: String { peer }
  /// The filter expression. A server applies it before sending the result to another agent.
  package var filter = ""

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]> {
    guard names.isEmpty else {
      var result = QueryResult<[ServiceInstance]>(index: 0, value: [], watch: [])
      for name in Set(names.map(\.folded)).sorted() {
        let instances = result.follow(state.healthServiceNodes(name, peer: peer))
        result.value += instances
      }
      return result
    }
    let entries = state.tables.services.index(Schemas.ServiceIndex.name).values(prefix: .of(peer, closed: true))
    return state.result(
      state.complete(entries, checks: true), following: IndexName.of(peer, IndexName.nodes),
      IndexName.of(peer, IndexName.services), IndexName.of(peer, IndexName.checks))
  }

  package var request: ReadArguments<Self> {
    var arguments = ReadArguments<Self>()
    arguments.query = self
    arguments.options.filter = filter
    return arguments
  }

  package init(request: ReadArguments<Self>) throws(ServerError) {
    self = request.query
    filter = request.options.filter
    if names.count > Self.namesMax { throw .invalid("a query can name at most \(Self.namesMax) services") }
  }

  package typealias Response = IndexedCheckServiceNodes

  package static let arguments = describe("ManyServicesRequest") {
    $0.field("ServiceNames", \.query.names)
    $0.field("PeerName", \.query.peer)
  }
}
