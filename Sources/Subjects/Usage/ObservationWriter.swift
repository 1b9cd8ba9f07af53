import ProconsulSystem
import Basics
import Model
import NIOCore
import NIOPosix
import ProconsulACL
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
import Synchronization

/// A record that is stored as an observation.
protocol ObservationRecord: Record {
  /// The key prefix of all observations of this type.
  static var keyPrefix: String { get }
}

extension ObservationRecord {
  /// Returns nil if this release cannot read the stored text.
  init?(stored text: String) {
    guard case .success(let bytes) = Base64.decode(text), let value = try? Self(messagePack: bytes) else { return nil }
    self = value
  }

  /// - Parameter key: the key without `keyPrefix`.
  init?(_ key: String, in state: StateSnapshot) {
    guard let found = state.observation(Self.keyPrefix + key) else { return nil }
    self.init(stored: found.value)
  }
}

/// The observations with the changes that are about to be logged.
struct ObservationDraft {
  let state: StateSnapshot
  fileprivate var changes: [String: String] = [:]
  fileprivate var size = 0

  init(_ state: StateSnapshot) { self.state = state }

  subscript<Value: ObservationRecord>(type: Value.Type, key: String) -> Value? {
    get { changes[Value.keyPrefix + key].map { Value(stored: $0) } ?? Value(key, in: state) }
    set {
      let text = newValue.map { Base64.encode($0.messagePack) } ?? ""
      let key = Value.keyPrefix + key
      guard text != changes[key] ?? state.observation(key)?.value ?? "" else { return }
      changes[key] = text
      size += key.utf8.count + text.utf8.count
    }
  }

  /// The command that logs the changes; nil if nothing has changed.
  var command: Command? {
    if changes.isEmpty { return nil }
    var update = ObservationUpdate()
    update.values = StringMap(changes.map { (key: $0.key, value: $0.value) })
    return Command(update)
  }
}

/// Merges reports into the observations. Only one command is in flight at a time, so that no report overwrites another.
/// Reports that arrive meanwhile share the next command. A report that contains nothing new is not logged.
final class ObservationWriter: LeaderTask {
  typealias Change = @Sendable (inout ObservationDraft) -> Void
  typealias Completion = @Sendable (Result<Bool, ServerError>) -> Void

  private struct State {
    var waiting: [(change: Change, completion: Completion)] = []
    var isWriting = false
    var sweeps: RepeatedTask?
    /// The key at which the next sweep begins.
    var position = ""
    /// The accessor ID at which the next sweep of last uses begins.
    var accessorPosition = ""
  }

  /// Once a command has this many bytes, no further report is added to it.
  private static let commandBytes = 128 << 10
  private static let waitingMax = 1024
  private static let sweepInterval = TimeAmount.minutes(1)
  private static let sweptMax = 2048

  private let store: StateStore
  private let proposals: LeaderProposals
  private let loop: any EventLoop
  private let state = Mutex(State())

  init(_ leader: LeaderContext) {
    store = leader.store
    proposals = leader.proposals
    loop = leader.loop
  }

  func startLeading() {
    let sweeps = loop.scheduleRepeatedTask(initialDelay: Self.sweepInterval, delay: Self.sweepInterval) {
      [weak self] _ in
      self?.add { [weak self] in
        self?.sweep(&$0)
      } completion: { _ in
      }
    }
    state.withLock { exchange(&$0.sweeps, with: sweeps) }?.cancel()
  }

  func stopLeading() { state.withLock { $0.sweeps.take() }?.cancel() }

  /// - Parameter completion: runs on any thread, once the change is committed.
  func add(_ change: @escaping Change, completion: @escaping Completion) {
    if let obstacle = proposals.obstacle(to: .usageReports) { return completion(.failure(.rejected(obstacle))) }
    let (isTaken, begins) = state.withLock { state in
      guard state.waiting.count < Self.waitingMax else { return (false, false) }
      checkInvariant(state.isWriting || state.waiting.isEmpty, "reports wait only while a write is in flight")
      state.waiting.append((change, completion))
      return (true, !exchange(&state.isWriting, with: true))
    }
    if !isTaken { completion(.failure(.overloaded(elsewhere: false))) }
    if begins { startWriting() }
  }

  /// A report for a full recording sorts thousands of names several times, which is too long for an event loop.
  private func startWriting() {
    NIOThreadPool.singleton.submit { _ in self.write() }
  }

  private func write() {
    var draft = ObservationDraft(store.current)
    var completions: [Completion] = []
    // Limit the number of reports, so that other work gets the thread even if the reports change nothing.
    while draft.size < Self.commandBytes, completions.count < 16,
      let next = state.withLock({ $0.waiting.isEmpty ? nil : $0.waiting.removeFirst() })
    {
      next.change(&draft)
      completions.append(next.completion)
    }
    let finish: Completion = { [self, completions] result in
      for completion in completions { completion(result) }
      let goesOn = state.withLock { state in
        checkInvariant(state.isWriting, "only the write in flight clears the flag")
        state.isWriting = !state.waiting.isEmpty
        return state.isWriting
      }
      if goesOn { startWriting() }
    }
    guard let command = draft.command else { return finish(.success(true)) }
    proposals.propose(command) { finish($0.map { _ in true }) }
  }

  /// Checks the next few observations, and removes obsolete ones.
  private func sweep(_ draft: inout ObservationDraft) {
    let found = Array(draft.state.observations(prefix: "", from: state.withLock { $0.position }).prefix(Self.sweptMax))
    state.withLock { $0.position = found.count < Self.sweptMax ? "" : found.last?.key ?? "" }
    Self.sweep(found, from: &draft)

    let uses = Array(draft.state.lastUses(from: state.withLock { $0.accessorPosition }).prefix(Self.sweptMax))
    state.withLock { $0.accessorPosition = uses.count < Self.sweptMax ? "" : uses.last?.accessorID ?? "" }
    Self.sweep(uses, from: &draft)
  }

  /// Removes the last uses of deleted tokens.
  static func sweep(_ uses: [TokenUse], from draft: inout ObservationDraft) {
    for use in uses where !draft.state.hasToken(accessor: use.accessorID) {
      draft[TokenUse.self, use.accessorID.folded] = nil
    }
  }

  /// Removes the observations of deleted tokens, of past blind spots, and of calls that would no longer be blocked.
  static func sweep(_ found: [StateSnapshot.Observation], from draft: inout ObservationDraft) {
    let current = draft.state
    for (key, value, _) in found {
      func name<Value: ObservationRecord>(as type: Value.Type) -> String? {
        key.hasPrefix(Value.keyPrefix) ? String(key.dropFirst(Value.keyPrefix.count)) : nil
      }
      if let accessor = name(as: TokenUse.self), !current.hasToken(accessor: accessor) {
        draft[TokenUse.self, accessor] = nil
      }
      if let accessor = name(as: RecordedPermissions.self), !current.hasToken(accessor: accessor) {
        draft[RecordedPermissions.self, accessor] = nil
      }
      if let name = name(as: AuditBlindSpot.self), let spot = AuditBlindSpot(stored: value),
        spot.until < WallClock.now()
      {
        draft[AuditBlindSpot.self, name] = nil
      }
      if let name = name(as: AuditedCall.self), let call = AuditedCall(stored: value),
        current.auditedDenials(of: call).remaining == nil
      {
        draft[AuditedCall.self, name] = nil
      }
    }
  }
}

extension WriteContext {
  func observe(_ change: @escaping ObservationWriter.Change) -> PreparedWrite<Bool> {
    let writer = components.required(ObservationWriter.self)
    return .work { writer.add(change, completion: $0) }
  }
}
