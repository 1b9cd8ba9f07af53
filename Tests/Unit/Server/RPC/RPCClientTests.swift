import Model
import NIOCore
import NIOPosix
import ProconsulRPCFraming
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

@Suite(.exclusive) struct RPCClientTests {
  private let group = MultiThreadedEventLoopGroup.singleton

  @Test func aServerThatIsNotThereCannotBeConnected() async throws {
    let absent = Loopback.address()
    let client = RPCClient(group: group)
    do {
      _ = try await client.call("Status.Ping", RPCBody.empty, to: "\(absent):28300", on: group.any())
      Issue.record("somebody answered")
    } catch let error as RPCError {
      #expect(
        error.description
          == "rpc error getting client: failed to get conn: dial tcp \(absent):28300: connect: connection refused")
    }
    await #expect(throws: RPCError.self) {
      _ = try await client.call("Status.Ping", RPCBody.empty, to: "nowhere", on: group.any())
    }
    client.shutdown()
    await #expect(throws: RPCError.shutDown) {
      _ = try await client.call("Status.Ping", RPCBody.empty, to: "\(absent):28300", on: group.any())
    }
  }

  /// While servers fail in turn, and at once, there is no pause between attempts, but each makes the next pause longer.
  @Test func requestsOutliveServersThatFailOneAfterTheOther() async throws {
    var settings = RPCClient.Settings()
    settings.refusal = { "nobody may connect" }
    let client = RPCClient(group: group, settings: settings)
    let backend = ClusterBackend(
      datacenter: "dc1", servers: ServerList(Loopback.addresses(2).map { "\($0):1" }), client: client,
      holdTimeout: .milliseconds(800))
    await #expect(
      throws: ServerError.interrupted("rpc error getting client: failed to get conn: nobody may connect")
    ) { try await backend.query(KVGet(key: "a"), QueryOptions(in: .default), on: group.any()) }
    client.shutdown()
  }

  /// Accepts connections and never says anything.
  private func silentServer(_ host: String) async throws -> any Channel {
    try await ServerBootstrap(group: group).bind(host: host, port: TestServer.port).get()
  }

  @Test func aCallWithoutAnswerEndsWhenItsTimeIsOver() async throws {
    let host = Loopback.address()
    let silent = try await silentServer(host)
    let client = RPCClient(group: group)
    await #expect(throws: RPCError.timeout) {
      _ = try await client.call(
        "Status.Ping", RPCBody.empty, to: "\(host):28300", timeout: .milliseconds(30), on: group.any())
    }
    client.shutdown()
    try await silent.close()
  }

  @Test func callsBeyondTheRateAreNotSent() async throws {
    let absent = Loopback.address()
    var settings = RPCClient.Settings()
    settings.rate = 0.001
    settings.burst = 1
    let client = RPCClient(group: group, settings: settings)
    for expected in [false, true] {
      do {
        _ = try await client.call("Status.Ping", RPCBody.empty, to: "\(absent):28300", on: group.any())
      } catch let error as RPCError {
        #expect((error == .rateLimited) == expected)
      }
    }
    client.shutdown()
  }

  @Test func manyCallsShareOneConnection() async throws {
    let host = Loopback.address()
    let server = try await TestServer(1, of: [host]) { $0.connectionsPerClientMax = 1 }
    try await server.put("a", "1")
    let client = RPCClient(group: group)
    var request = ReadArguments<KVGet>()
    request.query.key = "a"
    let body = request.messagePack
    try await withThrowingTaskGroup(of: Void.self) { calls in
      for _ in 0..<400 {
        calls.addTask {
          let answer = try await client.call("KVS.Get", body, to: server.address, on: server.loop)
          #expect(try IndexedEntries(messagePack: answer).value.count == 1)
        }
      }
      try await calls.waitForAll()
    }
    client.shutdown()
    await server.stop()
  }

  /// No response arrives on the connection, only the server's acceptance of each stream.
  @Test func aCallBehindManyBlockingQueriesIsSent() async throws {
    let server = try await TestServer()
    try await server.put("a", "1")
    let client = RPCClient(group: group)
    var request = ReadArguments<KVGet>()
    request.query.key = "a"
    request.options.minIndex = 1 << 40
    let waiting = (0..<2 * YamuxSettings().unacceptedStreamsMax).map { _ in
      client.call("KVS.Get", RPCArgument(request, in: "dc1"), to: server.address, on: server.loop) { _ in }
    }
    request.options.minIndex = 0
    let answer = try await client.call("KVS.Get", request.messagePack, to: server.address, on: server.loop)
    #expect(try IndexedEntries(messagePack: answer).value.count == 1)
    for call in waiting { call?.cancel() }
    client.shutdown()
    await server.stop()
  }

  @Test func aCancelledCallIsNotAnsweredAndDisturbsNoOther() async throws {
    let host = Loopback.address()
    let server = try await TestServer(1, of: [host])
    try await server.put("a", "1")
    var request = ReadArguments<KVGet>()
    request.query.key = "a"
    request.options.minIndex = 1 << 40
    let answered = Flag()
    let waiting = server.client.call(
      "KVS.Get", RPCArgument(request, in: "dc1"), to: server.address, on: server.loop
    ) { _ in answered.raise() }
    waiting?.cancel()
    request.options.minIndex = 0
    for _ in 0..<3 {
      _ = try await server.client.call("KVS.Get", request.messagePack, to: server.address, on: server.loop)
    }
    #expect(!answered.isRaised)
    await server.stop()
    #expect(!answered.isRaised)
  }

  @Test func callsUnderWayFailWhenTheConnectionBreaks() async throws {
    let host = Loopback.address()
    let server = try await TestServer(1, of: [host])
    try await server.put("a", "1")
    let client = RPCClient(group: group)
    var request = ReadArguments<KVGet>()
    request.query.key = "a"
    request.options.minIndex = 1 << 40
    let body = request.messagePack
    let ping = try await client.call("Status.Ping", RPCBody.empty, to: server.address, on: server.loop)
    #expect(ping == RPCBody.empty)
    let waiting = Task { try await client.call("KVS.Get", body, to: server.address, on: server.loop) }
    await server.stop()
    await #expect(throws: RPCError.self) { _ = try await waiting.value }
    client.shutdown()
  }

  // MARK: Errors

  @Test(arguments: [
    (RPCError.remote(RemoteError("rpc error making call: No cluster leader")), ServerError.noLeader),
    (.remote(RemoteError("ACL not found")), .tokenNotFound),
    (.remote(RemoteError("rpc error making call: \(ServerError.notBootstrapped)")), .notBootstrapped),
    (
      .remote(RemoteError("rpc error making call: Permission denied: token lacks 'key:read'")),
      .permissionDenied("token lacks 'key:read'")
    ),
    (.remote(RemoteError("Permission denied")), .permissionDenied("")),
    (
      .remote(RemoteError("rate limit exceeded, try again later or against a different server")),
      .rateLimited(elsewhere: true)
    ),
    (
      .remote(
        RemoteError("rate limit exceeded for operation that can only be performed by the leader, try again later")),
      .rateLimited(elsewhere: false)
    ),
    (.rateLimited, .tooManyCalls),
    (.remote(RemoteError("rpc error making call: RPC rate limit exceeded")), .tooManyCalls),
    (.remote(RemoteError("Must provide key")), .rejected("rpc error making call: Must provide key")),
    (.timeout, .interrupted("rpc error making call: i/o deadline reached")),
  ])
  func errorsOfOtherServersAreTheSameHere(error: RPCError, expected: ServerError) {
    #expect(ServerError(error) == expected)
  }

  @Test func onlyWhatCannotHaveBeenExecutedIsRetried() {
    let read = RouteRequirements("KVS.Get", QueryOptions(in: .default))
    let write = RouteRequirements(write: "KVS.Apply", datacenter: "")
    let cases: [(RouteError, read: Bool, write: Bool)] = [
      (.local(.noLeader), true, true), (.local(.rejected("x")), false, false),
      (.remote(.connecting(.closed)), true, true),
      (.remote(.broken(.closed)), true, false), (.remote(.timeout), false, false),
      (.remote(.remote(RemoteError("No cluster leader"))), true, true),
      (.remote(.remote(RemoteError("Must provide key"))), false, false),
      (.remote(.remote(RemoteError("leadership lost while committing log"))), false, false),
    ]
    for (error, isRead, isWrite) in cases {
      for byClient in [true, false] {
        #expect(error.allowsRetry(of: read, byClient: byClient) == isRead, "\(error)")
        #expect(error.allowsRetry(of: write, byClient: byClient) == isWrite, "\(error)")
      }
    }
  }

  @Test func aServerThatFailedIsAskedLast() {
    let list = ServerList(["a"])
    list.update(["a", "b"])
    #expect(Set(list.addresses) == ["a", "b"])
    let first = list.addresses[0]
    list.failed(list.addresses[1])
    #expect(list.addresses[0] == first)
    list.failed(first)
    #expect(list.addresses[1] == first)
    list.adopt(["b"])
    #expect(list.addresses.count == 2)
    list.update(["b"])
    #expect(list.addresses == ["b"])
    list.failed("b")
    #expect(list.addresses == ["b"])
  }
}

/// Something that happens once.
private final class Flag: Sendable {
  private let flag = Atomic<Bool>(false)
  var isRaised: Bool { flag.load(ordering: .acquiring) }
  func raise() { flag.store(true, ordering: .releasing) }
}
