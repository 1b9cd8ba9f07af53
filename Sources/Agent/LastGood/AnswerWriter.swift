import Logging
import Model
import NIOCore
import ProconsulFiles
import ProconsulKernel
import ProconsulSystem
import ProconsulTelemetry
import Synchronization

/// Seals the answers and writes their file on a dedicated thread. A failure here never fails a read.
final class AnswerWriter: Sendable {
  private struct State {
    var cluster: KnownCluster
    var unsealed: [ObjectIdentifier: (entry: CacheEntry, result: UntypedResult, label: SealedAnswer)] = [:]
    var sealedBytes = 0
    var isBusy = false
    var needsWriting = false
    /// Whether the file may hold answers that their token is no longer allowed to read.
    var isFileSuspect = false
    var nextWrite = NIODeadline.distantPast
    var hasFailed = false
  }

  /// The whole file is written each time, so a large one is written less often.
  private static let bytesPerSecond = 64 << 10
  private static let failures = MetricsRegistry.shared.counter("last_good.failures")

  let archive: AnswerArchive
  /// The number of restarts. It is written before the agent serves any request, so no two processes share a number
  /// unless that write fails.
  let restarts: UInt64
  private let logger: Logger
  private let worker = WorkerThread(name: "last-good")
  private let state: Mutex<State>

  init(_ settings: LastGoodSettings, logger: Logger) {
    self.logger = logger
    let file = Self.read(settings, logger)
    archive = AnswerArchive(settings, file)
    state = Mutex(State(cluster: file?.cluster ?? KnownCluster()))
    restarts = file.map { $0.restarts &+ 1 } ?? 0
    if file != nil || !settings.isEnabled || !settings.persists { write(settings) }
  }

  private static func read(_ settings: LastGoodSettings, _ logger: Logger) -> AnswerFile? {
    guard settings.isEnabled, settings.persists, let path = settings.path, FileSystem.exists(path) else { return nil }
    do {
      // An earlier process may have had a higher limit.
      let file = try AnswerFile(bytes: try Files.read(path, limit: max(settings.sizeMax, 1 << 30)))
      return file.scope == settings.scope ? file : nil
    } catch {
      failures.increment()
      logger.warning(
        "cannot read the last good answers, starting without them", metadata: ["path": "\(path)", "error": "\(error)"])
      return nil
    }
  }

  var cluster: KnownCluster {
    get { state.withLock { $0.cluster } }
    set { state.withLock { if exchange(&$0.cluster, with: newValue) != newValue { $0.needsWriting = true } } }
  }

  func add(_ result: UntypedResult, of entry: CacheEntry, label: SealedAnswer) {
    state.withLock { state in
      state.unsealed[ObjectIdentifier(entry)] = (entry, result, label)
      state.isFileSuspect = true
    }
  }

  /// - Parameter isUrgent: whether the file contains data that must be removed from it.
  func setNeedsWriting(isUrgent: Bool = false) {
    state.withLock { state in
      state.needsWriting = true
      guard isUrgent else { return }
      state.nextWrite = .distantPast
      state.isFileSuspect = true
    }
  }

  /// Whether more than `size` bytes have been sealed since this method last returned true.
  func hasSealed(moreThan size: Int) -> Bool {
    state.withLock { $0.sealedBytes > size && exchange(&$0.sealedBytes, with: 0) > 0 }
  }

  /// Seals the changed answers, and writes the file if a write is due.
  ///
  /// - Parameter settings: read only once the write has begun, because a reload may have requested that write.
  func proceed(_ settings: @escaping @Sendable () -> LastGoodSettings) {
    guard state.withLock({ ($0.needsWriting || !$0.unsealed.isEmpty) && !exchange(&$0.isBusy, with: true) }) else {
      return
    }
    worker.run { [self] in
      let isDue = state.withLock { $0.nextWrite <= .now() && exchange(&$0.needsWriting, with: false) }
      seal()
      if isDue { write(settings()) }
      state.withLock { $0.isBusy = false }
    }
  }

  func sweep(now: Int) {
    worker.run { [self] in
      state.withLock { archive.sweep(now: now, sparing: Set($0.unsealed.values.map(\.entry.options.token))) }
    }
  }

  func finish(_ settings: LastGoodSettings) {
    worker.runAndWait { [self] in
      seal()
      write(settings)
    }
  }

  private func seal() {
    for (entry, result, label) in state.withLock({ exchange(&$0.unsealed, with: [:]) }).values {
      let size = archive.put(entry.stored(result), to: entry.storedName, token: entry.options.token, label: label)
      state.withLock { $0.sealedBytes += size }
    }
  }

  private func write(_ settings: LastGoodSettings) {
    guard let path = settings.path else { return }
    guard settings.isEnabled, settings.persists else {
      try? FileSystem.removeFile(path)
      return
    }
    let isOldFileSuspect = state.withLock { exchange(&$0.isFileSuspect, with: !$0.unsealed.isEmpty) }
    var file = archive.file
    file.scope = settings.scope
    file.cluster = cluster
    file.restarts = restarts
    let temporary = path + ".tmp"
    let size = file.answers.reduce(0) { $0 + $1.size }
    state.withLock { $0.nextWrite = .now() + .seconds(1 + Int64(size / Self.bytesPerSecond)) }
    do {
      let output = try OpenFile(temporary, .overwrite, permissions: 0o600)
      try file.write { try output.write($0) }
      try output.synchronize()
      try FileSystem.move(temporary, to: path)
      state.withLock { $0.hasFailed = false }
    } catch {
      Self.failures.increment()
      try? FileSystem.removeFile(temporary)
      if isOldFileSuspect { try? FileSystem.removeFile(path) }
      let isFirst = state.withLock { state in
        state.needsWriting = true
        return !exchange(&state.hasFailed, with: true)
      }
      guard isFirst else { return }
      logger.error(
        "cannot store the last good answers, so a restart may lose them",
        metadata: ["path": "\(path)", "error": "\(error)"])
    }
  }
}
