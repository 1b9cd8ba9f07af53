package import Model
import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

extension StateTransaction {
  /// - Returns: for a check-and-set, whether the index matched.
  mutating func apply(_ request: ConfigEntryRequest) throws(StateError) -> CommandResult {
    let entry = request.entry
    let old = tables.configEntry(entry.kind, entry.record.key)
    switch ConfigEntryOp(rawValue: request.op) {
    case .upsert: try setConfigEntry(entry, datacenter: request.datacenter)
    case .upsertIfUnchanged:
      guard (old?.modifyIndex ?? 0) == entry.modifyIndex else { return .bool(false) }
      try setConfigEntry(entry, datacenter: request.datacenter)
    case .upsertStatusIfUnchanged:
      guard (old?.modifyIndex ?? 0) == entry.modifyIndex else { return .bool(false) }
      try setConfigEntry(entry, datacenter: request.datacenter, withStatus: true)
    case .delete:
      try deleteConfigEntry(entry.kind, entry.record.key, datacenter: request.datacenter)
      return .done
    case .deleteIfUnchanged:
      if let old, old.modifyIndex != entry.modifyIndex { return .bool(false) }
      try deleteConfigEntry(entry.kind, entry.record.key, datacenter: request.datacenter)
    case nil: throw .unknownOperation(kind: "config entry", operation: request.op)
    }
    return .bool(true)
  }

  /// Creates or replaces a config entry. An unchanged entry is written only if a Consul leader committed it: Consul's servers
  /// give it a new index, which the next check-and-set expects.
  ///
  /// - Parameters:
  ///   - datacenter: the datacenter of the entries.
  ///   - withStatus: whether to write the entry's status; otherwise the stored status is kept.
  /// - Throws: `StateError.configEntry` if the entry conflicts with others.
  package mutating func setConfigEntry(
    _ entry: ConfigEntry, datacenter: String, withStatus: Bool = false
  ) throws(StateError) {
    guard let entry = stamped(entry, withStatus: withStatus) else { return }
    try check(.put(entry), datacenter)
    write(entry)
  }

  /// The entry as this command stores it; nil if the stored entry remains unchanged.
  func stamped(_ entry: ConfigEntry, withStatus: Bool = false) -> ConfigEntry? {
    let old = tables.configEntry(entry.kind, entry.record.key)
    var entry = entry
    if !entry.scope.isAllNamespaces { entry.record.common.scope = scope }
    if !withStatus { entry = entry.keepingStatus(of: old) }
    entry.record.common.createIndex = old?.record.common.createIndex ?? index
    if let old {
      // The hash is ignored: restored entries may have one that was computed differently.
      entry.record.common.modifyIndex = old.modifyIndex
      entry.record.common.hash = old.record.common.hash
      if entry == old, origin != .consul { return nil }
    }
    entry = entry.hashed()
    entry.record.common.modifyIndex = index
    return entry
  }

  /// Stores a `stamped` entry without checking the rules between entries.
  ///
  /// - Parameter count: how many entries the command changes.
  mutating func write(_ entry: ConfigEntry, among count: Int = 1) {
    let old = tables.configEntry(entry.kind, entry.record.key)
    let links = linkedServices(before: entry.kind, entry.name)
    store(entry)
    announceChange(from: old, to: entry)
    assignVirtualIPs(for: entry, linkedBefore: links)
    entryChanged(from: old, to: entry, among: count)
  }

  /// Deletes a config entry, if it exists.
  ///
  /// - Throws: `StateError.configEntry` if others depend on it.
  package mutating func deleteConfigEntry(
    _ kind: ConfigEntryKind, _ name: String, datacenter: String
  ) throws(StateError) {
    guard let row = tables.configEntries[.of(kind.rawValue, name)] else { return }
    try check(.delete(kind, name: row.entry.name, in: row.entry.scope), datacenter)
    erase(row.entry, named: name)
  }

  /// Deletes a stored entry without checking the rules between entries.
  ///
  /// - Parameter name: the entry's name as the command spells it.
  mutating func erase(_ entry: ConfigEntry, named name: String, among count: Int = 1) {
    let links = linkedServices(before: entry.kind, name)
    remove(entry)
    if holdsAddress(entry.kind, name) { releaseVirtualIP(of: ServiceKey(name)) }
    if let links { linksChanged(of: name, before: links) }
    entryChanged(from: entry, to: nil, among: count)
  }

  mutating func remove(_ entry: ConfigEntry) {
    let old = tables.configEntries.remove(.of(entry.kind.rawValue, entry.record.key), owner: owner)
    if old != nil, entry.kind != .boundAPIGateway { countUsage { $0.configEntries -= 1 } }
    report(.configEntry(entry.kind, name: entry.record.key, existed: true, exists: false))
    updateMentions(from: entry, to: nil)
    updateLinks(from: entry, to: nil)
    configEntryChanged(entry.kind, entry.record.key)
    announceChange(from: entry, to: nil)
  }

  /// The services behind a terminating gateway before a change of its entry; nil for entries of other kinds.
  private func linkedServices(before kind: ConfigEntryKind, _ name: String) -> [ServiceName]? {
    kind == .terminatingGateway ? linkedServices(name) : nil
  }

  private func check(_ change: ConfigEntryChange, _ datacenter: String) throws(StateError) {
    do throws(ConfigEntryError) {
      try EntryGraph.check(change, in: tables, datacenter: datacenter)
    } catch {
      throw .configEntry(error)
    }
  }

  /// Stores an entry unchanged, with its own indexes.
  mutating func store(_ entry: ConfigEntry) {
    put(entry)
    configEntryChanged(entry.kind, entry.record.key)
  }

  private mutating func put(_ entry: ConfigEntry) {
    let old = tables.configEntries.put(ConfigEntryRow(entry), owner: owner)
    if old == nil, entry.kind != .boundAPIGateway { countUsage { $0.configEntries += 1 } }
    report(.configEntry(entry.kind, name: entry.record.key, existed: old != nil, exists: true))
    updateMentions(from: old?.entry, to: entry)
    updateLinks(from: old?.entry, to: entry)
  }

  mutating func configEntryChanged(_ kind: ConfigEntryKind, _ name: String) {
    bumpIndex(IndexName.configEntries)
    if kind == .ingressGateway || kind == .terminatingGateway { gatewaysChanged() }
    notifyWatchers(of: .configEntries(kind))
    notifyWatchers(of: .configEntry(kind, name.folded))
  }

  /// Changes one intention.
  mutating func apply(_ request: IntentionRequest) throws(StateError) {
    guard let op = IntentionOp(rawValue: request.op) else {
      throw .unknownOperation(kind: "Intention", operation: request.op)
    }
    // The last step of a migration. It deletes the legacy table, which does not exist here.
    if op == .deleteAll { return }
    if let mutation = request.mutation { return try change(op, mutation, datacenter: request.datacenter) }
    guard let intention = request.intention else { return }
    let steps = try steps(op, intention)
    try attempt { (transaction) throws(StateError) in
      for step in steps { try transaction.change(step.op, step.mutation, datacenter: request.datacenter) }
    }
  }

  /// Converts a command of releases before 1.9.
  private func steps(_ op: IntentionOp, _ intention: Intention) throws(StateError) -> [IntentionChange.Step] {
    let old = tables.legacyIntentions(id: intention.id)?.intention { $0.legacyID == intention.id }
    do throws(ConfigEntryError) {
      return try IntentionChange.steps(
        op, legacy: intention, replacing: old, entry: tables.entry(ServiceIntentions.self, intention.destinationName))
    } catch {
      throw .configEntry(error)
    }
  }

  private mutating func change(
    _ op: IntentionOp, _ mutation: IntentionMutation, datacenter: String
  ) throws(StateError) {
    let outcome: IntentionChange.Outcome
    do throws(ConfigEntryError) {
      outcome = try tables.outcome(of: op, mutation)
    } catch {
      throw .configEntry(error)
    }
    switch outcome {
    case .write(let entry): try setConfigEntry(ConfigEntry(entry), datacenter: datacenter)
    case .delete(let destination):
      try deleteConfigEntry(.serviceIntentions, destination, datacenter: datacenter)
    case .nothing: break
    }
  }

  /// Converts the intentions of a release before 1.9 to config entries. If any cannot be converted, the restore fails: the
  /// missing one might deny access.
  mutating func restore(_ intentions: [Intention]) throws(SnapshotError) {
    let entries: [ServiceIntentions]
    do throws(ConfigEntryError) {
      entries = try ServiceIntentions.converted(intentions) { tables.entry(ServiceIntentions.self, $0) }
    } catch {
      throw .inconsistent(error.description)
    }
    for entry in entries {
      put(ConfigEntry(entry))
      bumpIndex(IndexName.configEntries, to: entry.common.modifyIndex)
    }
  }
}

extension Tables {
  /// The validated and sorted config entry after a change of one of its intentions.
  func outcome(
    of op: IntentionOp, _ mutation: IntentionMutation
  ) throws(ConfigEntryError) -> IntentionChange.Outcome {
    let entry =
      mutation.id.isEmpty
      ? intentions(to: mutation.destination) : legacyIntentions(id: mutation.id)
    let outcome = try IntentionChange.outcome(op, mutation, entry: entry)
    guard case .write(let written) = outcome else { return outcome }
    return .write(try written.validated())
  }

  /// The entry for exactly this destination, which is either in this namespace or in all namespaces.
  func intentions(to destination: ServiceName) -> ServiceIntentions? {
    entry(
      ServiceIntentions.self,
      destination.scope.isAllNamespaces ? ServiceIntentions.keyOfAllNamespaces : destination.name)
  }

  /// The config entry with an intention of the legacy API.
  func legacyIntentions(id: String) -> ServiceIntentions? {
    entries(ServiceIntentions.self, mentioning: [id], as: .legacyID).first { entry in
      entry.sources.contains { $0.legacyID == id }
    }
  }
}
