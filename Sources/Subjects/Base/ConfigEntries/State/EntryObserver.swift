package import Model
package import ProconsulStore

/// Observes the old and new version of each config entry that a command changes. No replicated table may depend on what
/// the observer does.
package struct EntryObserver: Sendable {
  /// `count` is the number of entries that the command changes.
  package typealias Observe =
    @Sendable (inout StateTransaction, _ old: ConfigEntry?, _ new: ConfigEntry?, _ count: Int) -> Void

  fileprivate let observe: Observe

  package init(_ observe: @escaping Observe) { self.observe = observe }
}

extension Tables {
  /// The observer is local to this server; snapshots do not contain it.
  package var entryObserver: EntryObserver? {
    get { self[shared: Schemas.entryObserver] }
    set { self[shared: Schemas.entryObserver] = newValue }
  }
}

extension Schemas {
  fileprivate static let entryObserver = StateKey<EntryObserver?>(initially: nil)
}

extension StateTransaction {
  mutating func entryChanged(from old: ConfigEntry?, to new: ConfigEntry?, among count: Int) {
    guard let observer = tables.entryObserver else { return }
    observer.observe(&self, old, new, count)
  }
}
