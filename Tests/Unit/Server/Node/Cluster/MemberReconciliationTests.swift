import Model
import ProconsulStore
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer

/// The catalog after commands that reconciliation asks for.
final class Catalog {
  let store = StateStore()
  var index: UInt64 = 0
  let reconciliation = MemberReconciliation(datacenter: "dc1", ownName: "s1")

  /// Carries out what has to be written about members that claim one name. Tells whether there was anything.
  @discardableResult
  func learn(_ claimants: ClusterMember...) -> Bool {
    apply(reconciliation.commands(for: claimants, in: store.current))
  }

  @discardableResult
  func apply(_ commands: [Command]) -> Bool {
    for command in commands { apply(command) }
    return !commands.isEmpty
  }

  @discardableResult
  func apply(_ command: Command) -> CommandResult {
    index += 1
    return store.apply(index: index, command)
  }

  /// What somebody outside, or an agent, registers: a node and perhaps a service.
  @discardableResult
  func register(
    _ name: String, id: String = "", _ address: String, service: String? = nil, meta: StringMap = [:],
    skipNodeUpdate: Bool = false
  ) -> CommandResult {
    var request = RegisterRequest()
    request.node = name
    request.id = id
    request.address = address
    request.nodeMeta = meta
    request.skipNodeUpdate = skipNodeUpdate
    request.service = service.map { name in
      var service = NodeService()
      (service.id, service.service) = (name, name)
      return service
    }
    return apply(.register(request))
  }

  func health(_ node: String) -> String? { store.current.check(CheckID.serfHealth, node: node)?.value.status }
  func node(_ name: String) -> Node? { store.current.node(named: name)?.value }
  var nodes: [String] { store.current.nodes().value.map(\.value.node) }
}

@Suite("The catalog follows the pool")
struct MemberReconciliationTests {
  @Test func aClientThatComesHasANodeAndAPassingCheck() throws {
    let catalog = Catalog()
    #expect(catalog.learn(.client("c1")))
    let node = try #require(catalog.store.current.node(named: "c1")?.value)
    #expect((node.id, node.address) == ("id-c1", "10.0.1.1"))
    #expect(catalog.health("c1") == "passing")
    #expect(catalog.store.current.nodeServices("c1").value?.services.isEmpty == true)
  }

  @Test func aServerAlsoHasTheServiceByWhichItIsFound() throws {
    let catalog = Catalog()
    catalog.learn(.server("s2"))
    let service = try #require(catalog.store.current.nodeServices("s2").value?.services.first?.value)
    #expect((service.id, service.service, service.port) == ("consul", "consul", 8300))
    #expect(service.meta["version"] == "1.21.4")
    #expect(service.meta["grpc_tls_port"] == "8503")
    #expect(service.meta["non_voter"] == "false")
  }

  @Test func whatIsKnownIsNotWrittenAgain() {
    let catalog = Catalog()
    for member in [ClusterMember.client("c1"), .server("s2")] {
      #expect(catalog.learn(member))
      #expect(!catalog.learn(member))
    }
    #expect(catalog.learn(.client("c1", "10.0.1.9")), "a new address is news")
    #expect(catalog.learn(.server("s2", tags: ["grpc_port": "8502"])), "and so is a new port")
  }

  @Test func aMemberThatFailsAndReturnsTurnsItsCheck() {
    let catalog = Catalog()
    catalog.learn(.client("c1"))
    #expect(catalog.learn(.client("c1", status: .failed)))
    #expect(catalog.health("c1") == "critical")
    #expect(!catalog.learn(.client("c1", status: .failed)))
    #expect(catalog.learn(.client("c1")))
    #expect(catalog.health("c1") == "passing")
  }

  @Test func whatTheAgentWroteAboutItsNodeStays() {
    let catalog = Catalog()
    catalog.learn(.client("c1"))
    catalog.register("c1", id: "id-c1", "10.0.1.1", meta: ["rack": "7"])
    #expect(!catalog.learn(.client("c1")))
    catalog.learn(.client("c1", "10.0.1.9"))
    catalog.learn(.client("c1", "10.0.1.9", status: .failed))
    #expect(catalog.node("c1")?.meta == ["rack": "7"])
    #expect(catalog.node("c1")?.address == "10.0.1.9")
  }

  @Test func membersThatLeaveOrAreReapedAreDeregistered() {
    let catalog = Catalog()
    for name in ["c1", "c2", "c3"] { catalog.learn(.client(name)) }
    #expect(catalog.learn(.client("c1", status: .left)))
    #expect(catalog.apply(catalog.reconciliation.commands(forForgotten: .client("c2"), in: catalog.store.current)))
    #expect(catalog.nodes == ["c3"])
    #expect(!catalog.learn(.client("c1", status: .left)))
  }

  @Test func theLeaderNeverTakesItselfOut() {
    let catalog = Catalog()
    catalog.learn(.server("s1"))
    #expect(!catalog.learn(.server("s1", status: .left)))
    #expect(catalog.reconciliation.reapedNodes(among: [], in: catalog.store.current).isEmpty)
  }

  @Test func membersThatWentUnseenAreFoundAndExternalNodesLeftAlone() {
    let catalog = Catalog()
    catalog.learn(.client("c1"))
    catalog.learn(.client("c2"))
    catalog.register("external", "192.0.2.1")
    catalog.apply(catalog.reconciliation.reapedNodes(among: [.client("c2")], in: catalog.store.current))
    #expect(catalog.nodes == ["c2", "external"])
  }

  @Test func membersOfOtherDatacentersAndStrangersToFailureAreIgnored() {
    let catalog = Catalog()
    #expect(!catalog.learn(.server("s9", tags: ["dc": "dc2"])))
    #expect(!catalog.learn(.client("c1", status: .failed)))
    #expect(catalog.nodes.isEmpty)
  }

  @Test func anAgentWithAnEmptyDiskTakesTheNameOfTheOneBeforeAndEndsItsSessions() {
    let catalog = Catalog()
    catalog.learn(.client("c1"))
    var session = SessionRequest()
    session.op = "create"
    session.session.id = "11111111-1111-1111-1111-111111111111"
    session.session.node = "c1"
    session.session.nodeChecks = [CheckID.serfHealth]
    catalog.apply(.session(session))
    #expect(catalog.store.current.sessions().value.count == 1)
    catalog.register("c1", id: "id-c1", "10.0.1.1", service: "web", meta: ["rack": "7"])
    #expect(catalog.register("c1", id: "id-new", "10.0.1.1") != .done, "the name belongs to an agent that seems alive")

    let returned = ClusterMember.client("c1", id: "id-new")
    #expect(catalog.learn(returned))
    #expect((catalog.node("c1")?.id, catalog.health("c1")) == ("id-new", "passing"))
    #expect(catalog.node("c1")?.meta == [:], "what was said of the machine before says nothing of this one")
    #expect(catalog.store.current.sessions().value.isEmpty)
    #expect(catalog.store.current.service("web", node: "c1") != nil, "its services are for the agent to judge")
    #expect(!catalog.learn(returned))
    #expect(catalog.register("c1", id: "id-new", "10.0.1.1", meta: ["rack": "8"]) == .done)
    #expect(!catalog.learn(returned))
  }

  @Test(arguments: ["", "id-other", "id-c1"])
  func aFailedMemberIsCriticalWhateverIDTheCatalogShows(id: String) {
    let catalog = Catalog()
    catalog.learn(.client("c1", id: "id-other"))
    // Anybody may write an id, or none.
    catalog.register("c1", id: id, "10.0.1.1")
    #expect(catalog.health("c1") == "passing")
    catalog.learn(.client("c1", status: .failed))
    #expect(catalog.health("c1") == "critical")
    #expect(catalog.register("c1", id: "id-new", "10.0.1.7") == .done, "a replacement is welcome")
    #expect(!catalog.learn(.client("c1", status: .failed)))
    #expect(catalog.node("c1")?.address == "10.0.1.7")
    catalog.learn(.client("c1", "10.0.1.7", id: "id-new"))
    #expect(catalog.health("c1") == "passing")
  }

  @Test func aNodeFromOutsideIsNotTouchedForTheSakeOfMembersThatAreGone() throws {
    let catalog = Catalog()
    catalog.register("c1", "192.0.2.1", service: "db")
    let before = try #require(catalog.node("c1"))
    for status in [ClusterMember.Status.failed, .left] { #expect(!catalog.learn(.client("c1", status: status))) }
    #expect(!catalog.apply(catalog.reconciliation.commands(forForgotten: .client("c1"), in: catalog.store.current)))
    #expect(!catalog.apply(catalog.reconciliation.reapedNodes(among: [], in: catalog.store.current)))
    #expect(catalog.node("c1") == before)
  }

  @Test func ofNamesThatDifferInTheCaseOfLettersTheLivingCountsAndAmongThemTheFirst() {
    let catalog = Catalog()
    catalog.learn(.client("c1"))
    let returned = ClusterMember.client("C1", id: "id-new")
    catalog.learn(.client("c1", status: .failed), returned)
    #expect((catalog.node("c1")?.id, catalog.health("c1")) == ("id-new", "passing"))
    for order in [[returned, .client("c1")], [.client("c1"), returned]] {
      #expect(catalog.reconciliation.commands(for: order, in: catalog.store.current).isEmpty)
    }
  }

  @Test func whatAnAgentWritesMeanwhileIsNeitherOverwrittenNorRemoved() {
    let catalog = Catalog()
    catalog.learn(.client("c1"))
    let outdated = catalog.store.current
    catalog.register("c1", id: "id-c1", "10.0.1.9", meta: ["rack": "7"])
    for member in [ClusterMember.client("c1", "10.0.1.8"), .client("c1", status: .left)] {
      catalog.apply(catalog.reconciliation.commands(for: [member], in: outdated))
      #expect(catalog.node("c1")?.address == "10.0.1.9")
      #expect(catalog.node("c1")?.meta == ["rack": "7"])
    }
    catalog.learn(.client("c1", status: .left))
    catalog.apply(catalog.reconciliation.commands(for: [.client("c1", status: .failed)], in: outdated))
    #expect(catalog.nodes.isEmpty, "nobody appears by failing")
  }
}
