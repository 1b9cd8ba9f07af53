package import Model
import ProconsulKernel
package import ProconsulStore

/// Observes each change of a key within its transaction. No replicated table may depend on what the observer does.
package typealias KeyObserver =
  @Sendable (_ transaction: inout StateTransaction, _ key: String, _ old: Row<KVEntry>?, _ new: Row<KVEntry>?) -> Void

extension Tables {
  /// The observer is local to this server; snapshots do not contain it.
  package var keyObserver: KeyObserver? {
    get { self[shared: Schemas.keyObserver].observer }
    set { self[shared: Schemas.keyObserver].observer = newValue }
  }
}

/// Wraps the closure, because a closure stored directly in a generic container is wrapped again at each access.
private struct ObserverSlot {
  var observer: KeyObserver?
}

extension Schemas {
  fileprivate static let keyObserver = StateKey(initially: ObserverSlot())
}

extension StateTransaction {
  /// Every change of the table of keys passes through here.
  mutating func keyChanged(_ key: String, from old: Row<KVEntry>?, to new: Row<KVEntry>?) {
    countKey(from: old, to: new)
    guard let observer = tables.keyObserver else { return }
    observer(&self, key, old, new)
  }

  mutating func countKey(from old: Row<KVEntry>?, to new: Row<KVEntry>?) {
    countUsage { usage in
      for case (let row?, let sign) in [(old, -1), (new, 1)] {
        usage.keys += sign
        usage.bytes += sign * (row.value.key.withWireBytes(\.count) + row.value.value.count)
      }
    }
  }
}
