import Model
import ProconsulGRPC
import ProconsulKernel
import ProconsulRaft
import ProconsulServer
import Testing

@testable import ProconsulRPC

@Suite struct PublicServicesTests {
  @Test(arguments: [
    (ServerError.tokenNotFound, GRPCStatus.Code.unauthenticated), (.notBootstrapped, .unauthenticated),
    (.permissionDenied("why"), .permissionDenied), (.accessObjectNotFound("no such method"), .invalidArgument),
    (.noLeader, .unavailable), (.noPathToDatacenter("dc9"), .unavailable),
    (.datacenterUnreachable("dc2"), .unavailable),
    (.shuttingDown, .unavailable), (ServerError(RaftError.leadershipLost), .unavailable),
    (.rateLimited(elsewhere: true), .resourceExhausted), (.overloaded(elsewhere: false), .resourceExhausted),
    (.signingLimit, .resourceExhausted), (.meshDisabled, .failedPrecondition),
    (.featureUnavailable(MatchedPhrase.aclDisabled), .failedPrecondition),
    (ForwardingContext.needsTokenReplication, .failedPrecondition), (.invalid("the token has expired"), .outOfRange),
  ])
  func anErrorHasOneStatusWhereverItArose(error: ServerError, code: GRPCStatus.Code) {
    let received = RemoteError(error.description).meaning
    #expect([error, received].map { GRPCStatus(public: $0, invalid: .outOfRange).code } == [code, code])
  }

  @Test(arguments: [
    RPCError.connecting(.closed), .broken(.closed),
    .broken(.init(.timedOut, "\(RPCError.uncertainWrite): it is stuck")), .timeout,
    .shutDown,
  ])
  func aLostServerIsNotBlamedOnTheCredentials(error: RPCError) {
    #expect(GRPCStatus(public: ServerError(error), invalid: .unauthenticated).code == .unavailable)
  }

  @Test func aServerIsReadyOnceItIsAliveAndVotes() {
    func server(_ id: String, _ status: ClusterMember.Status = .alive, isReplica: Bool = false) -> ServerMember? {
      var tags = ["role": "consul", "id": id, "port": "8300", "vsn": "2", "build": "1.21.4:0"]
      if isReplica { tags["read_replica"] = "1" }
      return ServerMember(ClusterMember(name: id, address: "192.0.2.1", port: 8301, tags: tags, status: status))
    }
    let servers = [
      server("voter"), server("failed", .failed), server("leaving", .leaving), server("new"), server("outside"),
      server("replica", isReplica: true),
    ].compactMap(\.self)
    let raft = RaftConfiguration(
      servers: ["voter", "failed", "leaving"].map { RaftServer(id: $0, address: $0) }
        + ["new", "replica"].map { RaftServer(id: $0, address: $0, suffrage: .nonVoter) })
    #expect(ServerWatches.ready(servers, in: raft).map(\.id) == ["voter", "replica"])
    #expect(ServerWatches.ready(servers, in: nil).map(\.id) == ["voter", "new", "outside", "replica"])
  }
}
