import Testing

@testable import ProconsulFileDescriptors

@Suite struct DescriptorLimitTests {
  @Test(arguments: [
    (1024, 524_288, 524_288), (1024, 1 << 30, 1 << 20), (1 << 30, 1 << 30, 1 << 30), (60, 60, 60),
    (1024, UInt64.max, 1 << 20),
  ])
  func softLimitIsRaisedToAUsefulValue(soft: UInt64, hard: UInt64, raised: UInt64) {
    #expect(DescriptorLimit(soft: soft, hard: hard).raised == DescriptorLimit(soft: raised, hard: hard))
  }

  @Test func limitBelowTheConnectionsOfOneClientIsReported() {
    let limit = DescriptorLimit(soft: 512, hard: 512)
    #expect(
      limit.warning(connectionsPerClient: 8192)
        == "system allows a max of 512 file descriptors, but limits.http_max_conns_per_client: 8192 needs at least 8212"
    )
    #expect(limit.warning(connectionsPerClient: 493) != nil)
    #expect(limit.warning(connectionsPerClient: 492) == nil)
    // Any number is allowed.
    #expect(limit.warning(connectionsPerClient: 0) == nil)
    #expect(limit.warning(connectionsPerClient: .max) != nil)
  }

  @Test(arguments: [(1024, 2, 70), (1 << 20, 2, 70), (60, 2, 14), (1024, 64, 256), (200, 64, 100), (0, 2, 0)])
  func reserveDependsOnLimitAndCores(limit: UInt64, cores: Int, reserve: UInt64) {
    #expect(DescriptorBudget.reserve(of: limit, cores: cores) == reserve)
  }

  @Test func shellSetsTheLimitOfAChild() {
    #expect(
      DescriptorBudget.command(launching: ["./check", "a b"], softLimit: 1024)
        == ["/bin/sh", "-c", #"ulimit -S -n "$0"; exec "$@""#, "1024", "./check", "a b"])
    // Without a raised limit no shell is needed.
    #expect(DescriptorBudget().command(launching: ["./check", "a b"]) == ["./check", "a b"])
  }

  @Test(arguments: [
    (["A=1", "_b2=x=y", "PATH=/bin"], true), (["a.b=c"], false), (["A=1", "BASH_FUNC_f%%=() {"], false),
    (["1a=b"], false),
    (["=x"], false), ([], true),
  ])
  func namesThatAShellWouldDropAreFound(environment: [String], isPortable: Bool) {
    #expect(
      environment.allSatisfy { DescriptorBudget.hasPortableName(Array($0.utf8)) } == isPortable)
  }
}
