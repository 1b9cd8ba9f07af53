import Logging
import ProconsulSystem
import Synchronization

/// Converts the signals that end a process to task cancellation, for commands that have to clean up.
enum Interrupts {
  /// Receives the signal that interrupts the current work; nil while no work is running.
  private static let listener = Mutex<(@Sendable (Signal) -> Void)?>(nil)
  /// The handlers of `SIGHUP`, which are kept for the life of the process.
  private static let hangupTraps = Mutex<[SignalTrap]>([])

  /// Runs `work`, and cancels it when a signal arrives or the output pipe is closed. After `SIGHUP` or `SIGPIPE`, the
  /// process then terminates with that signal, as shells expect.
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
    // Leave `SIGHUP` alone if `nohup` or `onHangup` has already set its action.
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

  /// Ends the process when its output is closed, as in `… | head -1`. Any running work cleans up first.
  static func outputClosed() {
    guard let listener = listener.withLock({ $0 }) else { return Signal.brokenPipe.endProcess() }
    listener(.brokenPipe)
  }

  /// Cancels any running work, since a command that follows changes would otherwise run on without showing them.
  static func outputFailed() { listener.withLock { $0 }?(.terminate) }

  /// Calls `handler` on `SIGHUP` instead of ending the process. Commands that run as services need this, because
  /// `systemctl reload` sends that signal.
  static func onHangup(_ handler: @escaping @Sendable () -> Void) {
    hangupTraps.withLock { $0.append(Signal.hangup.trap(handler)) }
  }

  /// Logs and ignores `SIGHUP`, for services that have no configuration files to reload.
  static func ignoreHangups(_ logger: Logger) {
    onHangup { logger.info("caught SIGHUP; there is nothing to reload") }
  }
}
