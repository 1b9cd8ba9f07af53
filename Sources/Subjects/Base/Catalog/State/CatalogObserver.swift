package import Model
package import ProconsulStore

/// A row of the catalog before and after a change; nil where it does not exist.
package enum RowChange: Sendable {
  case node(old: Row<Node>?, new: Row<Node>?)
  case instance(of: NodeKey, old: Row<NodeService>?, new: Row<NodeService>?)
  case check(old: Row<HealthCheck>?, new: Row<HealthCheck>?)
  case configEntry(ConfigEntryKind, name: String, existed: Bool, exists: Bool)
}

/// Observes each change of the catalog or of a config entry within its transaction. No replicated table may depend on
/// what the observer does.
package struct CatalogObserver: Sendable {
  fileprivate let observe: @Sendable (_ transaction: inout StateTransaction, RowChange) -> Void

  package init(_ observe: @escaping @Sendable (_ transaction: inout StateTransaction, RowChange) -> Void) {
    self.observe = observe
  }
}

extension Tables {
  /// The observer is local to this server; snapshots do not contain it.
  package var catalogObserver: CatalogObserver? {
    get { self[shared: Schemas.catalogObserver] }
    set { self[shared: Schemas.catalogObserver] = newValue }
  }
}

extension Schemas {
  fileprivate static let catalogObserver = StateKey<CatalogObserver?>(initially: nil)
}

extension StateTransaction {
  /// Every change of a node, an instance, a check or a config entry passes through here.
  mutating func report(_ change: RowChange) {
    guard let observer = tables.catalogObserver else { return }
    observer.observe(&self, change)
  }
}
