import Logging
import Model
import NIOCore
import ProconsulFiles
import ProconsulSystem
import ProconsulTelemetry
import Synchronization

/// Seals the answers and writes their file, on a thread of its own. No failure here fails a read.
final class AnswerWriter: Sendable {
  private struct State {
    var servers: [String]
    var hasLeft = false
    var isBusy = false
    var needsWriting = false
    var nextWrite = NIODeadline.distantPast
    var sweeps = 0
    var hasFailed = false
  }

  /// The whole file is written each time, so a large one is written less often.
  private static let bytesPerSecond = 64 << 10
  /// Without changes, the file is written with every so many sweeps, for the times of confirmation.
  private static let sweepsPerWrite = 5
  private static let failures = MetricsRegistry.shared.counter("last_good.failures")

  let store: AnswerStore
  private let settings: LastGoodSettings
  private let logger: Logger
  private let worker = WorkerThread(name: "last-good")
  private let state: Mutex<State>

  init(_ settings: LastGoodSettings, logger: Logger) {
    self.settings = settings
    self.logger = logger
    let file = Self.read(settings, logger)
    store = AnswerStore(settings, file)
    state = Mutex(State(servers: file?.servers ?? []))
  }

  private static func read(_ settings: LastGoodSettings, _ logger: Logger) -> AnswerFile? {
    guard let path = settings.path, FileSystem.exists(path) else { return nil }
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

  var serverAddresses: [String] { state.withLock { $0.servers } }

  /// An empty list changes nothing: a restarted agent knows no server at first.
  func remember(servers: [String]) {
    state.withLock { state in
      guard !state.hasLeft, !servers.isEmpty, servers != state.servers else { return }
      state.servers = servers
      state.needsWriting = true
    }
  }

  func forgetServers() {
    state.withLock { state in
      state.hasLeft = true
      state.servers = []
    }
  }

  /// Seals what has changed, and writes the file if it is time.
  func proceed(sweeping: Bool, now: Int) {
    guard sweeping || store.hasNews || state.withLock({ $0.needsWriting }) else { return }
    guard state.withLock({ !exchange(&$0.isBusy, with: true) }) || sweeping else { return }
    worker.run { [self] in
      store.sealChanges()
      if sweeping { store.sweep(now: now) }
      let hasChanged = store.takeChange()
      let isDue = state.withLock { state in
        if sweeping { state.sweeps += 1 }
        if hasChanged || (sweeping && state.sweeps.isMultiple(of: Self.sweepsPerWrite)) { state.needsWriting = true }
        return state.nextWrite <= .now() && exchange(&state.needsWriting, with: false)
      }
      if isDue { write() }
      state.withLock { $0.isBusy = false }
    }
  }

  func finish(now: Int) {
    worker.runAndWait { [self] in
      store.sweep(now: now)
      write()
    }
  }

  private func write() {
    guard let path = settings.path else { return }
    var file = store.file
    file.scope = settings.scope
    file.servers = serverAddresses
    let temporary = path + ".tmp"
    let pause = TimeAmount.seconds(1 + Int64(store.usage.size / Self.bytesPerSecond))
    state.withLock { $0.nextWrite = .now() + pause }
    do {
      let output = try OpenFile(temporary, .overwrite, permissions: 0o600)
      try file.write { try output.write($0) }
      try output.synchronize()
      try FileSystem.move(temporary, to: path)
      state.withLock { $0.hasFailed = false }
    } catch {
      Self.failures.increment()
      // The old file may hold what a deleted token has read.
      for path in [temporary, path] { try? FileSystem.removeFile(path) }
      let isFirst = state.withLock { state in
        state.needsWriting = true
        return !exchange(&state.hasFailed, with: true)
      }
      guard isFirst else { return }
      logger.error(
        "cannot store the last good answers, so a restart would lose them",
        metadata: ["path": "\(path)", "error": "\(error)"])
    }
  }
}
