import Model
import NIOCore
import ProconsulRaft
import ProconsulTestIsolation
import Testing

@testable import ProconsulKernel
@testable import ProconsulOperator
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// What operators are shown of the servers of consensus.
@Suite(.exclusive) struct RaftConfigurationTests {
  private func configuration(
    _ server: TestServer, _ consistency: QueryOptions.Consistency
  ) async throws -> RaftConfigurationResponse {
    var options = QueryOptions(in: .default)
    options.consistency = consistency
    return try await withCheckedThrowingContinuation { [options] continuation in
      server.backend.raftConfiguration(options, on: server.loop) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
    }
  }

  @Test func eachServerIsShownAsFarAsItsLogIsKnownToBe() async throws {
    let hosts = Loopback.addresses(3)
    var servers: [TestServer] = []
    for number in 1...3 { servers.append(try await TestServer(number, of: hosts)) }
    while !servers.contains(where: \.node.isLeader) { await Task.yield() }
    servers.sort { $0.node.isLeader && !$1.node.isLeader }
    let (leader, follower, dead) = (servers[0], servers[1], servers[2])
    try await leader.put("a", "1")
    while dead.stored("a") == nil { await Task.yield() }
    await dead.stop()
    let last = dead.node.raft.lastIndex
    for number in 1...10 { try await leader.put("b", "\(number)") }
    func index(_ response: RaftConfigurationResponse, _ server: TestServer) -> UInt64? {
      response.servers.first { $0.id == server.id }?.lastIndex
    }
    while true {
      let seen = try await configuration(follower, .leaseBased)
      #expect(index(seen, dead).map { $0 <= last } == true)
      if index(seen, leader) == leader.node.raft.lastIndex, index(seen, follower) == index(seen, leader) { break }
      await Task.yield()
    }
    #expect(leader.node.raft.lastIndex >= last + 10)
    // A follower knows its own log only.
    let own = try await configuration(follower, .stale)
    #expect(index(own, follower) == follower.node.raft.lastIndex)
    #expect(index(own, dead) == 0)
    await leader.stop()
    await follower.stop()
  }

  @Test func aServerThatHasNeverHeardOfALeaderShowsThePeersToo() async throws {
    let server = try await TestServer(1, of: Loopback.addresses(3), holdTimeout: .milliseconds(20))
    await #expect(throws: ServerError.noLeader) { try await configuration(server, .leaseBased) }
    let response = try await configuration(server, .stale)
    #expect(response.servers.map(\.id) == ["s1", "s2", "s3"])
    #expect(response.servers.map(\.isLeader) == [false, false, false])
    await server.stop()
  }
}
