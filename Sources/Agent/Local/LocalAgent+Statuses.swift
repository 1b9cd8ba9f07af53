import Logging
import Model
import ProconsulSystem
import Synchronization

// Keeps the statuses of checks across a restart. TTL checks have a state of their own, which ends with their TTL.

extension LocalAgent {
  struct StatusMemory: Sendable {
    /// Whether the data directory was loaded. Until then, its statuses must not be overwritten.
    var isLoaded = false
    /// Those of the previous process, while the first load is in progress.
    var inherited: [String: CheckStatuses.Entry] = [:]
    /// The checks without a result in this process, with the time of their status. An agent that restarts again and again
    /// before they run does not make it any newer.
    var awaited: [String: Int64] = [:]
    var isSaveDue = false
  }

  /// Changes within this time share one write.
  private static let saveDelay = Duration.seconds(1)
  /// Unchanged statuses are written again, or they would be too old after a crash.
  private static let renewalInterval = Duration.seconds(120)

  /// Runs `load`, the first time with the statuses of the previous process at hand.
  func inheritingStatuses(_ load: () throws(LocalAgentError) -> Void) throws(LocalAgentError) {
    guard let disk, core.withLock({ !$0.statuses.isLoaded }) else { return try load() }
    let inherited = disk.store.loadStatuses().current(at: Self.unixTime, boot: CheckStatuses.currentBoot)
    core.withLock { $0.statuses.inherited = inherited }
    defer { core.withLock { $0.statuses.inherited = [:] } }
    try load()
    core.withLock { $0.statuses.isLoaded = true }
    scheduleRenewal()
  }

  func saveStatusesSoon() {
    guard let disk, core.withLock({ !exchange(&$0.statuses.isSaveDue, with: true) }) else { return }
    disk.writer.run(after: Self.saveDelay) { [weak self] in
      guard let self else { return }
      let isStopped = core.withLock { core in
        core.statuses.isSaveDue = false
        return core.isStopped
      }
      if !isStopped { saveStatuses() }
    }
  }

  private func scheduleRenewal() {
    disk?.writer.run(after: Self.renewalInterval) { [weak self] in
      guard let self, core.withLock({ !$0.isStopped }) else { return }
      saveStatuses()
      scheduleRenewal()
    }
  }

  /// Must be called on the disk's queue.
  func saveStatuses() {
    let now = Self.unixTime
    let entries = core.withLock { core -> [CheckStatuses.Entry]? in
      guard core.statuses.isLoaded else { return nil }
      return core.state.checks.compactMap { id, entry in
        guard !entry.sync.isDeleted, entry.definition?.isRunByAgent == true else { return nil }
        return CheckStatuses.Entry(checkID: id, status: entry.check.status, time: core.statuses.awaited[id] ?? now)
      }
    }
    guard let entries else { return }
    do {
      try disk?.store.save(CheckStatuses(boot: CheckStatuses.currentBoot, entries: entries))
    } catch {
      logger.warning("cannot persist the statuses of checks", metadata: ["error": "\(error)"])
    }
  }
}

extension CheckType {
  /// Whether the agent finds the status out, rather than being told.
  var isRunByAgent: Bool { self.ttl <= .zero }
}
