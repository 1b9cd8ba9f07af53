import Model
import NIOCore
import ProconsulAuthorization
import ProconsulRaft
import ProconsulTestIsolation
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// A token works at every server as soon as the leader has answered who made it.
@Suite(.exclusive) struct NewTokenTests {
  private static func cluster() async throws -> [TestServer] {
    let hosts = Loopback.addresses(3)
    var servers: [TestServer] = []
    for number in 1...3 {
      servers.append(try await TestServer(number, of: hosts, accessControl: RightsWorld.settings))
    }
    while !servers.contains(where: \.node.isLeader) { await Task.yield() }
    return servers.sorted { $0.node.isLeader && !$1.node.isLeader }
  }

  /// What a face of the agent does that has to know itself what a token may do.
  private func mayRead(_ token: String, at server: TestServer) async throws -> Bool {
    let access = try #require(server.node.access)
    if !access.knows(token) {
      await withCheckedContinuation { continuation in access.find(token) { continuation.resume() } }
    }
    return (try? access.authorizer(for: token))?.allows(.nodeRead("n")) ?? false
  }

  @Test func followersKnowANewTokenAtOnce() async throws {
    let servers = try await Self.cluster()
    let world = try await RightsWorld(servers[0])
    for round in 0..<20 {
      let token = try await world.token("node_prefix \"\" { policy = \"read\" }")
      for server in servers {
        #expect(try await mayRead(token, at: server), "round \(round) at \(server.id)")
        var options = QueryOptions(in: .default)
        (options.token, options.consistency) = (token, .stale)
        _ = try await server.query(CatalogNodes(), options)
      }
    }
    for server in servers { await server.stop() }
  }

  @Test func aSecretThatATokenGetsLaterCountsFromThenOn() async throws {
    let servers = try await Self.cluster()
    let world = try await RightsWorld(servers[0])
    let access = try #require(servers[1].node.access)
    let secret = "22222222-3333-4444-5555-666666666666"
    #expect(try await !mayRead(secret, at: servers[1]))
    // It is not looked for again and again.
    #expect(access.knows(secret))
    #expect(throws: AccessControlError.notFound) { try access.authorizer(for: secret) }
    var policy = ACLPolicy()
    (policy.name, policy.rules) = ("nodes", "node_prefix \"\" { policy = \"read\" }")
    var token = ACLToken()
    token.secretID = Secret(secret)
    token.policies = [ACLLink(id: try await world.write(PolicySet(policy)).id)]
    _ = try await world.write(TokenSet(token, creates: true))
    while try await !mayRead(secret, at: servers[1]) { await Task.yield() }
    for server in servers { await server.stop() }
  }
}
