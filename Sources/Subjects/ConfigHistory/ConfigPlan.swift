import ProconsulSystem
package import Model
import NIOPosix
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// The options that applies and rollbacks have in common.
package struct PlanOptions: Record {
  var isDryRun = false
  /// Rejects the write if an entry that it depends on was modified after this index.
  var unchangedSince: UInt64?
  /// Turns the objections of `ConfigPlan.object` into warnings.
  var isForced = false
  /// The name of a set in the namespace of the request; "" for none.
  var set = ""

  package init() {}

  package static let schema = Schema<PlanOptions>("PlanOptions") {
    $0.field("DryRun", \.isDryRun)
    $0.field("CAS", \.unchangedSince)
    $0.field("Force", \.isForced)
    $0.field("Set", \.set)
  }
}

/// A write that states the desired config entries, and leaves the rest to a `ConfigPlan`.
protocol PlannedWrite: DescribedWrite, NamespacedWrite where Reply == ConfigReport {
  var options: PlanOptions { get }
  var cause: ChangeCause { get }

  func fill(_ plan: inout ConfigPlan) throws(ServerError)
}

extension PlannedWrite {
  /// Two plans for the same state could each leave out an entry that the other one changes.
  package var waitsForItsTurn: Bool { !options.isDryRun }

  func planned(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ConfigReport> {
    var plan = try ConfigPlan(options, context)
    try fill(&plan)
    return try plan.write(because: cause)
  }

  /// The work grows with the number of entries, so it does not run on the event loop.
  func plannedInBackground(_ context: WriteContext) -> PreparedWrite<ConfigReport> {
    .asynchronous { completion in
      NIOThreadPool.singleton.submit { _ in completion(Result { () throws(ServerError) in try planned(context) }) }
    }
  }
}

/// Compares the desired entries with the stored entries, tries the difference on a copy of the state, and builds the
/// command.
struct ConfigPlan {
  struct Step {
    let id: ConfigEntryID
    let old: ConfigEntry?
    let new: ConfigEntry?
    /// The entry's position in the request's list.
    let position: Int?
  }

  let options: PlanOptions
  let context: WriteContext
  /// The caller's permissions; nil if the token is allowed to do everything.
  let reader: Reader?
  /// The name of the set, in the format of `ConfigEntry.owningSet`.
  let set: String?
  var report = ConfigReport()
  private(set) var steps: [Step] = []
  /// The entries whose content the request states, whether they change or not.
  private(set) var listed: Set<ConfigEntryID> = []

  init(_ options: PlanOptions, _ context: WriteContext) throws(ServerError) {
    self.options = options
    self.context = context
    reader = try context.reader().flatMap { $0.isUnlimited ? nil : $0 }
    set = context.state.scope.set(named: options.set)
    report.index = context.state.configIndex
    report.datacenter = context.datacenter
    let isPlain = options.set.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    if !isPlain || options.set.utf8.count > 64 {
      report.problems.append(.init("the name of a set can have up to 64 letters, digits, dots, dashes and underscores"))
    }
  }

  func stored(_ id: ConfigEntryID) -> ConfigEntry? { context.state.in(id.home).configEntry(id.kind, id.key).value }

  /// The entries of `set`, in all namespaces.
  var members: [ConfigEntryID] {
    let state = context.state
    return state.allScopes.flatMap { ConfigEntryListAll(ConfigEntryKind.allCases).evaluate(state.in($0)).value }
      .filter { $0.owningSet == set }.map(ConfigEntryID.init)
  }

  /// Call this before adding anything about the entry to the report.
  func requireRead(_ id: ConfigEntryID) throws(ServerError) {
    guard let reader = reader?.in(id.home) else { return }
    if context.state.tables.hasNamespaces || !id.home.isDefault { try reader.requireMembership() }
    if let permission = id.kind.readPermission(id.service.name) { try reader.require(permission) }
  }

  /// Records an objection to a change. The caller can override objections by forcing the change.
  ///
  /// - Parameter forcing: what a forced change does, as the end of the phrase "To …, pass -force".
  mutating func object(
    _ text: String, to id: ConfigEntryID?, at position: Int? = nil, forcing: String = "make the change anyway"
  ) {
    let problem = ConfigReport.Problem(text, of: id, at: position)
    if options.isForced { return report.warnings.append(problem.sentence) }
    report.problems.append(.init(text + ". To \(forcing), pass -force.", of: id, at: position))
  }

  /// - Parameter new: the desired content; nil deletes the entry.
  mutating func want(_ id: ConfigEntryID, toBe new: ConfigEntry?, at position: Int? = nil) {
    listed.insert(id)
    let old = stored(id)
    if let old, let new, old.hasSameContent(as: new) { return }
    if old == nil, new == nil { return }
    steps.append(Step(id: id, old: old, new: new, position: position))
    if old?.isFromKubernetes == true {
      object(
        "the Kubernetes controller maintains this entry, so change its Kubernetes resource instead", to: id,
        at: position)
    }
  }

  consuming func write(because cause: ChangeCause) throws(ServerError) -> PreparedWrite<ConfigReport> {
    if let refusal = report.refusal ?? concurrentChange { return .immediate(ConfigReport(refusal)) }
    steps.sort { $0.id < $1.id }
    report.changes = steps.map { ConfigChange($0.id, from: $0.old, to: $0.new) }
    report.listsHarms = options.isDryRun
    if steps.isEmpty { return .immediate(report) }
    // A real write needs these permissions too, and a dry run's violations would reveal information about those
    // services.
    for service in steps.flatMap({ $0.new?.referencedServices ?? [] }) {
      try reader?.in(service.scope).require(.serviceRead(service.name))
    }
    checkReleases()
    checkInvariant(steps.allSatisfy { $0.old != nil || $0.new != nil }, "each step writes or deletes an entry")
    let batch = ConfigEntryBatch(
      steps.map { .init($0.id, from: $0.old, to: $0.new) }, datacenter: context.datacenter,
      author: try context.author(cause))
    if let limit = batch.exceededLimit { report.problems.append(.init(limit)) }
    // Skip the trial if there are problems: the rules between entries would report each invalid entry as missing.
    guard report.problems.isEmpty, let result = trial(of: batch) else { return .immediate(report) }
    if options.isDryRun {
      addEffects(of: result)
      return .immediate(report)
    }
    report.warnings += obstaclesToUndo
    return .command(batch.command) { [plan = self] (result) throws(ServerError) in
      var plan = plan
      plan.note(result)
      return plan.report
    }
  }

  private mutating func checkReleases() {
    let feature = ConfigEntryBatch.feature
    let release = ReleaseNumber.oldestPeerName
    let releases = context.components[AgentReleases.self]
    if !context.allServersKnow(feature) {
      let text = "The change cannot be atomic until all servers run \(release) or newer"
      if options.isDryRun { return report.warnings.append(text + ".") }
      report.problems.append(.init(text + ", so nothing was written."))
    } else if steps.count > 1, let outdated = releases?.remoteServers(lacking: feature), !outdated.isEmpty {
      report.warnings.append(
        "The datacenters of \(AgentReleases.abridged(outdated).joined(separator: ", ")) replicate entries one at a time. "
          + "Until their servers run \(release), they cannot replicate entries that are only valid together.")
    }
  }

  /// The state after the batch; nil if the batch fails.
  private mutating func trial(of batch: ConfigEntryBatch) -> StateSnapshot? {
    var transaction = StateTransaction(context.state.in(.default), recordsChanges: false)
    transaction.tables.entryObserver = nil
    transaction.tables.catalogObserver = nil
    let result = transaction.apply(batch.command, index: report.index + 1)
    if case .number = result { return transaction.snapshot() }
    note(result)
    return nil
  }

  private mutating func note(_ result: CommandResult) {
    switch result {
    case .number(let index): report.index = index
    case .failed(let error): report.problems.append(.init(error.description))
    case .bool:
      report = ConfigReport(HistoryRefusal(.conflict, "an entry changed concurrently, so nothing was written"))
    default:
      for violation in result.as([RuleViolation].self) ?? [] {
        let step = steps[violation.position]
        let text = maySeeViolations(of: step.id) ? violation.text : "the change conflicts with other entries"
        report.problems.append(.init(text, of: step.id, at: step.position))
      }
    }
  }

  /// Whether the caller may see an entry's violations, which name other entries. A token that is allowed to write the
  /// entry would get the same message from that write.
  private func maySeeViolations(of id: ConfigEntryID) -> Bool {
    guard let reader = reader?.in(id.home) else { return true }
    return reader.allows(id.kind.writePermission(id.service.name)) || reader.allows(.serviceReadAll)
  }
}
