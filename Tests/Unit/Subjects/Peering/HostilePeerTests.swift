import Basics
import Model
import NIOEmbedded
import ProconsulGRPC
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulPeering
@testable import ProconsulStore
@testable import ProconsulSubjectTestSupport

/// A peer is another organisation: what it sends is refused or bounded, and changes nothing local.
@Suite struct HostilePeerTests {
  private let cluster = PeeredCluster("east")

  init() {
    cluster.addPeering("west", dials: false)
    cluster.register("web", id: "web-1", node: "n1")
  }

  static let refused: [(PeerMessage, String)] = [
    (.web { node, _, _ in node.node = "" }, "no node name"),
    (.web { _, service, _ in service.id = "" }, "no service ID"),
    (.web { _, service, _ in service.service = "db" }, "another service"),
    (.web { _, service, _ in service.kind = ServiceKind.meshGateway }, "neither a typical one"),
    (.web { _, service, _ in service.kind = ServiceKind.connectProxy }, "neither a typical one"),
    (.web { _, service, _ in service.port = -1 }, "invalid port"),
    (.web { _, service, _ in service.tags = Array(repeating: "t", count: 5000) }, "too many tags"),
    (.web { _, service, _ in service.address = String(repeating: "a", count: 600_000) }, "larger than"),
    (.web { _, _, check in check.checkID = "" }, "a check has no ID"),
    (.web { _, _, check in check.serviceID = "" }, "does not belong"),
    (
      .resource(.service, "web", InstanceList(instances: Array(repeating: CheckServiceNode(), count: 1_000_000))),
      "no node name"
    ),
    (.resource(.serviceList, "list", NameList(names: Array(repeating: "a", count: 50_001))), "at most 50000"),
    (.resource(.serverAddresses, "server-addrs", NameList(names: ["192.0.2.1:1"])), "not subscribed"),
    (.resource(.trustBundle, "roots", TrustBundle()), "trust domain"),
  ]

  @Test(arguments: refused.indices) func anInvalidResourceIsRefusedWithAReason(row: Int) {
    defer { cluster.stop() }
    let (message, reason) = Self.refused[row]
    let link = cluster.accept()
    link.receive(message)
    #expect(link.sent.last?.request?.refusal?.message.contains(reason) == true)
    #expect(cluster.peering("west")?.streamStatus?.problem.contains(reason) == true)
    #expect(cluster.logged.isEmpty && link.status == nil && link.isReading)
  }

  @Test func anInstanceInMaintenanceIsCriticalAndStoredOnce() throws {
    defer { cluster.stop() }
    let link = cluster.accept()
    for _ in 1...2 { link.receive(.web { _, _, check in check.status = "maintenance" }) }
    let instances = cluster.store.current.healthServiceNodes("web", peer: "west", connect: false).value
    let check = try #require(instances.first?.checks.first?.value)
    #expect(check.status == "critical" && check.isMaintenanceAtPeer && cluster.logged.count == 1)
  }

  @Test func aPeerGetsNamedPorts() throws {
    defer { cluster.stop() }
    var request = RegisterRequest()
    request.node = "n1"
    request.address = "192.0.2.1"
    request.service = try NodeService(
      json: #"{"ID": "api", "Service": "api", "Ports": [{"Name": "a", "Port": 7}]}"#.utf8)
    cluster.apply(Command(request))
    cluster.export(["api"], to: "west")
    let link = cluster.accept()
    link.receive(PeerMessage(request: .init(typeURL: ResourceType.service.url)))
    func sent() throws -> PeerMessage.Response {
      try #require(link.sent.compactMap(\.response).last { $0.id == "api" })
    }
    #expect(try sent().resource?.content.bytes.contains([0x08, 7, 0x12, 1, 0x61]) == true)
  }

  @Test func aRefusedServiceIsNoProblemOnceItIsNoLongerExported() {
    defer { cluster.stop() }
    let link = cluster.accept()
    link.receive(.web { node, _, _ in node.node = "" })
    link.receive(.resource(.serviceList, "list", NameList(names: ["web"])))
    #expect(cluster.peering("west")?.streamStatus?.problem != "")
    link.receive(.resource(.serviceList, "list", NameList(names: ["db"])))
    #expect(cluster.peering("west")?.streamStatus?.problem == "")
  }

  @Test func aPeerCannotWriteUnderAnotherNameOrConfigureProxies() throws {
    defer { cluster.stop() }
    let local = cluster.instances()
    cluster.accept().receive(
      .web { node, service, check in
        node.peerName = "north"
        service.connect.value.native = true
        service.proxy.value.localServicePort = 22
        service.taggedAddresses["consul-virtual"] = ServiceAddress(address: "240.0.0.1", port: 1)
        check.type = HealthCheck.sessionType
        check.status = "unheard-of"
      })
    #expect(cluster.instances() == local && cluster.instances(peer: "north").isEmpty)
    #expect(cluster.instances(peer: "west") == ["web web-1 n1 198.51.100.1 critical"])
    let stored = try #require(cluster.state.serviceDump(peer: "west").value.first)
    #expect(stored.service.value.connect.isEmptyValue && stored.service.value.proxy.isEmptyValue)
    #expect(stored.service.value.taggedAddresses.isEmpty && stored.checks.first?.value.type == "")
  }

  @Test(arguments: [
    ("accepted", "wrong", GRPCStatus.Code.permissionDenied), ("accepted", "", .permissionDenied),
    ("unknown", "stream-secret", .invalidArgument), ("", "", .invalidArgument),
  ])
  func aStreamNeedsTheSecretOfItsPeering(id: String, secret: String, code: GRPCStatus.Code) {
    defer { cluster.stop() }
    let link = cluster.accept(id: id, secret: Secret(secret))
    link.receive(.web())
    #expect(link.status?.code == code && link.sent.isEmpty && cluster.logged.isEmpty)
  }

  @Test func aTokenWorksOnceAndTheOldSecretUntilTheNewOneIsUsed() {
    defer { cluster.stop() }
    func change(_ change: SecretsChange) -> CommandResult { cluster.apply(Command(PeeringCommand.secrets(change))) }
    let exchange = SecretsChange(peeringID: "accepted", exchange: .init(secret: Secret("once"), pending: Secret("new")))
    #expect(change(SecretsChange(peeringID: "accepted", generate: .init(secret: Secret("once")))) == .done)
    #expect(change(exchange) == .done)
    #expect(change(exchange) == .failed(PeeringError.wrongSecret.description))
    for (secret, code) in [
      (PeeredCluster.secret, nil), (Secret("new"), nil), (PeeredCluster.secret, GRPCStatus.Code.permissionDenied),
    ] {
      let link = cluster.accept(secret: secret)
      #expect(link.status?.code == code)
      link.cut()
      cluster.loop.run()
    }
  }

  @Test func exportsPauseForAPeerThatDoesNotRead() {
    defer { cluster.stop() }
    cluster.export(["web"], to: "west")
    let link = cluster.accept()
    link.isRead = false
    link.receive(PeerMessage(request: .init(typeURL: ResourceType.service.url)))
    for number in 0..<400 {
      cluster.register("web", id: "web-\(number)", node: "n1")
      cluster.loop.run()
    }
    #expect(link.sent.reduce(0) { $0 + $1.protobuf().count } < 300_000)
  }

  @Test func damagedMessagesChangeNothingLocalAndLogNothingThatFails() {
    defer { cluster.stop() }
    let local = cluster.instances()
    var random = SeededRandom(seed: 1)
    let samples = [PeerMessage.web(), .resource(.serviceList, "list", NameList(names: ["web", "db"]))].map {
      $0.protobuf()
    }
    var link = cluster.accept()
    for round in 0..<3000 {
      if link.status != nil { link = cluster.accept() }
      var bytes = samples[round % samples.count]
      for _ in 0...round % 3 {
        bytes[bytes.count - 1 - Int.random(in: 0..<90, using: &random)] = .random(in: 0...127, using: &random)
      }
      link.receive(bytes)
    }
    #expect(cluster.instances() == local && cluster.failedCommands == 0 && cluster.logged.count > 20)
  }

  @Test func aDamagedTokenIsRefusedWithoutQuotingItsSecret() throws {
    defer { cluster.stop() }
    var token = PeeringToken()
    token.serverAddresses = ["192.0.2.1:8503"]
    token.peerID = "accepted"
    token.secret = Secret("hush-hush")
    #expect(try PeeringToken(text: token.text) == token)
    var random = SeededRandom(seed: 2)
    var refusals = 0
    for _ in 0..<3000 {
      var bytes = Array(token.json.utf8)
      bytes[Int.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
      do throws(ServerError) {
        let read = try PeeringToken(text: Secret(Base64.encode(bytes)))
        #expect(Peering.problem(addresses: read.serverAddresses) == nil && !read.peerID.isEmpty)
      } catch {
        refusals += 1
        #expect(!error.description.contains("hush"))
      }
    }
    #expect(refusals > 500)
  }
}
