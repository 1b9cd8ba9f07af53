import Basics
import Logging
import NIOCore
import ProconsulRaft
import Synchronization

/// Logs the events of `LeaderChanges`.
final class LeaderChangeLogger: Sendable {
  private struct State {
    var changes: LeaderChanges
    weak var raft: RaftNode?
    var timer: Scheduled<Void>?
  }

  private let members: MemberTable
  private let loop: any EventLoop
  private let logger: Logger
  private let state: Mutex<State>

  init(members: MemberTable, on loop: any EventLoop, logger: Logger) {
    self.members = members
    self.loop = loop
    self.logger = logger
    state = Mutex(State(changes: LeaderChanges(now: MonotonicClock.now())))
  }

  func start(_ raft: RaftNode) {
    state.withLock { $0.raft = raft }
    raft.observeLeader { [weak self] _ in self?.update() }
    update()
  }

  /// Stops logging.
  func stop() {
    state.withLock { state in
      state.raft = nil
      state.timer?.cancel()
      state.timer = nil
    }
  }

  private func update() {
    advance { [members] changes, raft, now in
      let status = raft.currentStatus
      let leader = status.leader.map {
        LeaderChanges.Leader(
          name: members.name(ofNode: $0.id) ?? $0.address, term: status.term, isSelf: $0.id == raft.ownID)
      }
      return changes.heard(leader, now: now)
    }
  }

  private func advance(_ step: (inout LeaderChanges, RaftNode, UInt64) -> LeaderChanges.Event?) {
    let (event, raft) = state.withLock { state -> (LeaderChanges.Event?, RaftNode?) in
      guard let raft = state.raft else { return (nil, nil) }
      let now = MonotonicClock.now()
      let event = step(&state.changes, raft, now)
      state.timer?.cancel()
      state.timer = state.changes.deadline.map { deadline in
        loop.scheduleTask(in: .nanoseconds(Int64(clamping: deadline - min(now, deadline)))) { [weak self] in
          self?.advance { changes, _, now in changes.tick(now: now) }
        }
      }
      return (event, raft)
    }
    if let event, let raft { log(event, raft) }
  }

  private func log(_ event: LeaderChanges.Event, _ raft: RaftNode) {
    switch event {
    case .elected(let leader, let absence):
      var fields: Logger.Metadata = ["payload": "\(leader.name)", "term": "\(leader.term)"]
      if let absence { fields["without_leader_for"] = "\(absence)" }
      logger.info("New leader elected", metadata: fields)
    case .regained(let leader):
      logger.info("regained contact with the leader", metadata: ["leader": "\(leader.name)", "term": "\(leader.term)"])
    case .lost(let leader):
      logger.warning("lost contact with the leader", metadata: ["leader": "\(leader.name)", "term": "\(leader.term)"])
    case .missing(let duration):
      var quorum = QuorumStatus(raft.latestConfiguration, ownID: raft.ownID, others: members.otherServers) {
        members.server(id: $0)
      }
      quorum.isIncomplete = raft.isIncomplete
      quorum.votersWithNewIDs = raft.latestConfiguration.votersWithNewIDs(among: members.servers)
      quorum.lostEntries = raft.currentStatus.lostEntries
      logger.error("no leader for \(duration), \(quorum.summary)")
    }
  }
}
