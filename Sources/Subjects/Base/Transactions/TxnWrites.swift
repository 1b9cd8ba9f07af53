package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulTelemetry

/// The outcome of a transaction, and whether it was executed.
package struct TxnOutcome: Sendable, Equatable {
  package var response: TxnResponse
  /// Whether its operations were executed. If not, the errors come from validation.
  package var wasTried: Bool

  init(_ response: TxnResponse) {
    self.response = response
    wasTried = true
  }

  init(refused rules: TxnRules) {
    response = TxnResponse(errors: rules.errors)
    wasTried = false
  }
}

/// Executes a transaction that contains writes.
package struct TxnApply: WriteRequest {
  package static let method = "Txn.Apply"
  package static let duration = RequestMetrics.duration("txn.apply")
  /// Permissions are checked per operation and reported with the other errors: see `TxnRules`.
  package static var authorizesItself: Bool { true }
  package var ops: [TxnOp]

  package init(_ ops: [TxnOp]) { self.ops = ops }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<TxnOutcome> {
    let reader = try context.reader()
    var rules = TxnRules(state: context.state, datacenter: context.datacenter, reader: reader, now: context.clock())
    var request = TxnRequest()
    request.datacenter = context.datacenter
    request.token = try context.author().logged
    request.ops = ops
    rules.apply(to: &request.ops)
    if !rules.errors.isEmpty { return .immediate(TxnOutcome(refused: rules)) }
    return .command(Command(request)) { (result) throws(ServerError) in
      guard let response = result.as(TxnResponse.self) else {
        _ = try result.success(prefix: MatchedPhrase.applyFailed)
        throw .rejected("the transaction's command returned an unexpected result")
      }
      var outcome = TxnOutcome(response)
      if let reader { _ = outcome.limit(to: reader) }
      return outcome
    }
  }

  package var request: TxnRequest {
    var request = TxnRequest()
    request.ops = ops
    return request
  }

  package init(request: TxnRequest) { self.init(request.ops) }
  package func response(_ reply: TxnOutcome) -> TxnResponse { reply.response }
  package func reply(_ response: TxnResponse) -> TxnOutcome { TxnOutcome(response) }
}

extension TxnRequest: RPCWriteRequest {}
