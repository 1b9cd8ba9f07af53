package import Model
import ProconsulKernel
package import ProconsulStore

extension StateTransaction {
  /// - Returns: for a check-and-set, whether the index matched.
  mutating func apply(_ request: AutopilotSetConfigRequest) -> CommandResult {
    let old = tables.autopilot
    if request.cas, old?.value.modifyIndex != request.config.modifyIndex { return .bool(false) }
    var new = request.config
    new.createIndex = old?.value.createIndex ?? index
    new.modifyIndex = index
    tables.autopilot = Row(new)
    return request.cas ? .bool(true) : .done
  }
}

extension StateSnapshot {
  /// Nil until a leader has written one.
  package var autopilotConfiguration: Row<AutopilotConfiguration>? { tables.autopilot }
}
