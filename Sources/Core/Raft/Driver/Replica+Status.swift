// The status of a replica.

import Synchronization

extension Replica {
  /// Set on a leader that is the only voter: once this index is applied, the state machine has everything committed in earlier
  /// terms.
  var uncontestedFrom: LogIndex? {
    guard failure == nil, inspect({ $0.isLeader && $0.isOnlyVoter }) else { return nil }
    return core.leadership?.termStart
  }

  var leaderContact: LeaderContact {
    inspect { core in
      LeaderContact(
        isLeader: core.isLeader, knownUntil: core.leaderKnownUntil, keptUpAt: core.quorumContact ?? core.keptUpAt,
        firstCaughtUpIndex: core.lag.firstCaughtUpIndex)
    }
  }

  var publishedStatus: PublishedStatus {
    PublishedStatus(status: status(isShutDown: false), contact: leaderContact, takenAt: now)
  }

  func status(isShutDown: Bool) -> RaftStatus {
    let applied = progress.index.load(ordering: .acquiring)
    let state = isShutDown || failure != nil ? .shutdown : role
    let contact = role == .leader ? .zero : core.keptUpAt.map { now.duration(since: $0) }
    return RaftStatus(
      state: state, term: core.term, leader: core.leader, lastLogIndex: core.log.lastIndex,
      lastLogTerm: core.log.lastTerm, commitIndex: core.commitIndex, appliedIndex: applied,
      pendingApplyCount: core.commitIndex > applied ? core.commitIndex - applied : 0,
      lastSnapshotIndex: core.log.snapshotIndex, lastSnapshotTerm: core.log.snapshotTerm,
      latestConfiguration: core.membership.latest, latestConfigurationIndex: core.membership.latestIndex,
      peerCount: core.membership.latest.servers.reduce(0) {
        $0 + ($1.suffrage == .voter && $1.id != options.id ? 1 : 0)
      },
      peers: peers, lastContact: contact, snapshots: options.snapshots,
      isIncomplete: core.hardState.isIncomplete, lostEntries: reportedLostEntries, failure: failure)
  }

  var role: RaftStatus.State {
    switch core.role {
    case .follower: .follower
    case .candidate: .candidate
    case .leader: .leader
    }
  }

  var peers: [PeerStatus] {
    guard let leadership = core.leadership else { return [] }
    return leadership.progress.filter { $0.removal == nil }.map {
      PeerStatus(
        id: $0.server.id, lastContact: now.duration(since: $0.lastContact),
        matchIndex: $0.matchIndex, matchTerm: core.log.term(at: $0.matchIndex) ?? 0, isIncomplete: $0.isIncomplete)
    }
  }
}
