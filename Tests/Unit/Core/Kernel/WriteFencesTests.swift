import Testing

@testable import ProconsulKernel

@Suite struct WriteFencesTests {
  private var fences = WriteFences()

  private mutating func newEpoch(in term: UInt64 = 1) throws -> UInt64 {
    let refusal = fences.refusal(of: WriteFence(node: "a", epoch: 0), in: term)
    return try #require(refusal).replacement
  }

  private mutating func admits(_ epoch: UInt64, of node: String = "a", in term: UInt64 = 1) -> Bool {
    fences.refusal(of: WriteFence(node: node, epoch: epoch), in: term) == nil
  }

  @Test mutating func anEpochHoldsUntilItsNodeUsesALaterOne() throws {
    let (first, second) = (try newEpoch(), try newEpoch())
    let results = [
      admits(first), admits(second, of: "b"), admits(first), admits(second), admits(first), admits(second),
    ]
    #expect(results == [true, true, true, true, false, true])
  }

  @Test mutating func onlyEpochsOfThisTermCount() throws {
    let epoch = try newEpoch(in: 2)
    let results = [admits(epoch + 100, in: 2), admits(epoch, in: 2), admits(epoch, in: 3)]
    #expect(results == [false, true, false])
  }

  @Test mutating func forgettingNodesLetsNoOldEpochIn() throws {
    let (old, new) = (try newEpoch(), try newEpoch())
    for number in 0..<WriteFences.nodesMax { _ = admits(new, of: String(number)) }
    let results = [admits(new), admits(old), admits(try newEpoch())]
    #expect(results == [true, false, true])
  }
}
