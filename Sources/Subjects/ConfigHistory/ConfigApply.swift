package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// Atomically writes and deletes several config entries, or previews the effects.
package struct ConfigApply: PlannedWrite {
  package static let method = "ConfigEntry.ApplyAll"
  package static let entriesMax = 10_000
  package static let duplicate = "the entry is defined twice"
  /// The maximum number of JSON values in the body.
  private static let valuesMax = 1_000_000

  /// The HTTP body, with the lists `Entries` and `Deletions`. The leader decodes it, off its event loops.
  var body = Bytes()
  /// Whether to delete the set's entries that the body does not list.
  var prunes = false
  var options = PlanOptions()
  /// Used instead of `body` for a preview in a secondary datacenter: the changes that the primary has previewed.
  var previewed: [ConfigChange] = []

  package init() {}

  var cause: ChangeCause { .write }

  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { previewed.isEmpty || !options.isDryRun }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ConfigReport> {
    plannedInBackground(context)
  }

  /// A listed entry, in the namespace that it is meant for. A deletion has no `entry`.
  private typealias Item = (id: ConfigEntryID, entry: ConfigEntry?, position: Int?)

  func fill(_ plan: inout ConfigPlan) throws(ServerError) {
    guard previewed.isEmpty else { return try fillReplica(&plan) }
    let items = listed(in: plan.context.state.scope, hasTenancy: plan.context.hasTenancy, &plan.report.problems)
    for item in items { try plan.requireRead(item.id) }
    var named: Set<ConfigEntryID> = []
    for (id, entry, position) in items {
      guard named.insert(id).inserted else {
        plan.report.problems.append(.init(Self.duplicate, of: id, at: position))
        continue
      }
      do throws(ServerError) {
        try plan.write(entry, as: id, at: position)
      } catch {
        guard case .invalid(let text) = error else { throw error }
        plan.report.problems.append(.init(text, of: id, at: position))
      }
    }
    guard prunes else { return }
    guard plan.set != nil, items.contains(where: { $0.entry != nil }) else {
      return plan.report.problems.append(.init("pruning needs the name of a set, and at least one entry"))
    }
    // Prune only if there are no problems: an entry that could not be decoded would look as if it had been removed.
    if plan.report.problems.isEmpty { plan.prune(keeping: named) }
  }

  /// The entries lack their private keys, so they cannot be validated again, and must never be written.
  private func fillReplica(_ plan: inout ConfigPlan) throws(ServerError) {
    guard options.isDryRun else { throw .invalid("previewed changes can only be previewed") }
    // A datacenter that is its own primary does not replicate the entries.
    guard plan.context.primaryDatacenter != nil else { return }
    for change in previewed {
      guard let id = change.entryID else { continue }
      try plan.requireRead(id)
      plan.want(
        id,
        toBe: change.after?.kind == .inlineCertificate
          ? change.after : try change.after?.checked(plan.context.in(id.home)))
    }
  }

  private func listed(in scope: Scope, hasTenancy: Bool, _ problems: inout [ConfigReport.Problem]) -> [Item] {
    var limits = TextLimits.request
    limits.values = Self.valuesMax
    let lists: Dynamic
    do throws(JSONError) { lists = try Dynamic(json: body.bytes, limits) } catch {
      problems.append(.init("the body is not valid JSON: \(error)"))
      return []
    }
    let entries = lists["Entries"]?.array ?? []
    let deletions = lists["Deletions"]?.array ?? []
    guard lists.object?.allSatisfy({ ["Entries", "Deletions"].contains($0.key) && $0.value.array != nil }) == true,
      entries.count + deletions.count <= Self.entriesMax
    else {
      problems.append(
        .init("the body must have the lists Entries and Deletions, with at most \(Self.entriesMax) entries"))
      return []
    }
    return (entries + deletions).enumerated().compactMap { position, value in
      let isDeletion = position >= entries.count
      do throws(ConfigEntryError) {
        let entry = try Self.entry(value, isDeletion: isDeletion, in: scope, hasTenancy: hasTenancy)
        let id = try ConfigEntryID(checking: entry.kind, entry.name, in: entry.scope)
        return (id, isDeletion ? nil : entry, isDeletion ? nil : position)
      } catch {
        problems.append(.init(error.description, at: isDeletion ? nil : position))
        return nil
      }
    }
  }

  /// - Parameter isDeletion: whether only the kind, the name and the namespace count.
  private static func entry(_ value: Dynamic, isDeletion: Bool, in scope: Scope, hasTenancy: Bool)
    throws(ConfigEntryError) -> ConfigEntry
  {
    func member(_ name: String) -> String { value.object?.first { $0.key.isSameName(as: name) }?.value.string ?? "" }
    var entry = try ConfigEntry(body: isDeletion ? ["Kind": .string(member("Kind"))] : value, acceptsNamespaces: true)
    if isDeletion, entry.name.isEmpty { entry.record.name = member("Name") }
    if isDeletion, entry.name.isEmpty { throw ConfigEntryError("a deletion needs a Name") }
    let named = scope.changed(namespace: member("Namespace"), partition: member("Partition"))
    if let problem = (named.isAllNamespaces ? named.defaultNamespace : named).nameProblem {
      throw ConfigEntryError(problem)
    }
    entry.record.common.scope = entry.kind.traits.isNamespaced ? named : named.defaultNamespace
    // Without tenancy, validation rejects any namespace other than the default.
    return hasTenancy ? entry.placed(in: entry.scope) : entry
  }

  /// Validates the entries in `body` as if the datacenter had no other entries, and returns the problems.
  ///
  /// - Parameter body: the same JSON as for the HTTP API.
  package static func problems(of body: [UInt8], in scope: Scope, datacenter: String) throws(ServerError)
    -> [ConfigReport.Problem]
  {
    var apply = ConfigApply()
    apply.body = Bytes(body)
    var ignored: [ConfigReport.Problem] = []
    let items = apply.listed(in: scope, hasTenancy: true, &ignored)
    var empty = StateTransaction(StateSnapshot(), recordsChanges: false)
    for used in Set(items.flatMap { [$0.id.home] + ($0.entry?.otherScopes ?? []) }) where !used.isAllNamespaces {
      if !used.isDefaultPartition { empty.store(Partition(name: used.partition)) }
      if !used.isDefaultNamespace { empty.store(Namespace(used)) }
    }
    var context = WriteContext(state: empty.snapshot().in(scope), datacenter: datacenter, components: Components())
    context.hasTenancy = true
    guard case .immediate(let report) = try apply.planned(context) else { return [] }
    return report.problems
  }

  package typealias Response = ConfigReport
  package static let arguments = describe("ConfigApplyRequest") {
    $0.field("Body", \.write.body)
    $0.field("Prune", \.write.prunes)
    $0.field("Options", \.write.options)
    $0.field("Previewed", \.write.previewed)
  }
}

extension ConfigPlan {
  /// - Parameter entry: the new content; nil deletes the entry.
  fileprivate mutating func write(_ entry: ConfigEntry?, as id: ConfigEntryID, at position: Int?) throws(ServerError) {
    if id.kind.traits.isServerManaged { throw .invalid("the leader maintains the entries of this kind") }
    let old = stored(id)
    var entry = entry
    // Only an apply that names a set changes which set an entry belongs to.
    let marker = set.flatMap { entry?.marker(ofSet: $0) } ?? old?.record.meta[ConfigEntry.setKey]
    entry?.record.common.meta[ConfigEntry.setKey] = marker
    if marker != nil, (entry?.record.meta.count ?? 0) == MetadataRules.pairLimit + 1 {
      throw .invalid("Meta has no room for the key \(ConfigEntry.setKey), which names the set; remove one pair")
    }
    let count = steps.count
    want(id, toBe: try entry?.checked(context.in(id.home)), at: position)
    guard steps.count > count else { return }
    report.warnings += (entry?.caveats ?? []).map { "\(id): \($0)" }
    guard let owner = old?.owningSet, owner != set else { return }
    if set != nil { return object("the entry belongs to the set \(owner.goQuoted)", to: id, at: position) }
    report.warnings.append(
      "\(id): the entry belongs to the set \(owner.goQuoted), and the next apply of that set may undo this change")
  }

  fileprivate mutating func prune(keeping kept: Set<ConfigEntryID>) {
    let removed = members.filter { !kept.contains($0) }
    let readable = removed.filter { reader?.mayRead($0) ?? true }
    for id in readable { want(id, toBe: nil) }
    if readable.count < removed.count {
      object(
        "the token cannot read some entries that would have to be pruned", to: nil,
        forcing: "keep those entries and apply the rest")
    }
  }
}
