import Model
import NIOCore
import Synchronization

/// A run that can be cancelled.
protocol CancellableRun: Sendable {
  /// Stops the run without a result.
  func cancel()
}

/// One run of a probe. Ends once, with a result, a timeout or a cancellation, and then closes its connections.
final class Attempt: CancellableRun {
  typealias Finish = @Sendable (ProbeResult) -> Void

  private struct State {
    var finish: Finish?
    var timer: Scheduled<Void>?
    var channels: [any Channel] = []
  }
  let loop: any EventLoop
  let timeout: TimeAmount
  private let state: Mutex<State>

  init(on loop: any EventLoop, timeout: GoDuration, _ finish: @escaping Finish) {
    self.loop = loop
    self.timeout = .nanoseconds(timeout.nanoseconds)
    state = Mutex(State(finish: finish))
  }

  /// Starts the timeout. When it fires, `result` provides the result to report, and `after` cleans up.
  func limit(_ result: @escaping @Sendable () -> ProbeResult, after: @escaping @Sendable () -> Void = {}) {
    let timer = loop.scheduleTask(in: timeout) {
      self.finish(result())
      after()
    }
    let isOver = state.withLock { state in
      if state.finish != nil { state.timer = timer }
      return state.finish == nil
    }
    if isOver { timer.cancel() }
  }

  /// Registers a connection, established or not, to be closed at the end.
  func opened(_ channel: any Channel) {
    let isOver = state.withLock { state in
      if state.finish != nil { state.channels.append(channel) }
      return state.finish == nil
    }
    if isOver { channel.close(promise: nil) }
  }

  /// Whether a connection attempt has started, i.e. the address is resolved.
  var hasOpened: Bool { state.withLock { !$0.channels.isEmpty } }

  var isOver: Bool { state.withLock { $0.finish == nil } }

  /// Reports a result, unless the run has ended.
  func finish(_ result: ProbeResult) { end()?(result) }

  func cancel() { _ = end() }

  private func end() -> Finish? {
    let ended = state.withLock { state in
      defer { state = State() }
      return state
    }
    ended.timer?.cancel()
    for channel in ended.channels { channel.close(promise: nil) }
    return ended.finish
  }
}
