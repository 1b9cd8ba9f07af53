import Model
import ProconsulSnapshotArchive

/// What a snapshot agent says about itself, in its check and its metrics. A pure core: time is passed in.
struct BackupStatus: Sendable {
  /// When this instance got the lock; nil while it stands by.
  var leadingSince: Timestamp?
  /// The newest archive that it saved, or found in the stores.
  var newest: ArchiveID?
  var saved: Backup.Saved?
  /// Why the last attempt has failed. It outlasts the lock, or a lone instance that gives it up would look healthy.
  var problem: String?
  var failures = 0
  /// Why it cannot even wait for the lock.
  var lockProblem: String?
  /// The outcome of the last drill; nil before the first.
  var drill: (status: CheckStatus, output: String)?
  var drillPassedAt: Timestamp?
  var drillFailures = 0
  /// An archive that was named by a clock that ran ahead, and when that was noticed.
  var misdated: (id: ArchiveID, noticedAt: Timestamp)?

  /// When `newest` was taken, at the latest.
  private var newestTime: Timestamp? { misdated?.id == newest ? misdated?.noticedAt : newest?.time }

  /// Pulls the times that are in the future back to the present. After the clock is set back, they would otherwise put
  /// off drills and hide an overdue snapshot.
  mutating func correctTimes(now: Timestamp) {
    leadingSince = leadingSince.map { min($0, now) }
    drillPassedAt = drillPassedAt.map { min($0, now) }
    if let newest, let newestTime, newestTime > now { misdated = (newest, now) }
  }

  /// Whether a drill should follow the snapshot that was just saved. A failed drill is repeated after the next
  /// snapshot.
  func isDrillDue(interval: GoDuration, now: Timestamp) -> Bool {
    guard interval != .zero else { return false }
    guard let drillPassedAt, drill?.status == .passing else { return true }
    // Snapshot times vary slightly, so a comparison with the full interval would often miss by a moment.
    return now.since(drillPassedAt).duration >= interval.duration * 0.9
  }

  struct Check {
    let id: String
    let name: String
    let status: CheckStatus
    var output = ""
  }

  /// The checks to register. The first shows that the instance is running. The first two have the same names as in
  /// Consul, because monitoring relies on those names.
  func checks(interval: GoDuration, now: Timestamp) -> [Check] {
    var checks = [Check(id: "alive", name: "Consul Snapshot Agent Alive", status: .passing)]
    if let (status, output) = check(interval: interval, now: now) {
      checks.append(Check(id: "saving", name: "Consul Snapshot Agent Saving Snapshots", status: status, output: output))
    }
    if let (status, output) = drill, leadingSince != nil {
      checks.append(Check(id: "drill", name: "Consul Snapshot Agent Restore Drill", status: status, output: output))
    }
    return checks
  }

  /// Nil for an instance that stands by without a problem.
  func check(interval: GoDuration, now: Timestamp) -> (status: CheckStatus, output: String)? {
    let last = newest.map { "Last good snapshot: \($0.fileName), taken at \(Timestamp(seconds: $0.time.seconds))" }
    let text = last ?? "No snapshot has been saved yet"
    if let problem = problem ?? lockProblem { return (.critical, "\(problem)\n\(text)") }
    guard let leadingSince else { return nil }
    // An attempt that hangs reports no error.
    let waited = now.since(max(newestTime ?? leadingSince, leadingSince)).duration
    if waited > interval.duration * 2 + .seconds(60) { return (.critical, "A snapshot is overdue\n\(text)") }
    if let failure = saved?.deletionFailures.first { return (.warning, "\(failure)\n\(text)") }
    return (newest == nil ? .warning : .passing, text)
  }

  /// How long to wait for the next snapshot. A restart takes none early, so restarts cannot push the good ones out.
  func delay(interval: GoDuration, now: Timestamp) -> Duration {
    guard let age = newest.map({ now.since($0.time) }), age >= .zero else { return .zero }
    return max(interval.duration - age.duration, .zero)
  }

  /// In the text format of Prometheus.
  var metrics: String {
    let all: [(name: String, type: String, help: String, value: Int64)] = [
      ("leader", "gauge", "Whether this instance has the lock.", leadingSince == nil ? 0 : 1),
      (
        "last_success_timestamp_seconds", "gauge", "When the last good snapshot was taken; 0 if none is known.",
        newestTime?.unixSeconds ?? 0
      ),
      (
        "last_index", "gauge", "Raft index of the last snapshot that this instance saved.",
        Int64(clamping: saved?.index ?? 0)
      ),
      (
        "last_size_bytes", "gauge", "Size of the state in the last saved snapshot, before compression.",
        saved?.size ?? 0
      ),
      ("failures_total", "counter", "Failed attempts to save a snapshot.", Int64(failures)),
      (
        "deletion_failures", "gauge", "Failures to delete old snapshots after the last save.",
        Int64(saved?.deletionFailures.count ?? 0)
      ),
      (
        "last_drill_success_timestamp_seconds", "gauge", "When this instance's last drill passed; 0 if none has.",
        drillPassedAt?.unixSeconds ?? 0
      ),
      ("drill_failures_total", "counter", "Failed drills.", Int64(drillFailures)),
    ]
    return all.map { metric in
      let name = "consul_snapshot_agent_" + metric.name
      return "# HELP \(name) \(metric.help)\n# TYPE \(name) \(metric.type)\n\(name) \(metric.value)\n"
    }.joined()
  }
}
