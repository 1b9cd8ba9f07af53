package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// Selects the config entries for a history query or a rollback.
package struct EntrySelection: Record {
  /// The kind to select. Like the name, "" matches any.
  var kind = ""
  var name = ""
  var isAcrossNamespaces = false

  package init() {}

  /// The single entry that the selection names, if any.
  func id(in scope: Scope) -> ConfigEntryID? {
    guard let kind = ConfigEntryKind(rawValue: kind), !name.isEmpty else { return nil }
    return ConfigEntryID(kind, name, in: isAcrossNamespaces ? scope.allNamespaces : scope)
  }

  /// The namespaces whose histories may contain selected changes, starting with the request's namespace.
  func scopes(in state: StateSnapshot, set: String?) -> [Scope] {
    if let id = id(in: state.scope) { return [id.home] }
    if ConfigEntryKind(rawValue: kind)?.traits.isNamespaced == false { return [state.scope.defaultNamespace] }
    let others = set != nil ? state.allScopes : isAcrossNamespaces ? state.scopes : []
    return [state.scope] + others.filter { $0 != state.scope }
  }

  func keys(in scope: Scope) -> KeySelection { id(in: scope).map(KeySelection.entry) ?? .entries }

  func includes(_ change: ConfigChange, set: String?) -> Bool {
    (kind.isEmpty || change.kind == kind) && set.map(change.belongs) ?? true
  }

  package static let schema = Schema<EntrySelection>("EntrySelection") {
    $0.field("Kind", \.kind)
    $0.field("Name", \.name)
    $0.field("AllNamespaces", \.isAcrossNamespaces)
  }
}

/// Rolls config entries back to their content at an index, or undoes the change that was made at an index.
package struct ConfigRollback: PlannedWrite {
  package static let method = "ConfigEntry.Rollback"

  var selection = EntrySelection()
  var index: UInt64 = 0
  /// Whether only the change at `index` is reverted, instead of all changes after `index`.
  var undoesOne = false
  /// Whether to skip entries whose private key is no longer known, instead of rejecting the rollback.
  var skipsKeys = false
  var options = PlanOptions()

  package init() {}

  var cause: ChangeCause { .rollback }

  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ConfigReport> {
    plannedInBackground(context)
  }

  func fill(_ plan: inout ConfigPlan) throws(ServerError) {
    if let id = selection.id(in: plan.context.state.scope) {
      try plan.requireRead(id)
      try plan.reader?.in(id.home).require(id.historyPermission)
    }
    let changes: [ConfigChange]
    do throws(HistoryRefusal) {
      changes = undoesOne ? try batch(in: plan.context.state) : try laterChanges(in: plan.context.state, set: plan.set)
    } catch {
      plan.report.refusal = error
      return
    }
    if changes.isEmpty, let unknown = unknownName(plan) {
      plan.report.refusal = HistoryRefusal(.conflict, "there is no \(unknown), and there was none at index \(index)")
    }
    // Leaving out what the token cannot read would undo half of a change.
    if let reader = plan.reader, !changes.allSatisfy({ $0.isVisible(to: reader) }) {
      throw .permissionDenied("the rollback includes config entries that the token is not allowed to read")
    }
    if selection.kind.isEmpty, plan.set == nil,
      let partial = Dictionary(grouping: changes, by: \.index).values.first(where: { $0.count < $0[0].batchSize })
    {
      plan.object(
        "this would revert only a part of the change at index \(partial[0].index), which also has entries in other namespaces",
        to: nil
      )
    }
    var seen: Set<ConfigEntryID> = []
    for change in changes {
      if let id = change.entryID, seen.insert(id).inserted { takeBack(change, of: id, &plan) }
    }
  }

  /// A misspelt name must not look as if there were nothing to roll back.
  private func unknownName(_ plan: ConfigPlan) -> String? {
    if let id = selection.id(in: plan.context.state.scope), plan.stored(id) == nil { return "entry \(id)" }
    return plan.set.flatMap { plan.members.isEmpty ? "set \($0.goQuoted)" : nil }
  }

  /// The selected changes after `index`, oldest first within each namespace.
  private func laterChanges(in state: StateSnapshot, set: String?) throws(HistoryRefusal) -> [ConfigChange] {
    var changes: [ConfigChange] = []
    for (position, scope) in selection.scopes(in: state, set: set).enumerated() {
      let tables = state.in(scope)
      if position > 0, tables.configEntryIndex <= index { continue }
      // The other namespaces may have been created after the index.
      let start = position > 0 ? max(index, tables.tables.scopeIndex) : index
      changes += try tables.configChanges(of: selection.keys(in: state.scope), after: start)
    }
    // An entry returns to its version at the index, even if it joined the set later.
    let selected = Set(changes.filter { selection.includes($0, set: set) }.map(\.entryID))
    return changes.filter { selected.contains($0.entryID) }
  }

  /// The changes of one command, in all namespaces.
  private func batch(in state: StateSnapshot) throws(HistoryRefusal) -> [ConfigChange] {
    var changes: [ConfigChange] = []
    for scope in state.allScopes {
      let log = state.tables.in(scope)[ConfigChange.history].longestLog(for: .entries)
      log.forEachChange(of: .entries, after: max(index, 1) - 1) {
        if $0.value.index == index { changes.append($0.value) }
        return $0.value.index == index
      }
    }
    if let first = changes.first {
      if changes.count == first.batchSize { return changes }
      throw HistoryRefusal(.gone, "the history no longer has all entries of the change at index \(index)")
    }
    let log = state.tables[ConfigChange.history].log(for: .entries)
    if index <= log.oldestIndex {
      throw HistoryRefusal(
        .gone, "the history has only the changes after index \(log.oldestIndex)", oldestIndex: log.oldestIndex)
    }
    throw HistoryRefusal(.conflict, "the history has no change of a config entry at index \(index)")
  }

  private func takeBack(_ change: ConfigChange, of id: ConfigEntryID, _ plan: inout ConfigPlan) {
    let current = plan.stored(id)
    var former = change.before?.authored
    if change.beforeLacksKey {
      former = former?.withPrivateKey(of: current)
      if former == nil {
        let text = "the history keeps no private keys, so write the earlier version again from your own copy"
        if skipsKeys { return plan.report.warnings.append("\(id) stays as it is: \(text)") }
        return plan.report.problems.append(
          .init(text + ", or pass -skip-private-keys to leave the entry as it is", of: id))
      }
    }
    let count = plan.steps.count
    plan.want(id, toBe: former)
    guard plan.steps.count > count else { return }
    if current == nil, former?.isFromKubernetes == true {
      plan.object(
        "the Kubernetes controller will delete this entry again unless its Kubernetes resource exists", to: id)
    }
    if let set = plan.set, let current, current.owningSet != set {
      plan.object("the entry no longer belongs to the set \(set.goQuoted)", to: id)
    }
    if undoesOne, current.map({ RedactedEntry($0).entry.authored }) != change.after?.authored {
      plan.object("the entry was changed again after index \(index), and that change would be lost", to: id)
    }
  }

  package typealias Response = ConfigReport
  package static let arguments = describe("ConfigRollbackRequest") {
    $0.field("Selection", \.write.selection)
    $0.field("Index", \.write.index)
    $0.field("Undo", \.write.undoesOne)
    $0.field("SkipPrivateKeys", \.write.skipsKeys)
    $0.field("Options", \.write.options)
  }
}

extension ConfigEntry {
  /// This earlier certificate, combined with the current entry's private key; nil if the key does not match, as after
  /// most renewals.
  func withPrivateKey(of current: ConfigEntry?) -> ConfigEntry? {
    guard var certificate = self.as(InlineCertificate.self), let current = current?.as(InlineCertificate.self) else {
      return nil
    }
    certificate.privateKey = current.privateKey
    return try? ConfigEntry(certificate).checked(in: scope)
  }
}
