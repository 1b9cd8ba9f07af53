import ProconsulSystem
import Model

/// The commands that make a secondary datacenter's namespaces match the primary's.
///
/// Keys, sessions and instances exist only in this datacenter, so a namespace is deleted only if the primary reports
/// its deletion. A namespace that is merely absent there, or that an operator has restored here, stays as an orphan
/// until the primary has a namespace of that name again.
struct NamespaceReplicationPlan {
  private(set) var commands: [NamespaceCommand] = []
  /// False while a recreated namespace has to wait for the removal of the old namespace.
  private(set) var isComplete = true

  /// - Parameters:
  ///   - restoredAt: the log index of the last restore in this datacenter.
  ///   - deleted: the ids of namespaces that the primary has deleted.
  init(local: [Namespace], restoredAt: UInt64, primary: [Namespace], deleted: Set<String>, now: Timestamp) {
    var wanted = Dictionary(primary.filter { $0.deletedAt == nil }.map { ($0.name, $0) }) { $1 }
    let deleted = deleted.union(primary.filter { $0.deletedAt != nil }.map(\.id))
    for var old in local {
      let new = wanted.removeValue(forKey: old.name)
      let isUnconfirmed = !old.scope.isDefault && (old.isOrphaned || old.modifyIndex <= restoredAt)
      if old.deletedAt != nil || (deleted.contains(old.id) && !isUnconfirmed) {
        if new != nil { isComplete = false }
        guard old.deletedAt == nil else { continue }
        old.deletedAt = now
        commands.append(NamespaceCommand(.delete, old))
      } else if let new, isUnconfirmed || new.id != old.id {
        commands.append(NamespaceCommand(.adopt, new.settings))
      } else if let new {
        if new.settings != old.settings { commands.append(NamespaceCommand(.set, new.settings)) }
      } else if !old.isOrphaned {
        old.isOrphaned = true
        commands.append(NamespaceCommand(.adopt, old.settings))
      }
    }
    // The default namespace has a record only after it has been edited.
    let missing = wanted.values.filter { $0.createIndex > 0 }.sorted { bytewiseLess($0.name, $1.name) }
    checkInvariant(commands.count <= local.count, "each local namespace needs at most one command")
    commands += missing.map { NamespaceCommand(.set, $0.settings) }
  }
}

extension Namespace {
  /// The fields that are the same in all datacenters.
  fileprivate var settings: Namespace {
    var settings = self
    settings.usage = nil
    settings.createIndex = 0
    settings.modifyIndex = 0
    return settings
  }
}
