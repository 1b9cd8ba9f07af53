package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// Executes a read-only transaction.
package struct TxnRead: DescribedQuery {
  package static let method = "Txn.Read"
  package static let duration = RequestMetrics.duration("txn.read")
  package var ops: [TxnOp] = []

  package init() {}

  /// - Parameter ops: must not include writes, whose effects would be discarded.
  package init(_ ops: [TxnOp]) { self.ops = ops }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<TxnOutcome> { outcome(in: state, for: nil) }

  /// The result has no index: transactions do not support blocking.
  private func outcome(in state: StateSnapshot, for reader: Reader?) -> QueryResult<TxnOutcome> {
    var rules = TxnRules(state: state, datacenter: "", reader: reader)
    var ops = ops
    rules.apply(to: &ops)
    let outcome = rules.errors.isEmpty ? TxnOutcome(state.answer(ops)) : TxnOutcome(refused: rules)
    return QueryResult(index: 0, value: outcome, watch: [])
  }

  package func includesMetadata(_ reply: TxnOutcome) -> Bool { reply.wasTried }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<TxnOutcome> {
    let result = outcome(in: state, for: reader)
    var limited = LimitedResult(result)
    limited.isFiltered = limited.result.value.limit(to: reader) && !reader.isAnonymous
    return limited
  }

  package func limit(_ reply: inout TxnOutcome, to reader: Reader) -> Bool { reply.limit(to: reader) }

  package static let arguments = describe("structs.TxnReadRequest") { $0.field("Ops", \.query.ops) }
  package static func response(_ reply: TxnOutcome) -> TxnReadResponse {
    var response = TxnReadResponse()
    response.results = reply.response.results
    response.errors = reply.response.errors
    return response
  }

  package static func reply(_ response: TxnReadResponse) -> TxnOutcome {
    var found = TxnResponse(results: response.results)
    found.errors = response.errors
    return TxnOutcome(found)
  }
}

extension TxnOutcome {
  /// Removes the results that the caller may not see.
  mutating func limit(to reader: Reader) -> Bool { response.results.limit(to: reader) }
}

extension TxnResult: Guarded {
  package func isVisible(to reader: Reader) -> Bool {
    let reader = reader.in(scope)
    if let kv { return kv.isVisible(to: reader) }
    if let node { return node.value.isVisible(to: reader) }
    if let service { return service.value.isVisible(to: reader) }
    return check?.value.isVisible(to: reader) ?? true
  }
}

/// The results and errors of a read-only transaction.
package struct TxnReadResponse: RPCReply {
  package var results: [TxnResult] = []
  package var errors: [TxnError] = []
  package var meta = RPCQueryMeta()

  package init() {}

  package static let schema = Schema<TxnReadResponse>("structs.TxnReadResponse") {
    $0.field("Results", \.results)
    $0.field("Errors", \.errors)
    $0.embed(\.meta)
  }
}
