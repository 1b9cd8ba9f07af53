/// The software that logged a command, which determines how it is applied (wire/raft.md, "Rules of a command"). It follows from
/// the log alone, and so is the same on every server.
package enum CommandOrigin: Sendable {
  case current
  case consul
  /// Occurs only in data without a format number, see `FirstRelease`.
  case firstRelease
}

extension StateTransaction {
  /// Whether a server of Consul has led in this term.
  package func isTermOfConsul(_ term: UInt64) -> Bool { term != 0 && term == tables.index(of: IndexName.consulTerm) }

  /// Records that a server of Consul leads in this term.
  package mutating func consulLeads(in term: UInt64) {
    if tables.index(of: IndexName.consulTerm) != term { setIndex(IndexName.consulTerm, term) }
  }
}
