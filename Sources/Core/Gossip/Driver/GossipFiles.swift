import Logging
import NIOPosix

/// Writes the files of a pool, in order, on its own thread.
final class GossipFiles: Sendable {
  private let thread: NIOThreadPool
  private let ownsThread: Bool
  private let snapshot: SnapshotFile?
  private let keep: (@Sendable ([String]) -> String?)?
  private let logger: Logger

  /// - Parameter host: lends its thread, and is closed later.
  init(
    snapshotPath: String?, persistKeys: (@Sendable ([String]) -> String?)?, logger: Logger,
    beside host: GossipFiles? = nil
  ) {
    thread = host?.thread ?? NIOThreadPool(numberOfThreads: 1)
    ownsThread = host == nil
    snapshot = snapshotPath.map { SnapshotFile($0) }
    keep = persistKeys
    self.logger = logger
    if ownsThread { thread.start() }
  }

  /// Persists the keys. `done` receives the error, nil on success or if there is no keyring file, on any thread.
  func persistKeys(_ texts: [String], _ done: @escaping @Sendable (_ problem: String?) -> Void) {
    guard let keep else { return done(nil) }
    thread.submit { state in
      if case .active = state { done(keep(texts)) } else { done("\(GossipError.notRunning)") }
    }
  }

  /// What the last run saved; nil if the pool has no snapshot file. A damaged file is rewritten with its valid lines.
  ///
  /// - Throws: `file`.
  func loadSnapshot(rejoinsAfterLeave: Bool) throws(GossipError) -> SerfSnapshot? {
    guard let path = snapshot?.path else { return nil }
    var found = SerfSnapshot(try SnapshotFile.read(path), rejoinsAfterLeave: rejoinsAfterLeave)
    guard found.damagedLines > 0 else { return found }
    logger.warning(
      "ignoring parts of a damaged file; the agent may need retry_join to find its cluster again",
      metadata: [
        "file": "\(path)", "reason": "invalid or incomplete lines: \(found.damagedLines)",
        "known_members": "\(found.alive.count)",
      ])
    // Otherwise the next line would be appended to an incomplete one, and be lost with it.
    let text = found.text
    found.byteCount = text.count
    replaceSnapshot(text)
    return found
  }

  func appendSnapshot(_ bytes: [UInt8]) {
    write { (file) throws(GossipError) in try file.append(bytes) }
  }

  func replaceSnapshot(_ bytes: [UInt8]) {
    write { (file) throws(GossipError) in try file.replace(bytes) }
  }

  private func write(_ body: @escaping @Sendable (SnapshotFile) throws(GossipError) -> Void) {
    guard let snapshot else { return }
    let logger = logger
    thread.submit { _ in
      do throws(GossipError) {
        try body(snapshot)
      } catch {
        logger.error("failed to write gossip snapshot", metadata: ["error": "\(error)"])
      }
    }
  }

  /// Runs blocking work off the event loops.
  func run<T: Sendable>(_ body: @escaping @Sendable () -> T) async -> T? {
    try? await thread.runIfActive(body)
  }

  /// Finishes pending writes and ends the thread.
  func close() async {
    // Work runs in order: once this is done, so is everything before it.
    try? await thread.runIfActive {}
    if ownsThread { try? await thread.shutdownGracefully() }
  }
}
