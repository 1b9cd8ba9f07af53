import Model
import ProconsulBaseSubjects
import ProconsulStore

extension StateTransaction {
  /// Adds a change to the history of the catalog, unless its row was imported from a peer.
  ///
  /// A row that moves to another service is deregistered and registered, since a reader may see only one of the two services.
  mutating func record(_ change: RowChange) {
    switch change {
    case .node(let old, let new):
      guard let row = new ?? old, row.value.peerName.isEmpty else { return }
      var change = CatalogChange(.init(existed: old != nil, exists: new != nil), on: row.value.node)
      change.node = row
      append(change)
    case .instance(let node, let old, let new):
      guard let row = new ?? old, node.peer.isEmpty else { return }
      if let old, let new, old.value.service != new.value.service {
        record(.instance(of: node, old: old, new: nil))
        return record(.instance(of: node, old: nil, new: new))
      }
      let nodeName = tables.nodes[node.bytes]?.node.value.node ?? node.name
      var change = CatalogChange(.init(existed: old != nil, exists: new != nil), on: nodeName)
      change.service = row
      append(change)
    case .check(let old, let new):
      guard let row = new ?? old, row.value.peerName.isEmpty else { return }
      if let old, let new, old.value.serviceName != new.value.serviceName {
        record(.check(old: old, new: nil))
        return record(.check(old: nil, new: new))
      }
      var change = CatalogChange(.init(existed: old != nil, exists: new != nil), on: row.value.node)
      change.check = row
      if let old, old.value.status != row.value.status { change.previousStatus = old.value.status }
      append(change)
    case .configEntry(let kind, let name, let existed, let exists):
      // The leader derives these from other entries.
      if kind == .boundAPIGateway { return }
      var change = CatalogChange(.init(existed: existed, exists: exists), on: "")
      change.entryKind = kind.rawValue
      change.entryName = name
      append(change)
    }
  }

  private mutating func append(_ change: consuming CatalogChange) {
    change.index = index
    change.time = time
    change.accessorID = author.accessorID
    change.cause = author.cause
    record(change.key) { [change] in change }
  }
}

extension CatalogChange.Operation {
  fileprivate init(existed: Bool, exists: Bool) {
    switch (existed, exists) {
    case (_, false): self = .deregister
    case (false, true): self = .register
    case (true, true): self = .update
    }
  }
}
