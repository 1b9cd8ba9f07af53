package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// With a key, this command makes every server hash its state as of this entry. With verdicts, it tells servers whether
/// their state differs. It changes no table (wire/raft.md, "Comparing states").
package struct ComparisonCommand: Record, RecordCommand {
  package static let commandType = CommandType(61, feature: nil, isIgnorable: true)

  package struct Verdict: Record {
    /// A verdict names a process, not a server, so that it has no effect when the log is replayed after a restart.
    package var process: UInt64 = 0
    /// The tables that differ; empty if the server's state matches the majority's.
    package var tables: [String] = []

    package init() {}

    package static let schema = Schema<Verdict>("ComparisonVerdict") {
      $0.field("Process", \.process)
      $0.field("Tables", \.tables)
    }
  }

  /// A random key for the hashes. Only servers see the log, so nobody else can test guesses about the state against the
  /// hashes.
  package var key = Bytes()
  package var verdicts: [Verdict] = []

  package init() {}

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    key.isEmptyValue ? .done : .value(StateToCompare(state: transaction.snapshot(), key: key))
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package static let schema = Schema<ComparisonCommand>("ComparisonCommand") {
    $0.field("Key", \.key)
    $0.field("Verdicts", \.verdicts)
  }
}

/// The result of a `ComparisonCommand` with a key.
package struct StateToCompare: Sendable, Equatable {
  package let state: StateSnapshot
  package let key: Bytes

  package static func == (one: Self, other: Self) -> Bool { one.state === other.state && one.key == other.key }
}
