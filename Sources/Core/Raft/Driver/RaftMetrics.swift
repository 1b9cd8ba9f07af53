import ProconsulTelemetry

/// The metrics of Raft, under Consul's names. Durations are in milliseconds.
enum RaftMetrics {
  private static let registry = MetricsRegistry.shared

  static let dispatch = registry.sample("raft.leader.dispatchLog")
  static let dispatched = registry.gauge("raft.leader.dispatchNumLogs")
  static let store = registry.sample("raft.rpc.appendEntries.storeLogs")
  private static let commitTime = registry.sample("raft.commitTime")
  private static let commitSize = registry.gauge("raft.commitNumLogs")
  static let enqueue = registry.sample("raft.fsm.enqueue")
  static let snapshotCreation = registry.sample("raft.snapshot.create")
  static let snapshotPersistence = registry.sample("raft.snapshot.persist")

  static let diskWrite = registry.sample("raft.wal.write")
  static let appends = registry.counter("raft.wal.log_appends")
  static let entriesWritten = registry.counter("raft.wal.log_entries_written")
  static let bytesWritten = registry.counter("raft.wal.log_entry_bytes_written")
  static let entriesRead = registry.counter("raft.wal.log_entries_read")
  static let bytesRead = registry.counter("raft.wal.log_entry_bytes_read")
  static let headTruncations = registry.counter("raft.wal.head_truncations")
  static let tailTruncations = registry.counter("raft.wal.tail_truncations")
  static let rotations = registry.counter("raft.wal.segment_rotations")
  static let segmentAge = registry.gauge("raft.wal.last_segment_age_seconds")
  static let termReads = registry.counter("raft.wal.stable_gets")
  static let termWrites = registry.counter("raft.wal.stable_sets")

  static let verifiedBytes = registry.counter("storage.verified_bytes")

  static func damageFound(in file: StorageDamage.File) -> MetricCounter {
    registry.counter("storage.damage.found", [MetricLabel("file", file.rawValue)])
  }

  static func damageRepaired(in file: StorageDamage.File) -> MetricCounter {
    registry.counter("storage.damage.repaired", [MetricLabel("file", file.rawValue)])
  }

  private static let heartbeat = registry.sample("raft.rpc.processHeartbeat")
  private static let append = registry.sample("raft.rpc.appendEntries")

  /// Records how long the leader took to commit entries. Those of earlier terms have the time of another leader.
  static func committed(_ work: [ApplyWork], in term: Term, at now: WallTime) {
    for case .entries(let entries, _) in work {
      commitSize.set(Double(entries.count))
      for entry in entries where entry.term == term && entry.appendedAt != .unset {
        let seconds = Double(now.seconds) - Double(entry.appendedAt.seconds)
        let milliseconds = seconds * 1000 + (Double(now.nanoseconds) - Double(entry.appendedAt.nanoseconds)) / 1_000_000
        // Outside this range, the clock was set meanwhile.
        if (0...60_000).contains(milliseconds) { commitTime.record(milliseconds) }
      }
    }
  }

  /// The time until a request of another server is answered.
  static func handling(_ request: RaftRequest) -> MetricSample? {
    switch request {
    case .appendEntries(let request): request.isHeartbeat ? heartbeat : append
    case .requestVote: registry.sample("raft.rpc.requestVote")
    case .installSnapshot: registry.sample("raft.rpc.installSnapshot")
    case .requestPreVote, .timeoutNow, .survey, .fetch: nil
    }
  }

  /// The time until a follower has answered.
  static func roundTrip(_ context: RequestContext, to peer: ServerID) -> MetricSample? {
    let name: String? =
      switch context {
      case .heartbeat: "raft.replication.heartbeat"
      case .append: "raft.replication.appendEntries.rpc"
      case .snapshot: "raft.replication.installSnapshot"
      case .vote, .preVote, .timeoutNow, .survey, .fetch: nil
      }
    return name.map { registry.sample($0, [MetricLabel("peer_id", peer)]) }
  }
}

/// The fraction of time that a thread is busy, from 0 to 1, recorded at most once a second.
struct Saturation {
  private let sample: MetricSample
  private var since = MetricClock.now
  private var busy: UInt64 = 0

  init(thread: String) { sample = MetricsRegistry.shared.sample("raft.thread.\(thread).saturation") }

  /// - Returns: whether a value was recorded.
  @discardableResult
  mutating func worked(since start: UInt64) -> Bool {
    let now = MetricClock.now
    busy &+= now &- start
    guard now &- since >= 1_000_000_000 else { return false }
    sample.record(Double(busy) / Double(now &- since))
    since = now
    busy = 0
    return true
  }
}

/// Derives metrics from how a replica changes between two turns of the consensus thread.
struct ReplicaMeter {
  private let registry = MetricsRegistry.shared
  private var saturation = Saturation(thread: "main")
  private var role: RaftStatus.State?
  /// When this server won its election, until it has applied the entries of earlier terms.
  private var electedAt: UInt64?

  mutating func turnEnded(_ replica: Replica, since start: UInt64) {
    if role != replica.role { change(to: replica.role, at: start) }
    if let electedAt, replica.reportedLeader {
      registry.counter("raft.barrier").increment()
      registry.sample("leader.barrier").record(since: electedAt)
      self.electedAt = nil
    }
    guard saturation.worked(since: start) else { return }
    for peer in replica.peers { registry.sample("raft.leader.lastContact").record(peer.lastContact / .milliseconds(1)) }
  }

  private mutating func change(to new: RaftStatus.State, at time: UInt64) {
    if role == .follower, new == .candidate { registry.counter("raft.transition.heartbeat_timeout").increment() }
    registry.counter("raft.state.\(new.rawValue.lowercased())").increment()
    role = new
    electedAt = new == .leader ? time : nil
  }
}

extension RaftNode {
  /// When the oldest entry of the log on disk was appended; nil if that is unknown. Reads from the disk.
  package var oldestEntryTime: WallTime? {
    let log = storage.log.recovered()
    guard !log.isEmpty else { return nil }
    // The entry that bootstraps a cluster has no time.
    let entries = try? storage.log.entries(
      first: log.baseIndex + 1, last: min(log.baseIndex + 4, log.lastIndex), bytesMax: 4096)
    return entries?.first { $0.appendedAt.seconds > 0 }?.appendedAt
  }
}
