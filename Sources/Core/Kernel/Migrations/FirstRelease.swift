import Model
import ProconsulStore

// This folder has what serves only data without a format number (`DataFormat.unnumbered`).

/// Proconsul 0.1 applied some commands differently from Consul, and its logs have to replay to the state that its users have
/// seen. Until a state has a format number, a leader therefore marks the commands that follow today's rules.
package enum FirstRelease {
  /// The rules of release 0.1. wire/raft.md, "Rules of a command", compares them with today's.
  package enum Rule: Sendable {
    case uncheckedWeights
    case ordinarySessionChecks
    case duplicateNamesAndSecrets
    case nodesComparedByID
    case virtualIPsOfMeshInstances
  }

  /// The types of commands whose mark is `Command.ignoreFlag`, which no other leader sets on them.
  private static let markedTypes: Set<UInt8> = [0, 1, 3, 8, 11, 12, 17, 19, 22, 23]

  package static func isMark(_ firstByte: UInt8) -> Bool {
    firstByte & Command.ignoreFlag != 0 && markedTypes.contains(firstByte & ~Command.ignoreFlag)
  }

  /// The first byte of a command that follows today's rules.
  static func marked(_ type: UInt8) -> UInt8 { markedTypes.contains(type) ? type | Command.ignoreFlag : type }

  static func origin(ofCommand firstByte: UInt8) -> CommandOrigin {
    isMark(firstByte) || firstByte == CommandEnvelope.type ? .current : .firstRelease
  }

  /// Whether release 0.1 may have stored the snapshot. It accepted fields that it did not know, and has run without them since.
  package static func mayHaveStored(_ state: RestoredState) -> Bool {
    state.tables.format == .unnumbered && !state.isSentByConsul && state.tables.index(of: IndexName.historyID) == 0
  }
}

extension StateTransaction {
  /// Whether the command being applied follows a rule of release 0.1.
  package func follows(_ rule: FirstRelease.Rule) -> Bool { origin == .firstRelease }
}
