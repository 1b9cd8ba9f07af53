import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectTestSupport
import Testing

/// Reads that name a peer, where a service here has the same name.
@Suite struct ImportedServiceTests {
  private let store = StateStore()

  init() {
    for (index, peer) in [(UInt64(1), ""), (2, "east")] {
      var request = RegisterRequest()
      (request.node, request.address, request.peerName) = ("n", "192.0.2.\(index)", peer)
      var service = NodeService()
      (service.id, service.service, service.address) = ("web", "web", "198.51.100.1")
      service.connect.value.native = true
      request.service = service
      store.apply(index: index, .register(request))
    }
  }

  @Test(arguments: [(UInt64(1), ""), (2, "east")]) func theyShowWhatItShares(index: UInt64, peer: String) {
    let state = store.current
    var owners = CatalogServiceNodes(address: "198.51.100.1")
    owners.peer = peer
    var answers = [owners.evaluate(state)]
    for connect in [false, true] {
      var catalog = CatalogServiceNodes(service: "web", connect: connect)
      catalog.peer = peer
      var health = HealthServiceNodes(service: "web", connect: connect)
      health.peer = peer
      answers += [catalog.evaluate(state), health.evaluate(state)]
    }
    for answer in answers {
      #expect(answer.value.map(\.node.value.address) == ["192.0.2.\(index)"] && answer.index == index)
    }
  }

  static let rights: [(Set<Permission>, Int)] = [
    ([.serviceRead("web"), .nodeRead("n")], 0), ([.serviceReadAll], 0), ([.serviceReadAll, .nodeReadAll], 1),
    ([.serviceWriteAny], 1),
  ]

  /// The name of a service here gives no right to one elsewhere.
  @Test(arguments: rights) func whoMayReadAllMaySeeThem(allowed: Set<Permission>, count: Int) throws {
    let reader = try RequestAuthorization("secret", in: .default, Allowing(allowed)).reader()
    var query = HealthServiceNodes(service: "web")
    query.peer = "east"
    #expect(try query.answer(store.current, for: reader).result.value.count == count)
  }

  @Test func preparedQueriesFindIt() {
    var query = PreparedQuery()
    query.service.service = "web"
    query.service.peer = "east"
    let search = PreparedQueryExecuteRemote(query, limit: 0, connect: false)
    let found = search.evaluate(store.current).value
    #expect(found.instances.map(\.node.value.address) == ["192.0.2.2"])
    #expect(found.peer == "east" && found.datacenter == "")
  }
}
