import Dispatch
import Glibc
import Logging
import Synchronization

/// Converts the signals that end a process to task cancellation, for commands that have to clean up.
enum Interrupts {
  /// Is told the signal. Nil while no work runs.
  private static let listener = Mutex<(@Sendable (Int32) -> Void)?>(nil)
  /// Kept for the life of the process.
  private static let hangupSources = Mutex<[any DispatchSourceSignal]>([])

  /// Runs `work` and cancels it when a signal arrives, or the reader of the output is gone. After `SIGHUP` and `SIGPIPE` the
  /// process then ends by that signal, as shells expect.
  static func cancelling<Result: Sendable>(
    _ work: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    let task = Task { try await work() }
    let fatal = LastSignal()
    let interrupt: @Sendable (Int32) -> Void = { number in
      if [SIGHUP, SIGPIPE].contains(number) { fatal.number.store(number, ordering: .relaxed) }
      task.cancel()
    }
    listener.withLock { $0 = interrupt }
    // `nohup` and `onHangup` have already said what that signal means.
    let numbers = [SIGINT, SIGTERM] + (hasDefaultAction(SIGHUP) ? [SIGHUP] : [])
    let sources = numbers.map { number in source(of: number) { interrupt(number) } }
    defer {
      listener.withLock { $0 = nil }
      for source in sources { source.cancel() }
      for number in numbers { signal(number, SIG_DFL) }
      if case let number = fatal.number.load(ordering: .relaxed), number != 0 { end(by: number) }
    }
    return try await withTaskCancellationHandler {
      try await task.value
    } onCancel: {
      task.cancel()
    }
  }

  /// Ends the process like other tools in `… | head -1`, after the work has cleaned up.
  static func outputClosed() {
    guard let listener = listener.withLock({ $0 }) else { return end(by: SIGPIPE) }
    listener(SIGPIPE)
  }

  /// For commands that run as services, to which `systemctl reload` sends `SIGHUP`: from now on it does not end the process.
  static func onHangup(_ handler: @escaping @Sendable () -> Void) {
    hangupSources.withLock { $0.append(source(of: SIGHUP, handler)) }
  }

  /// The same for those that have no configuration files.
  static func ignoreHangups(_ logger: Logger) {
    onHangup { logger.info("caught SIGHUP; there is nothing to reload") }
  }

  private final class LastSignal: Sendable {
    let number = Atomic<Int32>(0)
  }

  private static func source(of number: Int32, _ handler: @escaping @Sendable () -> Void) -> any DispatchSourceSignal {
    signal(number, SIG_IGN)
    let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
    source.setEventHandler(handler: handler)
    source.activate()
    return source
  }

  private static func hasDefaultAction(_ number: Int32) -> Bool {
    var action = sigaction()
    sigaction(number, nil, &action)
    return action.__sigaction_handler.sa_handler == nil
  }

  private static func end(by number: Int32) {
    signal(number, SIG_DFL)
    // The threads of the concurrency runtime block signals.
    var signals = sigset_t()
    sigemptyset(&signals)
    sigaddset(&signals, number)
    pthread_sigmask(SIG_UNBLOCK, &signals, nil)
    raise(number)
  }
}
