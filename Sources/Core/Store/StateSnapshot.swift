/// Identifies a version of the tokens, policies and roles.
package struct AccessVersion: Sendable, Hashable {
  package let generation: UInt64
  package let changes: UInt64
}

/// One immutable version of the whole state. A reference, so copies are cheap.
package struct StateSnapshot: Sendable {
  private final class Version: Sendable {
    let tables: Tables
    let appliedIndex: UInt64
    let generation: UInt64
    let restoredAt: UInt64

    init(tables: Tables, appliedIndex: UInt64, generation: UInt64) {
      self.tables = tables
      restoredAt = tables.index(of: IndexName.restore)
      self.appliedIndex = appliedIndex
      self.generation = generation
    }
  }

  private let version: Version

  /// The empty state.
  package init() { self.init(tables: Tables(), appliedIndex: 0) }

  package init(tables: Tables, appliedIndex: UInt64, generation: UInt64 = 0) {
    version = Version(tables: tables, appliedIndex: appliedIndex, generation: generation)
  }

  package var tables: Tables {
    @inline(__always) _read { yield version.tables }
  }

  /// The highest log index applied to this version.
  package var appliedIndex: UInt64 { version.appliedIndex }

  /// Number of restores before this version. Between generations indexes may decrease.
  package var generation: UInt64 { version.generation }

  /// The log index of the last restore; 0 if there was none. A restore changes everything, but restored objects keep their old
  /// indexes. No result may have a lower index than this, or blocking queries with an index from before would continue to wait.
  package var restoredAt: UInt64 { version.restoredAt }

  /// Changes whenever the permissions of tokens may have changed.
  package var accessVersion: AccessVersion {
    AccessVersion(generation: version.generation, changes: version.tables.accessChanges)
  }

  /// Whether both are the same version.
  package static func === (a: StateSnapshot, b: StateSnapshot) -> Bool { a.version === b.version }
}
