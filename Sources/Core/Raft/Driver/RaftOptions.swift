package import Logging

/// Options of one server.
package struct RaftOptions: Sendable {
  package var id: ServerID
  package var address: ServerAddress
  package var settings: RaftSettings
  package var snapshots: SnapshotPolicy
  package var limits: RaftLimits
  /// Configuration to bootstrap with if there is no state. Nil: wait for a leader to make contact.
  package var bootstrap: RaftConfiguration?
  package var logger: Logger
  /// Wall clock for `AppendedAt`.
  package var wallClock: @Sendable () -> WallTime
  /// Seed of election timeouts.
  package var seed: UInt64

  package init(
    id: ServerID, address: ServerAddress, settings: RaftSettings = RaftSettings(),
    snapshots: SnapshotPolicy = SnapshotPolicy(), limits: RaftLimits = RaftLimits(),
    bootstrap: RaftConfiguration? = nil, logger: Logger = Logger(label: "raft"),
    wallClock: @escaping @Sendable () -> WallTime = SystemClock.wallTime,
    seed: UInt64 = UInt64.random(in: 0...UInt64.max)
  ) {
    self.id = id
    self.address = address
    self.settings = settings
    self.snapshots = snapshots
    self.limits = limits
    self.bootstrap = bootstrap
    self.logger = logger
    self.wallClock = wallClock
    self.seed = seed
  }
}

/// When to take snapshots, and how much of the log to keep afterwards.
package struct SnapshotPolicy: Sendable, Equatable {
  /// Number of applied entries that trigger a new snapshot. Higher: less work; lower: shorter replay.
  package var threshold: UInt64
  /// How often (1 … 2 times this) to check the threshold.
  package var interval: Duration
  /// Entries that stay in the log for followers that lag slightly.
  package var trailingEntries: UInt64
  /// Log size in bytes that triggers a snapshot early; at most half of it is kept afterwards.
  package var logBytesMax: Int
  /// False: compact the log without storing a snapshot. For logs in memory; if a follower needs a snapshot, one is taken on
  /// demand.
  package var storesSnapshots: Bool

  package init(
    threshold: UInt64 = 16384, interval: Duration = .seconds(30), trailingEntries: UInt64 = 10240,
    logBytesMax: Int = 1 << 30, storesSnapshots: Bool = true
  ) {
    self.threshold = threshold
    self.interval = interval
    self.trailingEntries = trailingEntries
    self.logBytesMax = logBytesMax
    self.storesSnapshots = storesSnapshots
  }

  /// For `agent -dev`: nothing on disk and little in memory.
  package static let inMemory = SnapshotPolicy(logBytesMax: 8 << 20, storesSnapshots: false)
}

/// Limits for memory and batches.
package struct RaftLimits: Sendable, Equatable {
  /// Entries and bytes in one write to the log.
  package var batchEntriesMax: Int
  package var batchBytesMax: Int
  /// Bytes of a single entry.
  package var entryBytesMax: Int
  /// Bytes of committed entries queued for the state machine; further ones are read from the log later.
  package var applyBytesMax: Int
  /// Bytes of recent entries kept in memory for followers.
  package var cacheBytesMax: Int
  /// The pace at which stored files are verified, and the pause between two passes.
  package var scrubBytesPerSecond = 2 << 20
  package var scrubInterval = Duration.seconds(30)

  package init(
    batchEntriesMax: Int = 1024, batchBytesMax: Int = 4 << 20, entryBytesMax: Int = 256 << 20,
    applyBytesMax: Int = 32 << 20, cacheBytesMax: Int = 2 << 20
  ) {
    self.batchEntriesMax = batchEntriesMax
    self.batchBytesMax = batchBytesMax
    self.entryBytesMax = entryBytesMax
    self.applyBytesMax = applyBytesMax
    self.cacheBytesMax = cacheBytesMax
  }
}
