import Model
import NIOCore
import NIOPosix
import ProconsulRPCFraming
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulOperator
@testable import ProconsulRPC
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Consul's servers find no path to a datacenter that a request does not name.
@Suite(.exclusive) struct RPCArgumentTests {
  /// A port that takes whatever it is sent and answers nothing.
  private final class SilentPort: Sendable {
    private final class Handler: ChannelInboundHandler, Sendable {
      typealias InboundIn = ByteBuffer
      private let port: SilentPort
      init(_ port: SilentPort) { self.port = port }

      func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = Array(unwrapInboundIn(data).readableBytesView)
        port.received.withLock { $0[ObjectIdentifier(self), default: []] += bytes }
      }
    }

    /// What came, by connection.
    private let received = Mutex<[ObjectIdentifier: [UInt8]]>([:])

    func open(_ host: String) async throws -> any Channel {
      try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        .childChannelInitializer { channel in
          channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(Handler(self)) }
        }
        .bind(host: host, port: TestServer.port).get()
    }

    /// The arguments of all calls so far, by method.
    func calls() throws -> [String: [UInt8]] {
      var found: [String: [UInt8]] = [:]
      for bytes in received.withLock({ Array($0.values) }) {
        let rest = Array(bytes.dropFirst())
        if bytes.first == ServerProtocol.snapshot.rawValue {
          if !rest.isEmpty { found["snapshot"] = rest }
          continue
        }
        for message in try RecordedCall.messages(RPCRequestHeader.self, rest, .acceptor).values.joined() {
          found[message.header.method] = Array(message.body.readableBytesView)
        }
      }
      return found
    }
  }

  private static func datacenter(_ argument: [UInt8]) throws -> Dynamic? {
    guard case .object(let members) = try Dynamic(messagePack: argument) else { return nil }
    return members["Datacenter"]
  }

  @Test func whateverAClientAgentAsksNamesItsDatacenter() async throws {
    let host = Loopback.address()
    let port = SilentPort()
    let listening = try await port.open(host)
    let client = RPCClient(group: MultiThreadedEventLoopGroup.singleton)
    let backend = ClusterBackend(
      datacenter: "dc1", servers: ServerList(["\(host):\(TestServer.port)"]), client: client)
    let loop = MultiThreadedEventLoopGroup.singleton.any()
    var entry = KVEntry()
    entry.key = "a"
    let write = KVApply(.set, entry)
    var peer = RaftRemovePeerRequest()
    peer.id = "s1"
    let removal = peer
    loop.execute {
      backend.query(KVGet(key: "a"), QueryOptions(in: .default), on: loop) { _ in }
      backend.write(write, in: .default, datacenter: "", token: "", on: loop) { _ in }
      backend.fireEvent("deploy", payload: [], datacenter: "", token: "", on: loop) { _ in }
      backend.leaderAddress(in: "", on: loop) { _ in }
      backend.raftConfiguration(QueryOptions(in: .default), on: loop) { _ in }
      backend.authorize([], QueryOptions(in: .default), on: loop) { _ in }
      backend.removePeer(removal, on: loop) { _ in }
      backend.saveSnapshot(QueryOptions(in: .default), on: loop) { _ in }
    }
    let expected: Set = [
      "KVS.Get", "KVS.Apply", "Internal.EventFire", "Status.Leader", "Operator.RaftGetConfiguration", "ACL.Authorize",
      "Operator.RaftRemovePeerByID", "snapshot",
    ]
    var calls: [String: [UInt8]] = [:]
    while calls.count < expected.count {
      await Task.yield()
      calls = try port.calls()
    }
    #expect(Set(calls.keys) == expected)
    for (method, argument) in calls { #expect(try Self.datacenter(argument) == .string("dc1"), "\(method)") }
    client.shutdown()
    try await listening.close()
  }

  @Test func whatArrivesWithoutANameTravelsOnWithOne() throws {
    let client = RPCClient(group: MultiThreadedEventLoopGroup.singleton)
    let backend = ClusterBackend(datacenter: "dc1", servers: ServerList(), client: client)
    var request = ReadArguments<KVGet>()
    request.query.key = "a"
    let unnamed = ByteBuffer(bytes: request.messagePack)
    let named = try ReadArguments<KVGet>(decoding: backend.forwarded(&request, unnamed).body)
    #expect(request.datacenter == "dc1")
    #expect(named == request)
    // The bytes of what has a name stay as they are, and with them what only the other server knows.
    var other = ReadArguments<KVGet>()
    other.datacenter = "dc2"
    let bytes = ByteBuffer(string: "as it came")
    #expect(backend.forwarded(&other, bytes).body == bytes)
    #expect(other.datacenter == "dc2")
    client.shutdown()
  }

  /// Distances are only known within a datacenter.
  @Test func aNodeThatAnswersAreToBeNearIsInTheDatacenterThatIsAsked() throws {
    for (asked, expected) in [("", "dc1"), ("dc2", "dc2")] {
      var request = CatalogNodes(selection: NodeSelection(near: "n1")).request
      request.datacenter = asked
      let sent = try DCSpecificRequest(decoding: RPCArgument(request, in: "dc1").body)
      #expect(sent.source.datacenter == expected && sent.source.node == "n1")
    }
    #expect(try DCSpecificRequest(decoding: RPCArgument(CatalogNodes().request, in: "dc1").body).source == .init())
  }

  @Test(
    .needsRecordings,
    arguments: RecordedCall.connections)
  func recordedRequestsNameTheSourceAlike(name: String) throws {
    func check<Request: RPCSourcedRequest>(_ type: Request.Type, _ call: RecordedCall) throws {
      let recorded = try Request(messagePack: call.request)
      var request = recorded
      request.source.datacenter = ""
      request.complete(in: "dc1")
      #expect(request == recorded, "\(call.method)")
    }
    for call in try RecordedCall.all(name) {
      switch call.method {
      case "Catalog.ListNodes", "ConnectCA.Roots": try check(DCSpecificRequest.self, call)
      case "Catalog.ServiceNodes", "Health.ServiceNodes", "Health.ServiceChecks":
        try check(ServiceSpecificRequest.self, call)
      case "Health.ChecksInState": try check(ChecksInStateRequest.self, call)
      default: break
      }
    }
  }
}
