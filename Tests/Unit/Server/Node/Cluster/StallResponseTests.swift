import ProconsulRaft
import Testing

@testable import ProconsulKernel
@testable import ProconsulServer

struct StallResponseTests {
  /// The seconds of a stall of 40 s at which something is done.
  private func seconds(isLeader: Bool, _ isWanted: (StallResponse.Action) -> Bool) -> [Int] {
    var response = StallResponse()
    return (3...40).filter {
      response.observe(RaftStall(.disk, for: .seconds($0)), isLeader: isLeader).contains(where: isWanted)
    }
  }

  @Test func `A stall is logged at growing intervals`() {
    #expect(seconds(isLeader: false) { _ in true } == [3, 9, 27])
  }

  @Test func `A stalled leader keeps trying to hand over`() {
    #expect(seconds(isLeader: true) { $0 == .handOverLeadership } == [10, 20, 30, 40])
  }

  @Test func `The end of a stall is logged once, also if the next has begun`() {
    var response = StallResponse()
    let first = RaftStall(.disk, for: .seconds(9))
    let second = RaftStall(.disk, for: .seconds(3))
    _ = response.observe(first, isLeader: false)
    #expect(response.observe(second, isLeader: false) == [.reportEnd(first), .report(second)])
    #expect(response.observe(nil, isLeader: false) == [.reportEnd(second)])
    #expect(response.observe(nil, isLeader: false) == [])
  }
}
