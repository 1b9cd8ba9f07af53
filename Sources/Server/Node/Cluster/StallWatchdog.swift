import Logging
import Model
import NIOCore
package import ProconsulRaft
import Synchronization

/// Decides how to react when Raft's work stalls. A pure core.
struct StallResponse: Sendable {
  enum Action: Sendable, Equatable {
    case report(RaftStall)
    /// Carries the last observed duration.
    case reportEnd(RaftStall)
    /// A leader that cannot store or apply entries blocks all writes, although it still sends heartbeats.
    case handOverLeadership
  }

  /// Longer than an fsync on any disk that is fit for a server.
  static let reportAfter = Duration.seconds(3)
  static let handOverAfter = Duration.seconds(10)

  private var current: RaftStall?
  private var nextReport = reportAfter
  private var nextHandOver = handOverAfter

  /// - Parameter stall: nil if nothing has taken `reportAfter`.
  mutating func observe(_ stall: RaftStall?, isLeader: Bool) -> [Action] {
    var actions: [Action] = []
    if let current, stall.map({ $0.work != current.work || $0.duration < current.duration }) ?? true {
      actions.append(.reportEnd(current))
      self = StallResponse()
    }
    current = stall
    guard let stall else { return actions }
    if stall.duration >= nextReport {
      nextReport = stall.duration + min(stall.duration * 2, .seconds(300))
      actions.append(.report(stall))
    }
    if isLeader, stall.duration >= nextHandOver {
      nextHandOver = stall.duration + Self.handOverAfter
      actions.append(.handOverLeadership)
    }
    return actions
  }
}

/// Monitors Raft's threads from an event loop, since a stuck thread cannot report itself.
final class StallWatchdog: Sendable {
  private let response = Mutex(StallResponse())
  private let timer = Mutex<RepeatedTask?>(nil)
  private let logger: Logger

  init(logger: Logger) { self.logger = logger }

  func start(_ raft: RaftNode, on loop: any EventLoop) {
    let task = loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self, weak raft] task in
      if let raft { check(raft) } else { task.cancel() }
    }
    timer.withLock { $0 = task }
  }

  func stop() { timer.withLock { $0.take() }?.cancel() }

  private func check(_ raft: RaftNode) {
    let stall = raft.longStall
    for action in response.withLock({ $0.observe(stall, isLeader: raft.isLeader) }) {
      switch action {
      case .report(let stall): logger.error("\(stall.work.problem)", metadata: stall.fields)
      case .reportEnd(let stall): logger.info("Raft is making progress again", metadata: stall.fields)
      case .handOverLeadership:
        guard raft.configuration.servers.voters.count > 1 else { continue }
        logger.warning("transferring leadership, because this server is stalled")
        raft.transferLeadership { _ in }
      }
    }
  }
}

extension RaftNode {
  /// A stall that has lasted long enough to be reported to operators.
  package var longStall: RaftStall? { stall(longerThan: StallResponse.reportAfter) }
}

extension RaftStall {
  fileprivate var fields: Logger.Metadata {
    ["work": "\(work.rawValue)", "stalled_for": "\(GoDuration.seconds(Int(duration.components.seconds)))"]
  }
}

extension RaftStall.Work {
  fileprivate var problem: String {
    switch self {
    case .disk: "the disk hangs: a write to the Raft log has not returned; check the disk of data_dir"
    case .apply: "the state machine is stalled: committed entries are not applied"
    case .consensus: "the Raft thread is stalled, so this server cannot lead or vote; check the disk of data_dir"
    }
  }
}
