import Logging
import Model
import ProconsulRaft
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// The history of keys on disk, beside the snapshots (wire/snapshot.md, "The history of keys").
///
/// It is written before each snapshot, and the log after that snapshot yields the later changes again. No failure here fails
/// anything else: the file is removed, and the history is shorter after the next start.
package final class HistoryFile: Sendable {
  private static let failures = MetricsRegistry.shared.counter("kvs.history.failures")

  private let disk: any Disk
  private let folder: String
  private let logger: Logger
  /// Held while the file is replaced or read.
  private let access = Mutex(())

  private var path: String { folder + "/kv-history" }
  private var newPath: String { path + ".new" }

  package init(dataDirectory: String, disk: any Disk = FileSystemDisk(), logger: Logger) {
    self.disk = disk
    folder = dataDirectory + "/raft"
    self.logger = logger
  }

  /// - Parameter current: the history, and an index through which it is complete. It is called under the lock, so an older
  ///   history never replaces a newer one.
  func save(_ current: () -> (history: KeyHistory, index: UInt64)) {
    replace { append in
      let (history, index) = current()
      try HistoryFrame.write(history, through: index, to: append)
    }
  }

  /// The kept changes up to a snapshot; none unless the file reaches that far.
  func load(upTo index: UInt64) -> [ChangeLog] {
    access.withLock { _ in
      do {
        guard try disk.exists(path) else { return [] }
        let file = try disk.open(path, .read)
        defer { file.close() }
        return try HistoryFrame.read(file, upTo: index)
      } catch {
        report("cannot read the history of keys, which now begins at the last snapshot", error)
        return []
      }
    }
  }

  func replace(_ write: (_ append: ([UInt8]) throws -> Void) throws -> Void) {
    access.withLock { _ in
      do {
        let file = try disk.open(newPath, .create)
        defer { file.close() }
        var size: UInt64 = 0
        try write { bytes in
          try file.write(bytes, at: size)
          size += UInt64(bytes.count)
        }
        try file.synchronize()
        try disk.rename(newPath, to: path)
        try disk.synchronizeDirectory(folder)
      } catch {
        report("cannot store the history of keys, so a restart would lose it", error)
        // That frees their space for the log, and the old file may hold values that were purged since.
        for path in [newPath, path] { try? disk.remove(path) }
      }
    }
  }

  private func report(_ message: Logger.Message, _ error: any Error) {
    Self.failures.increment()
    logger.error(message, metadata: ["error": "\(error)"])
  }

  /// For sending it to another server; nil if there is none. It does not wait for a replacement in progress.
  func open() -> (any DiskFile)? { try? disk.open(path, .read) }

  var exists: Bool { (try? disk.exists(path)) ?? false }

  func remove() { access.withLock { _ in _ = try? disk.remove(path) } }
}
