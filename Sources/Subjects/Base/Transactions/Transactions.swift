package import Model
package import ProconsulStore

extension StateTransaction {
  /// Executes all operations in order. If one fails, nothing changes, but the others are still tried, so that all errors are
  /// reported.
  package mutating func apply(_ ops: [TxnOp]) -> TxnResponse {
    do throws(FailedOperations) {
      return TxnResponse(
        results: try attempt { (transaction) throws(FailedOperations) in try transaction.execute(ops) })
    } catch {
      return TxnResponse(errors: error.errors)
    }
  }

  private mutating func execute(_ ops: [TxnOp]) throws(FailedOperations) -> [TxnResult] {
    var results: [TxnResult] = []
    var errors: [TxnError] = []
    for (place, op) in ops.enumerated() {
      do throws(OperationError) {
        try within(op.scope) { (transaction) throws(OperationError) in try transaction.execute(op, &results) }
      } catch {
        errors.append(TxnError(opIndex: place, what: error.description))
      }
    }
    if !errors.isEmpty { throw FailedOperations(errors: errors) }
    return results
  }

  private mutating func execute(_ op: TxnOp, _ results: inout [TxnResult]) throws(OperationError) {
    if let kv = op.kv {
      try execute(kv, &results)
    } else if let node = op.node {
      if let row = try execute(node.value) { results.append(TxnResult(row)) }
    } else if let service = op.service {
      if let row = try execute(service.value) { results.append(TxnResult(row)) }
    } else if let check = op.check {
      if let row = try execute(check.value) { results.append(TxnResult(row)) }
    } else if let session = op.session {
      guard session.value.verb == "delete" else { throw .unknownVerb(.session, session.value.verb) }
      destroySession(session.value.session.id)
    } else if let intention = op.intention {
      do throws(StateError) { try apply(intention.value) } catch { throw .state(error) }
    } else {
      throw .empty
    }
  }
}

/// Rolls back a transaction.
private struct FailedOperations: Error {
  let errors: [TxnError]
}

extension StateSnapshot {
  /// Evaluates operations on this version of the state without changing it.
  package func answer(_ ops: [TxnOp]) -> TxnResponse {
    var transaction = StateTransaction(self, recordsChanges: false)
    return transaction.apply(ops)
  }
}
