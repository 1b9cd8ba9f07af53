import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulComparison
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import Synchronization

/// Each server's part in a state comparison. The server hashes its state when a log entry requests it, and is suspended
/// while its state differs from the majority's.
///
/// A suspended server serves no request from its own state, sends no snapshot, and does not act as the leader. It still
/// votes and stores the log.
package final class ComparedState: Sendable {
  private struct State {
    var hashes = StateHashes()
    var differingTables: [String]
    /// The next state to hash. Only the newest is kept, because a server that replays its log encounters many
    /// comparisons.
    var waiting: StateToCompare?
    var isHashing = false
    /// Whether a leader's snapshot is about to replace a state that differs.
    var isBeingRepaired = false
    var lastComparison = NIODeadline.now()
  }

  private let state: Mutex<State>
  /// Whether this server is suspended. Kept outside the lock, because every read checks it.
  private let suspended: Atomic<Bool>
  private let file: SuspensionFile?
  /// Protected by a lock, because a leader that times out sends its snapshot again.
  private let replaced: Mutex<ReplacedStates?>
  private let logger: Logger

  init(_ settings: ComparisonSettings, logger: Logger) {
    self.logger = logger
    file = settings.file
    replaced = Mutex(settings.replacedStates)
    var initial = State(differingTables: [])
    do {
      initial.differingTables = try settings.file?.load() ?? []
    } catch {
      logger.warning(
        "ignoring a damaged file; this server serves its own state until the next comparison",
        metadata: ["file": "\(error.path)", "reason": "\(error)"])
    }
    initial.hashes.build = settings.build
    initial.hashes.newestFormat = DataFormat.newest.number
    initial.hashes.process = .random(in: 1 ... .max)
    suspended = Atomic(!initial.differingTables.isEmpty)
    state = Mutex(initial)
    if isSuspended { logSuspension() }
  }

  package var isSuspended: Bool { suspended.load(ordering: .relaxed) }
  package var differingTables: [String] { state.withLock { $0.differingTables } }
  /// The time of the last comparison in the log, or of the server's start if there was none since.
  var lastComparison: NIODeadline { state.withLock { $0.lastComparison } }

  package var hashes: StateHashes {
    var hashes = state.withLock { $0.hashes }
    hashes.isSuspended = isSuspended
    return hashes
  }

  /// Called after each batch, on the thread that applies it.
  ///
  /// - Returns: whether the batch has suspended this server.
  func applied(_ batch: AppliedBatch) -> Bool {
    let wasSuspended = isSuspended
    for (command, result) in batch.commands(ComparisonCommand.self) {
      if let compared = result.as(StateToCompare.self) { hash(compared) }
      let process = hashes.process
      if let verdict = command.verdicts.first(where: { $0.process == process }) { setDiffering(verdict.tables) }
    }
    return isSuspended && !wasSuspended
  }

  /// Called before a suspended server installs a leader's snapshot, on a thread that may block.
  func keep(_ differing: StateSnapshot, replacedBy snapshot: SnapshotPosition) throws {
    do {
      if let path = try replaced.withLock({ try $0?.keep(differing, replacedBy: snapshot) }) {
        logger.warning(
          "saved this server's state before replacing it with the leader's snapshot", metadata: ["path": "\(path)"])
      }
    } catch {
      throw StateMachineError("cannot save the state that the snapshot would replace: \(error)")
    }
    state.withLock { $0.isBeingRepaired = true }
  }

  /// Called after each restore. A leader never sends a state that is known to differ, so a leader's snapshot ends the
  /// suspension. The server's own snapshot, which it restores at startup, does not.
  func stateReplaced() {
    if state.withLock({ exchange(&$0.isBeingRepaired, with: false) }) { setDiffering([]) }
  }

  private func hash(_ compared: StateToCompare) {
    let begins = state.withLock { state in
      state.lastComparison = .now()
      state.waiting = compared
      defer { state.isHashing = true }
      return !state.isHashing
    }
    if begins { NIOThreadPool.singleton.submit { [self] _ in hashWaitingStates() } }
  }

  private func hashWaitingStates() {
    while let compared = takeWaiting() {
      do {
        let tables = try compared.state.tableHashes(key: compared.key.bytes)
        state.withLock {
          $0.hashes.index = compared.state.appliedIndex
          $0.hashes.tables = tables
        }
      } catch {
        logger.error("cannot hash the state", metadata: ["error": "\(error)"])
      }
    }
  }

  private func takeWaiting() -> StateToCompare? {
    state.withLock { state in
      state.isHashing = state.waiting != nil
      return state.waiting.take()
    }
  }

  private func setDiffering(_ tables: [String]) {
    guard tables != differingTables else { return }
    state.withLock { $0.differingTables = tables }
    suspended.store(!tables.isEmpty, ordering: .relaxed)
    if isSuspended { logSuspension() } else { logger.info("this server's state matches the other servers again") }
    do throws(DiskError) {
      try file?.store(tables)
    } catch {
      logger.error("cannot record on disk whether this server is suspended", metadata: ["error": "\(error)"])
    }
  }

  private func logSuspension() {
    let override = file.map { " If no other server is left, delete \($0.path) and restart it." } ?? ""
    logger.error(
      "this server's state differs from that of the majority, so it answers no requests from its own state. Run `consul operator state repair`.\(override)",
      metadata: ["tables": "\(differingTables.joined(separator: ","))"])
  }
}
