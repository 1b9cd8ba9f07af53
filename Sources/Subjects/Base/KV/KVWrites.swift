package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulTelemetry

/// Changes one key, or deletes all under a prefix.
package struct KVApply: NamespacedWrite {
  package static let method = "KVS.Apply"
  package static let duration = RequestMetrics.duration("kvs.apply", isHot: true)
  package var op: KVOp
  package var entry: KVEntry

  package init(_ op: KVOp, _ entry: KVEntry) {
    self.op = op
    self.entry = entry
  }

  /// Whether the command's result is a boolean for success.
  var returnsBool: Bool { [.cas, .deleteCAS, .lock, .unlock].contains(op) }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    if entry.key.isEmpty, op != .deleteTree { throw .invalid(MatchedPhrase.Recorded.keyRequired) }
    // The delay runs on the leader's clock only: the log must not depend on clocks (wire/raft.md part C, notes).
    if op == .lock, context.isLockDelayed(entry.key) {
      try context.require(.keyWrite(entry.key))
      return .immediate(false)
    }
    var request = KVSRequest(op: op, entry: entry)
    request.datacenter = context.datacenter
    request.token = try context.author().logged
    let returnsBool = returnsBool
    return .command(Command(request)) { (result) throws(ServerError) in
      if case .bool(let success) = result { return success }
      return try result.success(prefix: MatchedPhrase.applyFailed) && !returnsBool
    }
  }

  package var request: KVSRequest { KVSRequest(op: op, entry: entry) }

  package init(request: KVSRequest) throws(ServerError) {
    guard let op = KVOp(rawValue: request.op) else { throw .invalid("unknown KV operation \"\(request.op)\"") }
    self.init(op, request.dirEnt)
  }

  /// Only conditional operations report whether they succeeded (wire/rpc.md, section 9.1).
  package func response(_ reply: Bool) -> Bool { returnsBool && reply }
  package func reply(_ response: Bool) -> Bool { returnsBool ? response : true }
}

extension KVSRequest: RPCWriteRequest {}
