package import Logging
package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

extension KVSRequest: RecordCommand {
  package static let commandType = CommandType(2, feature: nil)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(op == KVOp.deleteTree.rawValue ? .keyWritePrefix(dirEnt.key) : .keyWrite(dirEnt.key))]
  }

  package var requiredFeatures: [LogFeature] { dirEnt.features }

  /// The request has a fixed depth of three levels, and contains only strings, bytes and numbers.
  package var alwaysDecodes: Bool { true }

  package var applyMetric: MetricSample? { Self.metrics[op] }
  private static let metrics = OperationMetrics("fsm.kvs", KVOp.allCases.map(\.rawValue))

  /// Shows why a write to a key had no effect.
  package func log(_ result: CommandResult, index: UInt64, to logger: Logger) {
    guard logger.logLevel <= .debug else { return }
    let outcome =
      switch result {
      case .bool(let isDone): "\(isDone)"
      case .failed(let error): error.description
      default: "true"
      }
    logger.debug(
      "KV.Apply",
      metadata: [
        "key": "\(dirEnt.key)", "op": "\(op)", "expected_index": "\(dirEnt.modifyIndex)", "index": "\(index)",
        "result": "\(outcome)",
      ])
  }
}

extension TombstoneRequest: RecordCommand {
  package static let commandType = CommandType(5, feature: nil)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package var applyMetric: MetricSample? { Self.metrics[op] }
  private static let metrics = OperationMetrics("fsm.tombstone", ["reap"])
}
