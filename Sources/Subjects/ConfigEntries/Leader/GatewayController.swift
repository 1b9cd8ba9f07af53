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
  }

  private let datacenter: String
  private let store: StateStore
  private let loop: any EventLoop
  private let propose: @Sendable (Command) -> Void
  private let state = Mutex(State())

  init(
    datacenter: String, store: StateStore, loop: any EventLoop, propose: @escaping @Sendable (Command) -> Void
  ) {
    self.datacenter = datacenter
    self.store = store
    self.loop = loop
    self.propose = propose
  }

  func startLeading() {
    state.withLock { $0.isLeading = true }
    entriesChanged()
  }

  func stopLeading() { state.withLock { $0.isLeading = false } }

  func applied(_ batch: AppliedBatch) {
    let requests = batch.commands(ConfigEntryRequest.self)
    if requests.contains(where: { APIGatewayBinding.isConcerned(by: $0.command.entry.kind) }) { entriesChanged() }
  }

  /// Schedules a run after a change of relevant config entries. Several changes share one run.
  func entriesChanged() {
    let isNew = state.withLock {
      guard $0.isLeading, !$0.isDue else { return false }
      $0.isDue = true
      return true
    }
    if isNew { loop.execute { self.bind() } }
  }

  private func bind() {
    let isLeading = state.withLock {
      $0.isDue = false
      return $0.isLeading
    }
    guard isLeading else { return }
    let current = store.current
    for change in APIGatewayBinding.changes(in: current, datacenter: datacenter, now: WallClock.now()) {
      propose(command(change, in: current))
    }
  }

  private func command(_ change: ConfigEntryChange, in current: StateSnapshot) -> Command {
    let expected = current.configEntry(change.kind, change.name).value?.modifyIndex ?? 0
    let op: ConfigEntryOp
    var entry: ConfigEntry
    switch change {
    case .put(let written):
      op = .upsertStatusIfUnchanged
      entry = written
    case .delete(let kind, let name):
      var record = kind.type.init()
      record.common.name = name
      op = .deleteIfUnchanged
      entry = ConfigEntry(record)
    }
    entry.record.common.modifyIndex = expected
    var request = ConfigEntryRequest(op, entry)
    request.datacenter = datacenter
    return Command(request)
  }
}
