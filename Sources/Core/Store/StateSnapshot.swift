import Model

/// Identifies a version of the tokens, policies and roles.
package struct AccessVersion: Sendable, Hashable {
  package let generation: UInt64
  package let changes: UInt64
}

/// One immutable version of the whole state, as seen from one namespace. A reference, so copies are cheap.
///
/// It keeps every row that was replaced or deleted since, so nothing may hold one while it waits for an event.
package struct StateSnapshot: Sendable {
  private final class Version: Sendable {
    let tables: Tables
    let appliedIndex: UInt64
    let generation: UInt64
    let restoredAt: UInt64

    init(tables: Tables, appliedIndex: UInt64, generation: UInt64) {
      self.tables = tables
      restoredAt = max(tables.sharedIndex(of: IndexName.restore), tables.scopeIndex)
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
  /// The creation and the removal of a namespace count as a restore of it.
  package var restoredAt: UInt64 { version.restoredAt }

  /// Changes whenever the permissions of tokens may have changed.
  package var accessVersion: AccessVersion {
    AccessVersion(generation: version.generation, changes: version.tables.accessChanges)
  }

  /// The namespace whose tables lookups read.
  package var scope: Scope { version.tables.scope }

  /// The same version as seen from another namespace. A namespace that does not exist appears empty.
  package func `in`(_ scope: Scope) -> StateSnapshot {
    scope == self.scope
      ? self : StateSnapshot(tables: tables.in(scope), appliedIndex: appliedIndex, generation: generation)
  }

  /// Looks something up in another namespace. The result watches that namespace.
  package func read<Value>(in scope: Scope, _ lookup: (StateSnapshot) -> QueryResult<Value>) -> QueryResult<Value> {
    if scope == self.scope { return lookup(self) }
    let state = self.in(scope)
    var result = lookup(state)
    result.index = max(result.index, state.tables.scopeIndex)
    result.watch = result.watch.map { $0.in(scope) }
    return result
  }

  /// Looks something up in each of several namespaces.
  package func read<Element>(inEach scopes: [Scope], _ lookup: (StateSnapshot) -> QueryResult<[Element]>)
    -> QueryResult<[Element]>
  {
    var result = QueryResult<[Element]>(index: 0, value: [], watch: [])
    for scope in scopes {
      let found = read(in: scope, lookup)
      result.index = max(result.index, found.index)
      result.value += found.value
      result.watch += found.watch
    }
    return result
  }

  /// Whether both are the same version.
  package static func === (a: StateSnapshot, b: StateSnapshot) -> Bool { a.version === b.version }
}
