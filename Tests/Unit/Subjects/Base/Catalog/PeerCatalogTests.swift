import Model
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

private let id = "11111111-1111-1111-1111-111111111111"
private let peers = ["", "east", "west"]

/// What every row of a part of the catalog carries.
private func mark(_ peer: String) -> String { peer.isEmpty ? "here" : "from \(peer)" }

extension Catalog {
  /// Registers, with two commands, the same names in each part: a node with a service, its proxy and a check of each kind.
  fileprivate func registerEverywhere(_ peers: [String]) {
    for peer in peers {
      let mark = mark(peer)
      let meta: StringMap = ["mark": mark, "shared": "yes"]
      register(
        "n", peer: peer, id: id, meta: meta, service: service("web", tags: [mark]),
        checks: [check("alive", output: mark), check("c", .warning, service: "web", output: mark)])
      let proxy = service("web-proxy", kind: ServiceKind.connectProxy, tags: [mark], destination: "web")
      register("n", peer: peer, id: id, meta: meta, service: proxy)
    }
  }
}

/// The same names in this cluster and at two peers.
@Suite struct PeerCatalogTests {
  let catalog = Catalog()

  init() { catalog.registerEverywhere(peers) }

  private struct Answer: Equatable {
    var marks: [String]
    var index: UInt64
  }

  private struct Query: Sendable {
    let name: String
    /// Which of the two commands for a part changed its answer last.
    let command: UInt64
    let ask: @Sendable (StateSnapshot, _ peer: String) -> (Answer, watch: [WatchPoint])

    init<Value>(
      _ name: String, _ command: UInt64, _ ask: @escaping @Sendable (StateSnapshot, String) -> QueryResult<Value>,
      _ marks: @escaping @Sendable (Value) -> [String]
    ) {
      self.name = name
      self.command = command
      self.ask = { state, peer in
        let found = ask(state, peer)
        return (Answer(marks: marks(found.value), index: found.index), found.watch)
      }
    }
  }

  private static func marks(_ nodes: [Row<Node>]) -> [String] { nodes.map { $0.value.meta["mark"] ?? "none" } }
  private static func marks(_ services: [Row<NodeService>]) -> [String] { services.flatMap(\.value.tags) }
  private static func marks(_ checks: [Row<HealthCheck>]) -> [String] { checks.map(\.value.output) }
  private static func marks(_ services: [ServiceSummary]) -> [String] { services.flatMap(\.tags) }
  private static func marks(_ found: [ServiceInstance]) -> [String] {
    marks(found.map(\.node)) + marks(found.map(\.service)) + marks(found.flatMap(\.checks))
  }
  private static func marks(_ found: [NodeDetails]) -> [String] {
    marks(found.map(\.node)) + marks(found.flatMap(\.services)) + marks(found.flatMap(\.checks))
  }

  private static let queries: [Query] = [
    Query("nodes", 2, { $0.nodes(peer: $1) }, { marks($0) }),
    Query(
      "owners of an address", 2, { $0.owners(ofAddress: "192.0.2.1", peer: $1) }, { marks($0.node.map { [$0] } ?? []) }),
    Query(
      "services of a node", 2, { $0.nodeServices("N", peer: $1) },
      { found in found.map { marks([$0.node]) + marks($0.services) } ?? [] }),
    Query(
      "services of a node by its id", 2, { $0.nodeServices("1111", peer: $1) },
      { found in found.map { marks([$0.node]) + marks($0.services) } ?? [] }),
    Query("a node with all it has", 2, { $0.nodeDetails("n", peer: $1) }, { marks($0.map { [$0] } ?? []) }),
    Query("all nodes with all they have", 2, { $0.nodeDetails(peer: $1) }, { marks($0) }),
    Query("services", 2, { $0.services(peer: $1) }, { marks($0) }),
    Query("services by metadata", 2, { $0.services(nodeMeta: ["shared": "yes"], peer: $1) }, { marks($0) }),
    Query("instances", 1, { $0.serviceNodes("web", peer: $1) }, { marks($0) }),
    Query("instances in the mesh", 2, { $0.connectServiceNodes("web", peer: $1) }, { marks($0) }),
    Query("health", 1, { $0.healthServiceNodes("WEB", peer: $1) }, { marks($0) }),
    Query("health in the mesh", 2, { $0.healthServiceNodes("web", peer: $1, connect: true) }, { marks($0) }),
    Query("all instances", 2, { $0.serviceDump(peer: $1) }, { marks($0) }),
    Query("all proxies", 2, { $0.serviceDump(kind: ServiceKind.connectProxy, peer: $1) }, { marks($0) }),
    Query("all typical instances", 2, { $0.serviceDump(kind: KindOf.typical, peer: $1) }, { marks($0) }),
    Query("checks of a service", 1, { $0.checks(service: "web", peer: $1) }, { marks($0) }),
    Query("checks of a node", 1, { $0.checks(node: "n", peer: $1) }, { marks($0) }),
    Query("checks in any state", 1, { $0.checks(state: "any", peer: $1) }, { marks($0) }),
    Query("passing checks", 1, { $0.checks(state: "passing", peer: $1) }, { marks($0) }),
    Query("checks with a warning", 1, { $0.checks(state: "warning", peer: $1) }, { marks($0) }),
  ]

  @Test(arguments: queries.indices, peers)
  func eachQueryShowsOnePartWithItsIndex(place: Int, peer: String) throws {
    let query = Self.queries[place]
    let before = try UInt64(#require(peers.firstIndex(of: peer))) * 2
    let (answer, _) = query.ask(catalog.state, peer)
    #expect(!answer.marks.isEmpty && Set(answer.marks) == [mark(peer)], "\(query.name)")
    #expect(answer.index == before + query.command, "\(query.name)")
    #expect(query.ask(catalog.state, peer.uppercased()).0 == answer, "\(query.name)")
    #expect(query.ask(catalog.state, "north").0 == Answer(marks: [], index: 0), "\(query.name)")
  }

  @Test(arguments: peers) func aChangeWakesThoseWhoWaitForItsPart(peer: String) {
    let woken = Mutex<[String]>([])
    let seen = catalog.state
    for query in Self.queries {
      for other in peers {
        let watch = catalog.store.register(query.ask(seen, other).watch, seen: seen) { _ in
          woken.withLock { $0.append("\(query.name) \(mark(other))") }
        }
        #expect(watch != nil)
      }
    }
    catalog.deregister("n", peer: peer)
    #expect(Set(woken.withLock { $0 }) == Set(Self.queries.map { "\($0.name) \(mark(peer))" }))
    #expect(catalog.store.watchCount == Self.queries.count * (peers.count - 1))
    // Whoever looked before the change and waits only now has missed it.
    for query in Self.queries {
      #expect(catalog.store.register(query.ask(seen, peer).watch, seen: seen) { _ in } == nil, "\(query.name)")
    }
  }

  @Test func rowsAreFoundByTheirIds() {
    let state = catalog.state
    for peer in peers {
      #expect(state.node(named: "n", peer: peer)?.value.peerName == peer)
      #expect(state.node(id: id, peer: peer)?.value.meta["mark"] == mark(peer))
      #expect(state.service("web", node: "n", peer: peer)?.value.peerName == peer)
      #expect(state.check("c", node: "n", peer: peer)?.value.peerName == peer)
    }
    #expect(state.node(named: "n", peer: "north") == nil && state.check("c", node: "n", peer: "north") == nil)
  }

  @Test func whatHasGoneIsRememberedForEachPart() {
    catalog.deregister("n", peer: "east", service: "web")
    let state = catalog.state
    #expect(state.healthServiceNodes("web", peer: "east").index == 7)
    #expect(state.healthServiceNodes("web", peer: "east").value.isEmpty)
    #expect(state.healthServiceNodes("web").index == 1 && state.healthServiceNodes("web", peer: "west").index == 5)
    #expect(state.healthServiceNodes("never").index == 2 && state.healthServiceNodes("never", peer: "west").index == 6)
    #expect(state.services(peer: "east").value.map(\.name) == ["web-proxy"])
  }

  @Test func aNodeThatIsRenamedLeavesItsNamesakes() {
    catalog.register("m", peer: "east", id: id)
    let state = catalog.state
    #expect(peers.map { state.nodes(peer: $0).value.map(\.value.node) } == [["n"], ["m"], ["n"]])
    #expect(peers.map { state.services(peer: $0).value.count } == [2, 0, 2])
  }

  @Test func aSnapshotHoldsEveryPart() throws {
    let written = try stream(of: catalog.state)
    let copy = try restored(written, pieces: 100).current
    #expect(try stream(of: copy) == written)
    for query in Self.queries {
      for peer in peers { #expect(query.ask(copy, peer).0 == query.ask(catalog.state, peer).0, "\(query.name)") }
    }
    // Each row says itself where it is from, also where only its registration did.
    let services = try records(written, SnapshotRecord.registration)
      .compactMap { try RegisterRequest(messagePack: $0).service?.peerName }
    #expect(services == ["", "", "east", "east", "west", "west"])
  }
}

/// What is this cluster's alone.
@Suite struct ImportedRowEffectTests {
  let catalog = Catalog()

  init() { catalog.registerEverywhere(peers) }

  @Test func importedRowsAreNeitherCountedNorNamedAndHaveTheirOwnAddresses() {
    let alone = Catalog()
    alone.registerEverywhere([""])
    #expect(catalog.state.usage() == alone.state.usage())
    #expect(catalog.state.usage().nodes == 1 && catalog.state.usage().serviceInstances == 2)
    for kind in [KindOf.typical, KindOf.connectEnabled, ServiceKind.connectProxy] {
      let (found, expected) = (catalog.state.serviceNames(kind: kind), alone.state.serviceNames(kind: kind))
      #expect(found.value == expected.value && found.index == expected.index, "\(kind)")
    }
    #expect(catalog.state.tables.virtualIPs.count == peers.count)
    catalog.deregister("n", peer: "east")
    #expect(catalog.state.virtualIP(of: "web").value != nil)
    catalog.deregister("n")
    #expect(catalog.state.virtualIP(of: "web").value == nil && catalog.state.usage() == Catalog().state.usage())
  }

  @Test func sessionsAndCoordinatesAreThoseOfNodesHere() {
    catalog.session("s", checks: ["alive"])
    var coordinate = NodeCoordinate()
    coordinate.node = "n"
    coordinate.coord = Coordinate()
    catalog.apply(.coordinates([coordinate]))
    catalog.register("n", peer: "east", checks: [check("alive", .critical)])
    catalog.deregister("n", peer: "east")
    #expect(catalog.state.session("s").value != nil && catalog.state.coordinate(of: "n") != nil)
    #expect(catalog.state.coordinate(of: "n", peer: "west") == nil)
    catalog.register("n", checks: [check("alive", .critical)])
    #expect(catalog.state.session("s").value == nil)
  }

  @Test func gatewaysLeadToServicesHere() throws {
    catalog.register("n", service: service("edge", kind: ServiceKind.ingressGateway))
    catalog.register("n", service: service("out", kind: ServiceKind.terminatingGateway))
    try catalog.write(#"{"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "*"}]}"#)
    try catalog.write(
      #"""
      {"Kind": "ingress-gateway", "Name": "edge", "Listeners": [{"Port": 80, "Protocol": "tcp", "Services": [
      {"Name": "web"}]}]}
      """#)
    let raised = catalog.raised { catalog.register("n", peer: "east", service: service("far")) }
    #expect(!raised.contains("gateway-services"))
    let state = catalog.state
    #expect(state.gatewayServices("out").value.map(\.service.name) == ["web"])
    #expect(state.connectServiceNodes("web").value.map(\.service.value.id) == ["web-proxy", "out"])
    #expect(state.connectServiceNodes("web", peer: "east").value.map(\.service.value.id) == ["web-proxy"])
    #expect(state.ingressNodes("web").value.map(\.service.value.id) == ["edge"])
    #expect(state.ingressNodes("web", peer: "east").value.isEmpty)
  }

  @Test func transactionsNeitherShowNorChangeThem() {
    var row = service("web")
    row.peerName = "east"
    let before = catalog.indexes
    for (verb, succeeds) in [(CatalogVerb.get, false), (.set, false), (.delete, true)] {
      var request = TxnRequest()
      var op = TxnOp()
      op.service = Boxed(TxnServiceOp(verb, node: "n", row))
      request.ops = [op]
      guard let response = catalog.apply(.txn(request)).as(TxnResponse.self) else {
        Issue.record("no answer of a transaction")
        continue
      }
      #expect(response.errors.isEmpty == succeeds && response.results.isEmpty, "\(verb)")
    }
    #expect(catalog.indexes == before)
  }
}
