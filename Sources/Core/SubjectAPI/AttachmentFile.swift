package import Logging
package import ProconsulRaft
package import ProconsulTelemetry
import Synchronization

/// Data that a subject keeps in a file next to the snapshots. Servers can run without it.
package struct SnapshotAttachment: Sendable {
  /// The name of the file in the `raft` subdirectory of the data directory.
  let fileName: String
  /// A description of the contents, for log messages.
  let content: String
  let failures: MetricCounter

  package init(fileName: String, content: String, failures: MetricCounter) {
    self.fileName = fileName
    self.content = content
    self.failures = failures
  }
}

/// The file of a `SnapshotAttachment`. Failures never propagate: they are logged, and the file counts as absent.
package final class AttachmentFile: Sendable {
  private let attachment: SnapshotAttachment
  private let disk: any Disk
  private let folder: String
  private let logger: Logger
  /// The log index that the file is known to reach. Its lock is held while the file is replaced or read.
  private let lastIndex = Mutex<UInt64>(0)

  private var path: String { folder + "/" + attachment.fileName }
  private var newPath: String { path + ".new" }

  package init(
    _ attachment: SnapshotAttachment, dataDirectory: String, disk: any Disk = FileSystemDisk(), logger: Logger
  ) {
    self.attachment = attachment
    self.disk = disk
    folder = dataDirectory + "/raft"
    self.logger = logger
  }

  /// - Returns: nil if there is no file, or if it cannot be decoded.
  package func read<Value: Sendable>(_ decode: (any DiskFile) throws -> Value) -> Value? {
    lastIndex.withLock { _ in
      do {
        guard try disk.exists(path) else { return nil }
        let file = try disk.open(path, .read)
        defer { file.close() }
        return try decode(file)
      } catch {
        report("cannot read \(attachment.content), so it now begins at the last snapshot", error)
        return nil
      }
    }
  }

  package typealias Content = (_ append: ([UInt8]) throws -> Void) throws -> Void

  /// Stores this server's own data, unless the file already reaches a later index. Such a file came from the leader,
  /// and may be waiting for its snapshot to be restored.
  ///
  /// - Parameters:
  ///   - index: the log index up to which the data is complete.
  ///   - content: called under the lock.
  package func update(through index: UInt64, _ content: Content) {
    lastIndex.withLock { lastIndex in
      if index >= lastIndex { lastIndex = store(content) ? index : 0 }
    }
  }

  /// Stores what the leader has sent with a snapshot.
  package func replace(forSnapshotAt index: UInt64, _ content: Content) {
    lastIndex.withLock { $0 = store(content) ? index : 0 }
  }

  /// - Returns: false if the write failed, in which case no file remains.
  private func store(_ content: Content) -> Bool {
    do {
      let file = try disk.open(newPath, .create)
      defer { file.close() }
      var size: UInt64 = 0
      try content { bytes in
        try file.writePaced(bytes, at: size)
        size += UInt64(bytes.count)
      }
      try file.synchronize()
      try disk.rename(newPath, to: path)
      try disk.synchronizeDirectory(folder)
      return true
    } catch {
      report("cannot store \(attachment.content), so a restart would lose it", error)
      // Removing both files frees space for the log, and the old file may hold data that was meant to be erased.
      for path in [newPath, path] { try? disk.remove(path) }
      return false
    }
  }

  private func report(_ message: Logger.Message, _ error: any Error) {
    attachment.failures.increment()
    logger.error(message, metadata: ["error": "\(error)"])
  }

  /// Opens the file to send it to another server; nil if there is none. Does not wait for a replacement in progress.
  package func open() -> (any DiskFile)? { try? disk.open(path, .read) }

  package var exists: Bool { (try? disk.exists(path)) ?? false }

  package func remove() {
    lastIndex.withLock { lastIndex in
      lastIndex = 0
      try? disk.remove(path)
    }
  }
}
