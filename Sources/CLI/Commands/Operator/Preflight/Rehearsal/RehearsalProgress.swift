import Synchronization

/// Tells on standard error how far a rehearsal has come.
final class RehearsalProgress: Sendable {
  private static let interval = Duration.seconds(5)

  private let console: Console
  private let lastLine = Mutex(ContinuousClock.now)

  init(_ console: Console) { self.console = console }

  func begin(_ step: String) {
    lastLine.withLock { $0 = .now }
    console.err(step)
  }

  /// Prints nothing if the last line is recent.
  func note(_ state: String) {
    if lastLine.withLock({ $0 + Self.interval <= .now }) { begin("  " + state) }
  }
}
