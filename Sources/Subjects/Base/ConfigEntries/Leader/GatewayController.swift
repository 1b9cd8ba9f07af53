import Basics
import Model
import NIOCore
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
import Synchronization

/// Binds routes and certificates to the listeners of API gateways while this server leads, and writes the resulting status to
/// their config entries.
///
/// Each write succeeds only if the entry is unchanged. Every change triggers another run, until nothing is left to do.
final class GatewayController: LeaderTask {
  private struct State {
    var isLeading = false
    var isDue = false
    /// The entries that commands have named since the last run; nil if anything may have changed.
    var changed: [(kind: ConfigEntryKind, name: ServiceName)]?
    /// The index at which a namespace was last removed, with all its entries.
    var lastRemoval: UInt64 = 0
  }

  private let datacenter: String
  private let store: StateStore
  private let loop: any EventLoop
  private let propose: @Sendable (Command) -> Void
  private let state = Mutex(State())
  /// Used on `loop` only, so that the thread that applies the log never waits for a run.
  private let binding = Mutex<APIGatewayBinding?>(nil)

  init(
    datacenter: String, store: StateStore, loop: any EventLoop, propose: @escaping @Sendable (Command) -> Void
  ) {
    self.datacenter = datacenter
    self.store = store
    self.loop = loop
    self.propose = propose
  }

  func startLeading() {
    state.withLock { state in
      state.isLeading = true
      state.changed = nil
    }
    schedule()
  }

  func stopLeading() {
    state.withLock { state in
      state.isLeading = false
      state.changed = nil
    }
    loop.execute { self.binding.withLock { $0 = nil } }
  }

  func applied(_ batch: AppliedBatch) {
    var names = Self.changedEntries(batch, in: .default)
    for (scope, batch) in batch.namespaces { names += Self.changedEntries(batch, in: scope) }
    names += batch.commands(ConfigEntryBatch.self).flatMap(\.command.operations).map { ($0.id.kind, $0.id.service) }
    if names.isEmpty, batch.namespaces.isEmpty { return }
    let removal = store.current.tables.anyRemovalIndex
    let isDue = state.withLock { state in
      state.changed?.append(contentsOf: names)
      guard exchange(&state.lastRemoval, with: removal) != removal else { return !names.isEmpty }
      state.changed = nil
      return true
    }
    if isDue { schedule() }
  }

  private static func changedEntries(_ batch: AppliedBatch, in scope: Scope) -> [(
    kind: ConfigEntryKind, name: ServiceName
  )] {
    batch.commands(ConfigEntryRequest.self).map {
      ($0.command.entry.kind, ServiceName($0.command.entry.name, in: scope))
    }
  }

  /// Several changes share one run.
  private func schedule() {
    let isNew = state.withLock {
      guard $0.isLeading, !$0.isDue else { return false }
      $0.isDue = true
      return true
    }
    if isNew { loop.execute { self.bind() } }
  }

  private func bind() {
    let due = state.withLock { state in
      defer {
        state.isDue = false
        if state.isLeading { state.changed = [] }
      }
      return state
    }
    guard due.isLeading else { return }
    // It has at least the changes that were noted, since batches are published before they are reported.
    let current = store.current
    let changes = binding.withLock { binding in
      if due.changed == nil || binding == nil { binding = APIGatewayBinding(datacenter: datacenter) }
      for (kind, name) in due.changed ?? [] { binding?.entryChanged(kind, name) }
      return binding?.changes(in: current, now: WallClock.now()) ?? []
    }
    for change in changes { propose(command(change, in: current)) }
  }

  private func command(_ change: ConfigEntryChange, in current: StateSnapshot) -> Command {
    let expected = current.in(change.scope).configEntry(change.kind, change.name).value?.modifyIndex ?? 0
    let op: ConfigEntryOp
    var entry: ConfigEntry
    switch change {
    case .put(let written):
      op = .upsertStatusIfUnchanged
      entry = written
    case .delete(let kind, let name, _):
      var record = kind.type.init()
      record.common.name = name
      op = .deleteIfUnchanged
      entry = ConfigEntry(record)
    }
    entry.record.common.modifyIndex = expected
    var request = ConfigEntryRequest(op, entry)
    request.datacenter = datacenter
    return Command(request).in(change.scope)
  }
}
