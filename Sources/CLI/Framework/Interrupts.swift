import Logging
import ProconsulSystem
import Synchronization

/// Converts the signals that end a process to task cancellation, for commands that have to clean up.
enum Interrupts {
  /// Is told the signal. Nil while no work runs.
  private static let listener = Mutex<(@Sendable (Signal) -> Void)?>(nil)
  /// Kept for the life of the process.
  private static let hangupTraps = Mutex<[SignalTrap]>([])

  /// Runs `work` and cancels it when a signal arrives, or the reader of the output is gone. After `SIGHUP` and `SIGPIPE` the
  /// process then ends by that signal, as shells expect.
  static func cancelling<Result: Sendable>(
    _ work: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    let task = Task { try await work() }
    let fatal = Mutex<Signal?>(nil)
    let interrupt: @Sendable (Signal) -> Void = { signal in
      if [.hangup, .brokenPipe].contains(signal) { fatal.withLock { $0 = signal } }
      task.cancel()
    }
    listener.withLock { $0 = interrupt }
    // `nohup` and `onHangup` have already said what that signal means.
    let signals: [Signal] = [.interrupt, .terminate] + (Signal.hangup.hasDefaultAction ? [.hangup] : [])
    let traps = signals.map { signal in signal.trap { interrupt(signal) } }
    defer {
      listener.withLock { $0 = nil }
      for trap in traps { trap.remove() }
      fatal.withLock { $0 }?.endProcess()
    }
    return try await withTaskCancellationHandler {
      try await task.value
    } onCancel: {
      task.cancel()
    }
  }

  /// Ends the process like other tools in `… | head -1`, after the work has cleaned up.
  static func outputClosed() {
    guard let listener = listener.withLock({ $0 }) else { return Signal.brokenPipe.endProcess() }
    listener(.brokenPipe)
  }

  /// For commands that run as services, to which `systemctl reload` sends `SIGHUP`: from now on it does not end the process.
  static func onHangup(_ handler: @escaping @Sendable () -> Void) {
    hangupTraps.withLock { $0.append(Signal.hangup.trap(handler)) }
  }

  /// The same for those that have no configuration files.
  static func ignoreHangups(_ logger: Logger) {
    onHangup { logger.info("caught SIGHUP; there is nothing to reload") }
  }
}
