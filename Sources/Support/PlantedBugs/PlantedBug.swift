#if DEBUG
  import ProconsulSystem
#endif

/// A bug that tests switch on with `PROCONSUL_PLANTED_BUG`, to show that their checks find it (docs/internals/rig.md).
///
/// Only unoptimised builds contain these bugs. In a release, `isActive` is the constant false.
package enum PlantedBug: String, Sendable {
  /// Raft acknowledges entries that it has not synced.
  case missingSync = "missing-sync"
  /// A session gets a lock that another one holds.
  case stolenLock = "stolen-lock"
  /// The history of keys lacks some changes.
  case skippedChange = "skipped-change"
  /// Subscribers miss the events that remove an instance.
  case lostStreamEvent = "lost-stream-event"
  /// A client agent never revalidates a token.
  case staleToken = "stale-token"
  /// A server does not store the keys below `lost/`.
  case lostWrite = "lost-write"
  /// Damage at the end of the log passes for a write that was never acknowledged.
  case damageAsTornWrite = "damage-as-torn-write"
  /// A server that has lost entries or votes takes part in elections like any other.
  case forgetfulVoter = "forgetful-voter"
  /// Servers do not fetch entries from each other while they have no leader.
  case noRepair = "no-repair"

  #if DEBUG
    /// A simulation plants a bug for its own task.
    @TaskLocal package static var planted = CurrentProcess.variable("PROCONSUL_PLANTED_BUG").flatMap(
      Self.init(rawValue:))

    package var isActive: Bool { self == Self.planted }
  #else
    @inline(__always) package var isActive: Bool { false }
  #endif
}
