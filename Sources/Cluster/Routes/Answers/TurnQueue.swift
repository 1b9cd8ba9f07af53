import NIOCore

/// Long work of an event loop, done a turn at a time, so that other connections of the loop wait for one turn at most.
final class TurnQueue: @unchecked Sendable {
  // Sendable so that scheduled tasks can carry it: everything here is used on `loop` only.

  /// A loop runs whatever is ready, also what its tasks have just added, before it looks at its sockets again. So only one
  /// turn is scheduled at a time, and for a moment later.
  private static let pause = TimeAmount.microseconds(20)

  private let loop: any EventLoop
  private var waiting = CircularBuffer<() -> Void>()
  private var isScheduled = false

  init(loop: any EventLoop) { self.loop = loop }

  /// Runs `turn` after those that were added before. Work that is not done then adds its next turn.
  func add(_ turn: @escaping () -> Void) {
    waiting.append(turn)
    schedule()
  }

  private func schedule() {
    guard !isScheduled, !waiting.isEmpty else { return }
    isScheduled = true
    loop.scheduleTask(in: Self.pause) { [self] in
      isScheduled = false
      waiting.popFirst()?()
      schedule()
    }
  }
}
