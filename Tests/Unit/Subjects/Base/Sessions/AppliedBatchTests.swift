import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel

/// What a leader learns from the transactions that were applied.
@Suite struct AppliedBatchTests {
  private static var deletion: TxnOp {
    var deletion = TxnKVOp()
    (deletion.verb, deletion.dirEnt.key) = ("delete", "a")
    var op = TxnOp()
    op.kv = deletion
    return op
  }

  private static var endOfSession: TxnOp {
    var end = TxnSessionOp()
    (end.verb, end.session.id) = ("delete", "s")
    var op = TxnOp()
    op.session = Boxed(end)
    return op
  }

  private func note(_ ops: [TxnOp], _ response: TxnResponse) -> AppliedBatch {
    var request = TxnRequest()
    request.ops = ops
    var batch = AppliedBatch()
    batch.record(.txn(request), .transaction(response), index: 7)
    return batch
  }

  @Test func aLeaderLearnsOfSessionsThatATransactionEnds() {
    let batch = note([Self.deletion, Self.endOfSession], TxnResponse())
    #expect(batch.destroyedSessions == ["s"])
  }

  @Test func aTransactionThatFailedIsNothingToALeader() {
    let batch = note([Self.endOfSession], TxnResponse(errors: [TxnError(opIndex: 0, what: "no")]))
    #expect(batch.destroyedSessions.isEmpty)
  }
}
