import Foundation
import Model
import NIOCore
import NIOPosix
import ProconsulKernel
import ProconsulRPC
import ProconsulRaft
import ProconsulServer
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulAuthorization
@testable import ProconsulBaseSubjects
@testable import ProconsulOperator
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// Three servers of one process that reach each other over loopback.
@Suite(.exclusive) struct ClusterTests {
  /// A cluster whose servers come and go.
  private final class Cluster: Sendable {
    let hosts: [String]
    let servers: Mutex<[Int: TestServer]> = Mutex([:])

    init(hosts: [String] = Loopback.addresses(3)) { self.hosts = hosts }

    @discardableResult
    func start(_ number: Int, _ storage: RaftStorage = .memory(), bootstrap: Bool = true) async throws -> TestServer {
      let server = try await TestServer(number, of: hosts, storage: storage, bootstrap: bootstrap)
      servers.withLock { $0[number] = server }
      return server
    }

    static func running() async throws -> Cluster {
      let cluster = Cluster()
      for number in 1...3 { try await cluster.start(number) }
      return cluster
    }

    func stop(_ number: Int) async {
      let server = servers.withLock { $0.removeValue(forKey: number) }
      await server?.stop()
    }

    func stopAll() async { for number in 1...3 { await stop(number) } }

    var all: [TestServer] { servers.withLock { servers in servers.keys.sorted().compactMap { servers[$0] } } }

    /// The leader, once one has taken over.
    func leader() async -> TestServer {
      while true {
        if let leader = all.first(where: { $0.node.isLeader }) { return leader }
        await Task.yield()
      }
    }

    func followers() async -> [TestServer] {
      let leader = await leader()
      return all.filter { $0.id != leader.id }
    }

    func number(of server: TestServer) -> Int { (hosts.firstIndex(of: server.host) ?? 0) + 1 }

    /// Until a server itself has a value.
    func until(_ server: TestServer, has key: String, _ value: String) async {
      while server.stored(key) != value { await Task.yield() }
    }
  }

  @Test func followersForwardToTheLeaderAndEveryServerGetsEverything() async throws {
    let cluster = try await Cluster.running()
    let followers = await cluster.followers()
    for (index, follower) in followers.enumerated() {
      try await follower.put("from/\(index)", "value \(index)")
      #expect(try await follower.value("from/\(index)") == "value \(index)")
      #expect(try await follower.value("from/\(index)", .consistent) == "value \(index)")
    }
    for server in cluster.all { await cluster.until(server, has: "from/1", "value 1") }
    let leader = await cluster.leader()
    #expect(followers.allSatisfy { $0.backend.leaderAddress == leader.address })
    #expect(followers.allSatisfy { Set($0.backend.peerAddresses) == Set(cluster.all.map(\.address)) })
    await cluster.stopAll()
  }

  @Test func aWriteThatItsAgentHasGivenUpOnDoesNotOvertakeALaterOne() async throws {
    let cluster = try await Cluster.running()
    let follower = await cluster.followers()[0]
    func register(_ address: String, epoch: UInt64?) async throws -> UInt64 {
      var request = RegisterRequest()
      request.node = "agent"
      request.address = address
      return try await follower.backend.write(Fenced(CatalogRegister(request), epoch: epoch), on: follower.loop)
        .retryWithEpoch
    }
    func address() async throws -> String? {
      try await follower.query(CatalogNodeServices(node: "agent")).value?.node.value.address
    }
    let (old, new) = (try await register("192.0.2.1", epoch: 0), try await register("192.0.2.1", epoch: 0))
    #expect(try await address() == nil)
    #expect(try await register("192.0.2.2", epoch: new) == 0)
    #expect(try await register("192.0.2.1", epoch: old) > new)
    #expect(try await address() == "192.0.2.2")
    #expect(try await register("192.0.2.3", epoch: nil) == 0)
    #expect(try await address() == "192.0.2.3")
    await cluster.stopAll()
  }

  @Test func staleReadsAreAnsweredByTheFollowerItself() async throws {
    let cluster = try await Cluster.running()
    let leader = await cluster.leader()
    try await leader.put("a", "1")
    for follower in await cluster.followers() {
      await cluster.until(follower, has: "a", "1")
      var options = QueryOptions(in: .default)
      options.consistency = .stale
      let answer = try await follower.query(KVGet(key: "a"), options)
      #expect(answer.value != nil && answer.knownLeader)
      #expect(answer.lastContactMilliseconds < 1000)
    }
    await cluster.stopAll()
  }

  @Test func everyServerTakesAnotherOneOutOfConsensus() async throws {
    let cluster = try await Cluster.running()
    let leader = await cluster.leader()
    let followers = await cluster.followers()
    var request = RaftRemovePeerRequest()
    request.id = followers[1].id
    let removal = request
    try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
      followers[0].backend.removePeer(removal, on: followers[0].loop) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
    }
    #expect(Set(leader.node.raft.configuration.servers.servers.map(\.id)) == [leader.id, followers[0].id])
    await cluster.stopAll()
  }

  private static func transfer(_ server: TestServer, to id: String, token: String = "") async -> String {
    await withCheckedContinuation { continuation in
      server.operators.transferLeadership(to: id, token: token, on: server.loop) { result in
        switch result {
        case .success: continuation.resume(returning: "")
        case .failure(let error): continuation.resume(returning: error.description)
        }
      }
    }
  }

  @Test func leadershipIsHandedOverWhereverThatIsAskedFor() async throws {
    let cluster = try await Cluster.running()
    let leader = await cluster.leader()
    let followers = await cluster.followers()
    try await followers[1].put("a", "1")
    await cluster.until(followers[1], has: "a", "1")
    #expect(await Self.transfer(followers[0], to: "s9").hasSuffix("Could not find address for server id s9"))
    #expect(await Self.transfer(followers[0], to: followers[1].id) == "")
    while !followers[1].node.isLeader { await Task.yield() }
    #expect(!leader.node.isLeader)
    await cluster.stopAll()
  }

  @Test func leadershipIsHandedOverByOperatorsOnly() async throws {
    var settings = AccessControlSettings(nodeName: "s1")
    settings.fallback = .deny
    settings.initialManagement = Secret("11111111-2222-3333-4444-555555555555")
    let server = try await TestServer(accessControl: settings)
    while await Self.transfer(server, to: "", token: settings.initialManagement.revealed) != "cannot find peer" {
      await Task.yield()
    }
    #expect(await Self.transfer(server, to: "").contains("Permission denied"))
    #expect(await Self.transfer(server, to: "", token: "nobody") == "ACL not found")
    await server.stop()
  }

  @Test func aBlockingQueryAtAFollowerWaitsAtTheLeader() async throws {
    let cluster = try await Cluster.running()
    let follower = try #require(await cluster.followers().first)
    try await follower.put("watched", "1")
    let first = try await follower.query(KVGet(key: "watched"))
    var options = QueryOptions(in: .default)
    options.minIndex = first.index
    let waiting = options
    async let changed = follower.query(KVGet(key: "watched"), waiting)
    try await follower.put("watched", "2")
    let answer = try await changed
    #expect(answer.index > first.index)
    #expect(answer.value.map { String(decoding: $0.value.value.bytes, as: UTF8.self) } == "2")
    await cluster.stopAll()
  }

  @Test func anotherServerTakesOverAndNoAcknowledgedWriteIsLost() async throws {
    let cluster = try await Cluster.running()
    let old = await cluster.leader()
    let survivors = await cluster.followers()
    let load = WriteLoad()
    let writers = survivors.enumerated().map { index, server in load.start(server, "w\(index)") }
    while load.acknowledged.count < 100 { await Task.yield() }
    await cluster.stop(cluster.number(of: old))
    let new = await cluster.leader()
    #expect(new.id != old.id)
    let before = load.acknowledged.count
    while load.acknowledged.count < before + 100 { await Task.yield() }
    load.stop()
    for writer in writers { await writer.value }
    for key in load.acknowledged { #expect(new.stored(key) == "x", "\(key) is lost") }
    await cluster.stopAll()
  }

  private final class Disks: Sendable {
    private let folder = FileManager.default.temporaryDirectory
      .appending(path: "cluster-\(UUID())")

    deinit { try? FileManager.default.removeItem(at: folder) }

    func storage(_ number: Int) throws -> RaftStorage {
      try RaftStorage.open(dataDirectory: folder.appending(path: "s\(number)").path)
    }
  }

  /// As containers do: all of them restart at other addresses, at each other's, or at those that others had.
  @Test(arguments: [[4, 5, 6], [2, 1, 3], [2, 3, 1], [3, 4, 1]])
  func serversGoOnWhereverTheyAre(places: [Int]) async throws {
    let disks = Disks()
    let hosts = Loopback.addresses(6)
    let before = Cluster(hosts: Array(hosts.prefix(3)))
    for number in 1...3 { try await before.start(number, disks.storage(number)) }
    try await before.leader().put("a", "1")
    await before.stopAll()
    let now = Cluster(hosts: places.map { hosts[$0 - 1] })
    for number in 1...3 { try await now.start(number, disks.storage(number)) }
    try await now.leader().put("b", "2")
    for server in now.all { await now.until(server, has: "b", "2") }
    #expect(now.all.allSatisfy { $0.stored("a") == "1" })
    let expected = Dictionary(uniqueKeysWithValues: now.all.map { ($0.id, $0.address) })
    for server in now.all {
      while Dictionary(
        uniqueKeysWithValues: server.node.raft.configuration.servers.voters.map { ($0.id, $0.address) }) != expected
      { await Task.yield() }
    }
    await now.stopAll()
  }

  /// A cluster that has just begun takes over the state of one with a long history.
  @Test func indexesGoOnBehindThoseOfARestoredArchive() async throws {
    let disks = Disks()
    let old = Cluster()
    let alone = try await TestServer(1, of: [old.hosts[0]])
    for number in 0..<150 { try await alone.put("old/\(number % 10)", "\(number)") }
    let archive = try await alone.archive()
    let known = try #require(try await alone.query(KVGet(key: "old/9")).value).value.modifyIndex
    await alone.stop()

    let cluster = Cluster()
    for number in 1...3 { try await cluster.start(number, disks.storage(number)) }
    let leader = await cluster.leader()
    try await leader.put("old/9", "of this cluster")
    let follower = try #require(await cluster.followers().first)
    await cluster.until(follower, has: "old/9", "of this cluster")
    var options = QueryOptions(in: .default)
    options.minIndex = try await follower.query(KVGet(key: "old/9")).index
    let waiting = options
    async let woken = follower.query(KVGet(key: "old/9"), waiting)
    try await leader.restore(archive)
    let first = try await woken
    #expect(first.value?.value.value.bytes == Array("149".utf8))
    #expect(first.index > known && first.index > waiting.minIndex)
    // What was restored keeps the index that its readers know.
    #expect(first.value?.value.modifyIndex == known)

    try await leader.put("new", "1")
    let new = try #require(try await leader.query(KVGet(key: "new")).value).value.modifyIndex
    #expect(new > first.index)
    for server in cluster.all { await cluster.until(server, has: "new", "1") }

    // From disk as well, also where the archive is older than everything that the cluster has.
    try await leader.restore(archive)
    try await leader.put("new", "2")
    await cluster.stopAll()
    for number in 1...3 { try await cluster.start(number, disks.storage(number)) }
    for server in cluster.all {
      await cluster.until(server, has: "new", "2")
      let found = server.node.store.current
      #expect(found.restoredAt > new)
      #expect(try KVGet(key: "old/9").answer(found, for: nil).result.index == found.restoredAt)
    }
    try await cluster.leader().put("new", "3")
    await cluster.stopAll()
  }

  @Test func aServerThatComesBackCatchesUpFromTheLogAndFromASnapshot() async throws {
    let disks = Disks()
    func storage(_ number: Int) throws -> RaftStorage { try disks.storage(number) }
    let cluster = Cluster()
    for number in 1...3 { try await cluster.start(number, storage(number)) }
    let leader = await cluster.leader()
    try await leader.put("a", "1")
    let away = cluster.number(of: try #require(await cluster.followers().first))
    await cluster.stop(away)
    for number in 0..<50 { try await leader.put("log/\(number)", "x") }
    var back = try await cluster.start(away, storage(away))
    await cluster.until(back, has: "log/49", "x")
    #expect(back.stored("a") == "1")

    // The other way: the log that it needs is gone.
    await cluster.stop(away)
    let big = String(repeating: "b", count: 100_000)
    for number in 0..<30 { try await leader.put("big/\(number)", big) }
    let archive = try await leader.archive()
    try await leader.restore(archive)
    try await leader.put("after", "yes")
    back = try await cluster.start(away, storage(away))
    await cluster.until(back, has: "after", "yes")
    #expect(back.stored("big/29") == big)
    #expect(back.stored("log/0") == "x")
    await cluster.stopAll()
  }

  @Test func snapshotsAreSavedAndRestoredThroughAFollower() async throws {
    let cluster = try await Cluster.running()
    let follower = try #require(await cluster.followers().first)
    try await follower.put("a", "1")
    let archive = try await follower.archive()
    try await follower.put("a", "2")
    try await follower.restore(archive)
    #expect(try await follower.value("a") == "1")
    for server in cluster.all { await cluster.until(server, has: "a", "1") }
    await #expect(throws: ServerError.self) { try await follower.restore(Array(archive.dropLast(40))) }
    #expect(try await follower.value("a") == "1")
    await cluster.stopAll()
  }

  @Test func aServerIsAddedWhileTheClusterRuns() async throws {
    let cluster = Cluster()
    let first = try await TestServer(1, of: [cluster.hosts[0]])
    cluster.servers.withLock { $0[1] = first }
    try await first.put("a", "1")
    let second = try await cluster.start(2, bootstrap: false)
    try await first.add(second)
    await cluster.until(second, has: "a", "1")
    try await second.put("b", "2")
    #expect(first.stored("b") == "2")
    await cluster.stopAll()
  }

  @Test func withoutALeaderRequestsAreHeldAndThenFail() async throws {
    let cluster = Cluster()
    let alone = try await TestServer(1, of: cluster.hosts, holdTimeout: .milliseconds(200))
    await #expect(throws: ServerError.noLeader) { try await alone.put("a", "1") }
    await #expect(throws: ServerError.noLeader) { _ = try await alone.value("a", .stale) }
    await alone.stop()
  }

  /// A client agent asks one server, and another when that one is gone.
  @Test func aClientGoesOnWithAnotherServer() async throws {
    let cluster = try await Cluster.running()
    let client = RPCClient(group: cluster.all[0].group)
    let servers = ServerList(cluster.all.map(\.address))
    let backend = ClusterBackend(datacenter: "dc1", servers: servers, client: client)
    let loop = cluster.all[0].loop
    #expect(try await backend.put("a", "1", on: loop))
    let asked = try #require(servers.addresses.first)
    let number = try #require(cluster.all.firstIndex { $0.address == asked }) + 1
    await cluster.stop(number)
    // A read may be tried again where a write may not: nobody knows what became of it when the connection broke.
    let found = try await backend.query(KVGet(key: "a"), QueryOptions(in: .default), on: loop)
    #expect(found.value.map { String(decoding: $0.value.value.bytes, as: UTF8.self) } == "1")
    #expect(try await backend.put("a", "2", on: loop))
    #expect(servers.addresses.first != asked)
    client.shutdown()
    await cluster.stopAll()
  }

  /// Several servers that are all gone are not asked without pause.
  @Test func aClientWhoseServersAreAllGoneHoldsItsRequestsAndThenFails() async throws {
    let group = MultiThreadedEventLoopGroup.singleton
    let client = RPCClient(group: group)
    let gone = ServerList(Loopback.addresses(3).map { "\($0):28300" })
    let backend = ClusterBackend(
      datacenter: "dc1", servers: gone, client: client, holdTimeout: .milliseconds(400))
    let loop = group.any()
    var waits = QueryOptions(in: .default)
    (waits.minIndex, waits.maxTime) = (1, GoDuration(nanoseconds: 1_000_000_000))
    let options = waits
    await #expect(throws: ServerError.self) { try await backend.query(KVGet(key: "a"), options, on: loop) }
    client.shutdown()
  }
}

/// Clients that write without pause, and what they were told is written.
private final class WriteLoad: Sendable {
  private let keys = Mutex<[String]>([])
  private let isDone = Atomic<Bool>(false)

  var acknowledged: [String] { keys.withLock { $0 } }

  func stop() { isDone.store(true, ordering: .relaxed) }

  func start(_ server: TestServer, _ prefix: String) -> Task<Void, Never> {
    Task {
      var number = 0
      while !isDone.load(ordering: .relaxed) {
        let key = "\(prefix)/\(number)"
        number += 1
        // A write under way when the leader ends may fail; it is not acknowledged then.
        if (try? await server.put(key, "x")) != nil { keys.withLock { $0.append(key) } }
      }
    }
  }
}
