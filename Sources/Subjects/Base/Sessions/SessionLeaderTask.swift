package import Model
package import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry

/// The configuration of sessions.
package struct SessionSettings: Sendable {
  /// `session_ttl_min`
  package var minimumTTL: GoDuration

  package init(minimumTTL: GoDuration = .seconds(10)) { self.minimumTTL = minimumTTL }
}

/// Keeps the TTLs of sessions.
package protocol SessionRenewing: Sendable {
  /// Restarts the TTL of a session.
  /// - Returns: false if the session has expired and is being destroyed.
  func arm(_ session: Row<Session>) -> Bool
}

/// Keeps a timer for each session with a TTL, and destroys the sessions that expire.
package final class SessionLeaderTask: LeaderTask {
  private static let invalidation = MetricsRegistry.shared.sample("session_ttl.invalidate")

  package let timers: SessionTimers
  private let current: @Sendable () -> StateSnapshot

  init(_ leader: LeaderContext) {
    current = leader.current
    timers = SessionTimers(loop: leader.loop, now: leader.now) {
      [proposals = leader.proposals, holdsLease = leader.holdsLease, datacenter = leader.datacenter] id, completion in
      // Without the lease, renewals are refused: their absence says nothing about the session's owner.
      guard holdsLease() else { return completion(false) }
      let start = MetricClock.now
      proposals.propose(SessionDestroy.command(id: id, datacenter: datacenter)) {
        Self.invalidation.record(since: start)
        if case .success = $0 { completion(true) } else { completion(false) }
      }
    }
  }

  /// Number of sessions with a TTL.
  package var activeCount: Int { timers.activeCount }

  package func startLeading() { timers.startLeading(current().sessions().value) }
  package func stopLeading() { timers.stopLeading() }
  /// Nothing is pending, and a restart would extend every TTL.
  package func resume() {}

  package func applied(_ batch: AppliedBatch) {
    for id in batch.destroyedSessions { timers.disarm(id) }
    for id in batch.createdSessions {
      if let session = current().session(id).value { timers.arm(session) }
    }
  }
}

extension AppliedBatch {
  var createdSessions: [String] {
    commands(SessionRequest.self).compactMap { request, result in
      guard request.op == "create", case .text(let id) = result else { return nil }
      return id
    }
  }

  /// The sessions that were destroyed explicitly, alone or in a transaction.
  package var destroyedSessions: [String] {
    var ids = commands(SessionRequest.self).filter { $0.command.op == "destroy" }.map(\.command.session.id)
    for (request, result) in commands(TxnRequest.self) where result.as(TxnResponse.self)?.errors.isEmpty == true {
      ids += request.ops.compactMap { $0.session?.value.session.id }
    }
    return ids
  }
}
