/// The software that logged a command, which determines how it is applied (wire/raft.md, "Rules of a command").
///
/// Proconsul 0.1 applied some commands differently from Consul. Its logs have to replay to the state that its users have seen,
/// so its rules stay. The origin follows from the log alone, and so is the same on every server.
package enum CommandOrigin: Sendable {
  /// Proconsul 0.1, or a later release while a server of its cluster still ran 0.1.
  case firstRelease
  case consul
  /// A later release of Proconsul. It sets `ignoreFlag` on such commands, which no other leader does.
  case current

  /// Set in the type byte of commands that servers may ignore, and as the mark of `current`.
  package static let ignoreFlag: UInt8 = 0x80

  /// The types of commands that Proconsul 0.1 applied differently from Consul.
  private static let markedTypes: Set<UInt8> = [0, 1, 3, 8, 11, 12, 17, 19, 22, 23]

  /// Whether the first byte of a command says that its origin is `current`.
  package static func isMark(_ byte: UInt8) -> Bool {
    byte & Self.ignoreFlag != 0 && markedTypes.contains(byte & ~Self.ignoreFlag)
  }

  /// The first byte of a command of this origin.
  package func firstByte(ofType type: UInt8) -> UInt8 {
    self == .current && Self.markedTypes.contains(type) ? type | Self.ignoreFlag : type
  }
}

extension StateTransaction {
  /// The origin of a command in the log.
  package func origin(ofCommand firstByte: UInt8, term: UInt64) -> CommandOrigin {
    if CommandOrigin.isMark(firstByte) { return .current }
    return term != 0 && term == tables.index(of: IndexName.consulTerm) ? .consul : .firstRelease
  }

  /// Records that a server of Consul leads in this term.
  package mutating func consulLeads(in term: UInt64) {
    if tables.index(of: IndexName.consulTerm) != term { setIndex(IndexName.consulTerm, term) }
  }

  /// Whether the command is applied as Consul applies it.
  package var followsConsul: Bool { origin != .firstRelease }
}
