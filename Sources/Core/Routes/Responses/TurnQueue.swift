import NIOCore

/// Runs long work in turns, so that the loop's other connections wait for one turn at most.
final class TurnQueue {
  // Sendable so that scheduled tasks can carry it: everything here is used on `loop` only.

  /// An event loop runs all ready tasks, including newly added ones, before it polls its sockets. So only one turn is
  /// scheduled at a time, after a short delay.
  private static let pause = TimeAmount.microseconds(20)

  private let loop: any EventLoop
  private var waiting = CircularBuffer<() -> Void>()
  private var isScheduled = false

  init(loop: any EventLoop) { self.loop = loop }

  /// Enqueues a turn. Unfinished work enqueues its own next turn.
  func add(_ turn: @escaping () -> Void) {
    waiting.append(turn)
    schedule()
  }

  private func schedule() {
    guard !isScheduled, !waiting.isEmpty else { return }
    isScheduled = true
    loop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
      isScheduled = false
      waiting.popFirst()?()
      schedule()
    }
  }
}
