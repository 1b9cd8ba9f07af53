package import Logging
package import NIOCore
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// Work that every server does, whether it leads or not. It may keep values in the state that are not replicated.
package protocol ServerTask: Sendable {
  /// Starts the task's timers.
  func start(on loop: any EventLoop)
  /// Stops the task, and returns once it has finished all writes.
  func stop()
  /// The configuration was reloaded. It is never called during a restore.
  func reload(_ settings: Components)
  /// The state has reached this log index. Called after each batch and each restore, on the thread that applies commands.
  func applied(through index: UInt64)
  /// A snapshot's content was written. Called on the thread that wrote it, which it may block.
  func snapshotWritten()
  /// Adds the values that snapshots do not contain to the tables that are about to become the state. It may block.
  func restore(into tables: inout Tables, snapshotIndex: UInt64)
  func recordMetrics(in registry: MetricsRegistry)
}

/// The inputs from which subjects create their server tasks.
package struct ServerTaskContext: Sendable {
  package let store: StateStore
  /// The `SubjectSettings` of all subjects, by their types.
  package let settings: Components
  /// The file of `Subject.snapshotAttachment`; nil on a server without a data directory.
  package let attachment: AttachmentFile?

  /// Creates an attachment file that is not sent to other servers; returns nil on a server without a data directory.
  package let localFile: @Sendable (SnapshotAttachment) -> AttachmentFile?
  /// The throttles that the server enforces.
  package let throttles: ThrottleEnforcer
  package let logger: Logger

  package init(
    store: StateStore, settings: Components = Components(), attachment: AttachmentFile? = nil,
    localFile: @escaping @Sendable (SnapshotAttachment) -> AttachmentFile? = { _ in nil },
    throttles: ThrottleEnforcer = ThrottleEnforcer(), logger: Logger = Logger(label: "server")
  ) {
    self.logger = logger
    self.throttles = throttles
    self.localFile = localFile
    self.store = store
    self.settings = settings
    self.attachment = attachment
  }
}

extension ServerTask {
  package func start(on loop: any EventLoop) {}
  package func stop() {}
  package func reload(_ settings: Components) {}
  package func applied(through index: UInt64) {}
  package func snapshotWritten() {}
  package func restore(into tables: inout Tables, snapshotIndex: UInt64) {}
}
