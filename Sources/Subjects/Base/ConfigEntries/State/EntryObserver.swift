package import Model
package import ProconsulStore

/// Sees both versions of each config entry that a command changes. No replicated table may depend on what it does.
package struct EntryObserver: Sendable {
  /// `count` is the number of entries that the command changes.
  package typealias Observe =
    @Sendable (inout StateTransaction, _ old: ConfigEntry?, _ new: ConfigEntry?, _ count: Int) -> Void

  fileprivate let observe: Observe

  package init(_ observe: @escaping Observe) { self.observe = observe }
}

extension Tables {
  /// Snapshots do not contain it.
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
