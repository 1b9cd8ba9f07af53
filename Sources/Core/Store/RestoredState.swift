import Model

/// A complete state that was read from a snapshot and is not in use yet.
package struct RestoredState: Sendable {
  package let tables: Tables
  /// The highest index of any table.
  package let lastIndex: UInt64

  /// The first field of the snapshot that this state lacks although it may matter.
  package let unknownField: UnknownField?

  package init(tables: Tables, lastIndex: UInt64, unknownField: UnknownField?) {
    self.tables = tables
    self.lastIndex = lastIndex
    self.unknownField = unknownField
  }

  /// Whether the snapshot was installed by a leader that runs Consul, see `ending(sentByConsulIn:)`.
  package var isSentByConsul: Bool { tables.index(of: IndexName.consulTerm) != 0 }

  /// The state for queries.
  package var snapshot: StateSnapshot { StateSnapshot(tables: tables, appliedIndex: lastIndex) }

  /// The same state, with something that snapshots do not contain.
  package func adding(_ change: (inout Tables) -> Void) -> RestoredState {
    var tables = tables
    change(&tables)
    return RestoredState(tables: tables, lastIndex: lastIndex, unknownField: unknownField)
  }

  /// The state as restored by a cluster at a log index, see `StateSnapshot.restoredAt`.
  package func restored(at index: UInt64) -> RestoredState {
    var transaction = StateTransaction(snapshot, recordsChanges: false)
    transaction.setIndex(IndexName.restore, index)
    // The terms of the archive are those of another cluster.
    transaction.setIndex(IndexName.consulTerm, 0)
    return RestoredState(tables: transaction.tables, lastIndex: max(lastIndex, index), unknownField: unknownField)
  }
}
