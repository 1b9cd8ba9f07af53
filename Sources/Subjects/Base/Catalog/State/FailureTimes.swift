import Model
import ProconsulStore

/// When a check that does not pass got its status.
///
/// Each server derives these from the times in the log. They are not replicated and not part of snapshots, so no command may
/// depend on them.
final class FailureTime: Sendable {
  let key: Key
  let time: Timestamp

  init(_ check: HealthCheck, at time: Timestamp) {
    key = check.nodeKey.bytes(of: check.checkID)
    self.time = time
  }
}

extension Schemas {
  fileprivate static let failureTimes = TableKey<FailureTime>(primary: { $0.key })
}

extension Tables {
  fileprivate var failureTimes: Table<FailureTime> {
    _read { yield self[Schemas.failureTimes] }
    _modify { yield &self[Schemas.failureTimes] }
  }

  /// Nil for a passing check, and for one that had its status in the snapshot from which this server started.
  func failureTime(of check: HealthCheck) -> Timestamp? { failureTimes[check.nodeKey.bytes(of: check.checkID)]?.time }
}

extension StateTransaction {
  /// Call it before the check is stored.
  mutating func noteStatus(of check: HealthCheck, before: String?) {
    guard check.status != before else { return }
    if check.status != CheckStatus.passing.rawValue {
      tables.failureTimes.put(FailureTime(check, at: time), owner: owner)
    } else if before != nil {
      forgetFailureTime(of: check)
    }
  }

  mutating func forgetFailureTime(of check: HealthCheck) {
    _ = tables.failureTimes.remove(check.nodeKey.bytes(of: check.checkID), owner: owner)
  }
}
