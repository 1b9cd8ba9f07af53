import Dispatch
import Synchronization

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

package struct Signal: Sendable, Hashable {
  package let number: Int32

  package static let hangup = Signal(number: SIGHUP)
  package static let interrupt = Signal(number: SIGINT)
  package static let terminate = Signal(number: SIGTERM)
  package static let kill = Signal(number: SIGKILL)
  package static let brokenPipe = Signal(number: SIGPIPE)
  package static let user1 = Signal(number: SIGUSR1)

  package func ignore() { signal(number, SIG_IGN) }
  package func restoreDefault() { signal(number, SIG_DFL) }

  package var hasDefaultAction: Bool {
    var action = sigaction()
    sigaction(number, nil, &action)
    #if canImport(Darwin)
      return action.__sigaction_u.__sa_handler == nil
    #else
      return action.__sigaction_handler.sa_handler == nil
    #endif
  }

  package func send(toProcess id: Int32) { _ = systemKill(id, number) }
  package func send(toGroup id: Int32) { _ = systemKill(-id, number) }

  /// Ends this process by the signal, as shells expect.
  package func endProcess() {
    restoreDefault()
    // The threads of the concurrency runtime block signals.
    var signals = sigset_t()
    sigemptyset(&signals)
    sigaddset(&signals, number)
    pthread_sigmask(SIG_UNBLOCK, &signals, nil)
    raise(number)
  }

  /// Calls `handler` on another thread instead of the signal's default action.
  package func trap(_ handler: @escaping @Sendable () -> Void) -> SignalTrap {
    SignalTrap(self, handler)
  }
}

package final class SignalTrap: Sendable {
  private let signal: Signal
  private let source: Mutex<any DispatchSourceSignal>

  fileprivate init(_ signal: Signal, _ handler: @escaping @Sendable () -> Void) {
    self.signal = signal
    signal.ignore()
    // Unlike a sigaction(2) handler, a dispatch source's handler does not have to be async-signal-safe.
    source = Mutex(DispatchSource.makeSignalSource(signal: signal.number))
    source.withLock { source in
      source.setEventHandler(handler: handler)
      source.activate()
    }
  }

  package func remove() {
    source.withLock { $0.cancel() }
    signal.restoreDefault()
  }
}

func systemKill(_ id: Int32, _ number: Int32) -> Int32 { kill(id, number) }
