import AccessControl
import Model
import State
import Telemetry

/// Carries operations out that only read.
public struct TxnRead: DescribedQuery {
  public static let method = "Txn.Read"
  public static let duration = RequestMetrics.duration("txn.read")
  public var ops: [TxnOp] = []

  public init() {}

  /// - Parameter ops: none with `isWrite`; what such an operation does would be lost.
  public init(_ ops: [TxnOp]) { self.ops = ops }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<TxnOutcome> { evaluate(state, refusal: nil) }

  /// Without an index: a transaction cannot be waited for.
  ///
  /// - Parameter refusal: why a right is lacking; nil for who may do everything.
  func evaluate(
    _ state: StateSnapshot, refusal: (@Sendable (Permission) -> AccessRefusal?)?
  ) -> QueryResult<TxnOutcome> {
    var rules = TxnRules(state: state, datacenter: "", refusal: refusal)
    var ops = ops
    rules.apply(to: &ops)
    let outcome = rules.errors.isEmpty ? TxnOutcome(state.answer(ops)) : TxnOutcome(refused: rules)
    return QueryResult(index: 0, value: outcome, watch: [])
  }

  public func includesMetadata(_ reply: TxnOutcome) -> Bool { reply.wasTried }

  public func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<TxnOutcome> {
    let result = evaluate(state, refusal: { reader.refusal(of: $0) })
    var limited = LimitedResult(result)
    limited.isFiltered = limited.result.value.limit(to: reader) && !reader.isAnonymous
    return limited
  }

  public func limit(_ reply: inout TxnOutcome, to reader: Reader) -> Bool { reply.limit(to: reader) }

  public static let arguments = describe("structs.TxnReadRequest") { $0.field("Ops", \.query.ops) }
  public static func response(_ reply: TxnOutcome) -> TxnReadResponse {
    var response = TxnReadResponse()
    response.results = reply.response.results
    response.errors = reply.response.errors
    return response
  }

  public static func reply(_ response: TxnReadResponse) -> TxnOutcome {
    var found = TxnResponse(results: response.results)
    found.errors = response.errors
    return TxnOutcome(found)
  }
}

extension TxnOutcome {
  /// Takes results out that the reader may not see.
  mutating func limit(to reader: Reader) -> Bool {
    reader.isUnlimited ? false : response.results.limit(to: reader)
  }
}

extension TxnResult: Guarded {
  public func isVisible(to reader: Reader) -> Bool {
    if let kv { return kv.isVisible(to: reader) }
    if let node { return node.value.isVisible(to: reader) }
    if let service { return service.value.isVisible(to: reader) }
    return check?.value.isVisible(to: reader) ?? true
  }
}

/// What became of them.
public struct TxnReadResponse: RPCReply {
  public var results: [TxnResult] = []
  public var errors: [TxnError] = []
  public var meta = RPCQueryMeta()

  public init() {}

  public static let schema = Schema<TxnReadResponse>("structs.TxnReadResponse") {
    $0.field("Results", \.results)
    $0.field("Errors", \.errors)
    $0.embed(\.meta)
  }
}
