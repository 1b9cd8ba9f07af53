import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/txn`: several operations, all or none.
extension Endpoints {
  static let transactions: [Endpoint] = [
    Endpoint(
      "/v1/txn", .acceptsDefaultScope,
      Route(
        .put, .servers, in: .namespace, bodyLimit: .transaction, Transactions.put,
        doc: .init(
          "Runs KV and catalog operations atomically, by default up to 128.", needs: "depends on the operations")))
  ]
}

enum Transactions {
  static func put(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let body = try TransactionBody(
      try request.json(failure: TransactionBody.failure), valueLimit: api.settings.kvValueLimit,
      operationLimit: api.settings.transactionOperationLimit, checksKeyNames: api.settings.checksKeyNames,
      scope: request.acceptsNamespaces ? request.scope : nil)
    if body.isWrite {
      exchange.write(TxnApply(body.ops), in: .default, datacenter: request.datacenter) { outcome in
        TransactionResponse(outcome, to: body).send(exchange)
      }
    } else {
      var options = request.readOptions(exchange)
      // Transactions do not support blocking.
      options.minIndex = 0
      options.scope = .default
      exchange.read(TxnRead(body.ops), options) { answer in
        TransactionResponse(answer.value, to: body, readAs: answer).send(exchange)
      }
    }
  }
}

/// The operations that a request names.
struct TransactionBody: Sendable {
  static let failure = "Failed to parse body: "

  private(set) var ops: [TxnOp] = []
  /// Each operation's index in the request; empty operations are skipped.
  private(set) var opIndexes: [Int] = []

  /// Whether the operations have to go through the log.
  var isWrite: Bool { ops.contains { $0.isWrite } }

  /// - Parameters:
  ///   - valueLimit: the maximum size of a KV value, in bytes.
  ///   - checksKeyNames: whether to validate the names of written keys. Any key can be read or deleted.
  ///   - scope: the namespace of the operations that name none; nil without namespaces.
  /// - Throws: 400 for a malformed body, 413 if a limit is exceeded.
  init(_ value: Dynamic, valueLimit: Int, operationLimit: Int = 128, checksKeyNames: Bool = true, scope: Scope? = nil)
    throws(HTTPError)
  {
    let elements: [Dynamic]
    switch value {
    case .array(let list): elements = list
    case .null: elements = []
    default:
      let mismatch = DecodingError.mismatch(path: "", found: value.jsonTypeName, expected: "")
      throw .badRequest(Self.failure + mismatch.apiText("api.TxnOps"))
    }
    if scope == nil { try Namespaces.check(body: value) }
    let operations = try Self.operations(elements)
    if operations.count > operationLimit {
      throw HTTPError(
        .contentTooLarge,
        "Transaction contains too many operations (\(operations.count) > \(operationLimit))")
    }
    for (place, operation) in operations.enumerated() {
      if let kv = operation.kv, kv.value.count > valueLimit {
        throw HTTPError(
          .contentTooLarge,
          "Value for key \(kv.key.goQuoted) is too large (\(kv.value.count) > \(valueLimit) bytes)")
      }
      if checksKeyNames, let kv = operation.kv, kv.setsValue, let problem = KeyName.problem(kv.key) {
        throw .badRequest("Invalid key in transaction: " + problem)
      }
      guard var op = operation.op else { continue }
      if let scope {
        let (namespace, partition) = operation.names
        op.scope = try Namespaces.valid(scope.changed(namespace: namespace, partition: partition))
      }
      ops.append(op)
      opIndexes.append(place)
    }
  }

  private static func operations(_ elements: [Dynamic]) throws(HTTPError) -> [TransactionOperation] {
    var operations: [TransactionOperation] = []
    operations.reserveCapacity(elements.count)
    for (place, element) in elements.enumerated() {
      if case .null = element { throw .badRequest(failure + "operation \(place) is null") }
      guard element.object != nil else {
        let mismatch = DecodingError.mismatch(path: "", found: element.jsonTypeName, expected: "")
        throw .badRequest(failure + mismatch.apiText(TransactionOperation.schema.name))
      }
      do throws(DecodingError) {
        let context = DecodingContext(.api, refusesUnknown: true, path: String(place))
        operations.append(try TransactionOperation(from: element, context))
      } catch {
        throw .badRequest(failure + text(of: error))
      }
    }
    return operations
  }

  /// Invalid base64 is reported as a type mismatch, followed by the reason.
  private static func text(of error: DecodingError) -> String {
    guard case .invalid(let path, let reason) = error, path.hasSuffix(".KV.Value") else { return error.apiText("") }
    return DecodingError.mismatch(path: path, found: "string", expected: "[]uint8").apiText("") + ": " + reason
  }
}

/// The response to a transaction.
struct TransactionResponse {
  private let response: TxnResponse
  private let opIndexes: [Int]
  /// The first missing permission.
  private let denied: AccessRefusal?
  private let isFiltered: Bool
  /// Query metadata; nil for writes.
  private let read: (index: UInt64, knownLeader: Bool, lastContactMilliseconds: UInt64)?

  init(_ outcome: TxnOutcome, to body: TransactionBody, readAs answer: Answer<TxnOutcome>? = nil) {
    response = outcome.response
    opIndexes = body.opIndexes
    denied = outcome.response.errors.lazy.compactMap { AccessRefusal(described: $0.what) }.first
    isFiltered = answer?.isFiltered ?? false
    // A transaction that failed validation never read the state.
    read = answer.map { answer in
      let hasMetState = answer.knownLeader || answer.lastContactMilliseconds > 0
      return (hasMetState ? answer.index : 0, answer.knownLeader, answer.lastContactMilliseconds)
    }
  }

  func send(_ exchange: Exchange) {
    exchange.json(head) { write(to: &$0) }
  }

  var head: ResponseHead {
    var head = ResponseHead(response.errors.isEmpty ? .ok : .conflict)
    if let read {
      head.headers.append(("X-Consul-Knownleader", read.knownLeader ? "true" : "false"))
      head.headers.append(("X-Consul-Lastcontact", String(read.lastContactMilliseconds)))
    }
    if let header = denied?.header { head.headers.append(("X-Consul-Denied", header)) }
    return head
  }

  func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Results")
    if response.errors.isEmpty {
      writer.array(response.results) { $1.encodeJSON(&$0) }
    } else {
      writer.null()
    }
    writer.member("Errors")
    if response.errors.isEmpty {
      writer.null()
    } else {
      writer.array(response.errors) { inRequest($1).encodeJSON(&$0) }
    }
    if let read {
      let nanoseconds = read.lastContactMilliseconds &* 1_000_000
      writer.queryMeta(
        index: read.index, lastContact: nanoseconds, knownLeader: read.knownLeader, consistency: nil,
        isFiltered: isFiltered)
    }
    writer.endObject()
  }

  /// The error with its operation's index in the request.
  private func inRequest(_ error: TxnError) -> TxnError {
    guard opIndexes.indices.contains(error.opIndex) else { return error }
    return TxnError(opIndex: opIndexes[error.opIndex], what: error.what)
  }
}
