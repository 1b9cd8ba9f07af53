import NIOCore
import Synchronization

/// Changes that a client waits for. They do not queue behind other pending changes: each is sent separately as soon as
/// possible, also during a round.
struct Deliveries {
  struct Waiter {
    var subjects: [SyncSubject]
    var completion: @Sendable () -> Void
    var timer: Scheduled<Void>?
  }

  var waiters: [UInt64: Waiter] = [:]
  /// Waiters whose change is not being sent yet, in order.
  var idle: [UInt64] = []
  var lastNumber: UInt64 = 0
  /// Number of changes being sent.
  var underWay = 0
  /// Whether the catalog is being read or about to be read.
  var isPaused = false
  /// Reads the catalog once nothing is being sent.
  var held: (@Sendable () -> Void)?
  /// A client timed out waiting for the servers, and they have not responded since: later clients need not wait, too.
  var hasTimedOut = false
}

extension AntiEntropy {
  /// Completes on the loop of synchronisation, or before this call returns, once the pending changes of `subjects` were
  /// accepted or rejected by the catalog, or could not be sent.
  ///
  /// - Parameter timeout: the maximum time to wait.
  func deliver(_ subjects: [SyncSubject], timeout: TimeAmount, _ completion: @escaping @Sendable () -> Void) {
    guard state.withLock({ $0.schedule.isStarted && !$0.deliveries.hasTimedOut }) else { return completion() }
    loop.execute { [self] in
      let number = state.withLock { state in
        state.deliveries.lastNumber += 1
        let number = state.deliveries.lastNumber
        state.deliveries.waiters[number] = Deliveries.Waiter(subjects: subjects, completion: completion)
        return number
      }
      serve(number)
      // An in-process server has answered by now.
      guard state.withLock({ $0.deliveries.waiters[number] != nil }) else { return }
      let timer = loop.scheduleTask(in: timeout) { [self] in
        state.withLock { $0.deliveries.hasTimedOut = true }
        answer(number)
      }
      state.withLock { $0.deliveries.waiters[number]?.timer = timer }
    }
  }

  private func serve(_ number: UInt64) {
    guard let subjects = state.withLock({ $0.deliveries.waiters[number]?.subjects }) else { return }
    let actions = host.pendingActions(of: subjects)
    if actions.isEmpty { return answer(number) }
    let (mayBegin, isBusy) = state.withLock { state in
      (state.schedule.isOpen && !state.deliveries.isPaused, state.schedule.isBusy)
    }
    guard mayBegin, host.isNodeInSync, !host.needsCatalog(for: subjects) else {
      // Either the current work includes it, or it cannot be sent for some time.
      return isBusy ? state.withLock { $0.deliveries.idle.append(number) } : answer(number)
    }
    state.withLock { $0.deliveries.underWay += 1 }
    let round = SyncRound(actions) { [self] action, settled in
      perform(action, settled)
    } completion: { [self] _ in
      let held = state.withLock { state -> (@Sendable () -> Void)? in
        state.deliveries.underWay -= 1
        guard state.deliveries.underWay == 0 else { return nil }
        defer { state.deliveries.held = nil }
        return state.deliveries.held
      }
      answer(number)
      held?()
    }
    round.run()
  }

  private func answer(_ number: UInt64) {
    let waiter = state.withLock { $0.deliveries.waiters.removeValue(forKey: number) }
    waiter?.timer?.cancel()
    waiter?.completion()
  }

  /// Retries changes that could not be sent before.
  func serveWaiting() {
    let idle = state.withLock { state in
      defer { state.deliveries.idle = [] }
      return state.deliveries.idle
    }
    for number in idle { serve(number) }
  }

  func answerAll() {
    let numbers = state.withLock { $0.deliveries.waiters.keys.sorted() }
    for number in numbers { answer(number) }
  }

  func serversAnswered() { state.withLock { $0.deliveries.hasTimedOut = false } }

  /// Starts no further deliveries until `isPaused` ends, and runs `work` once the current ones are done.
  func pauseDeliveries(_ work: @escaping @Sendable () -> Void) {
    let isFree = state.withLock { state in
      state.deliveries.isPaused = true
      guard state.deliveries.underWay > 0 else { return true }
      state.deliveries.held = work
      return false
    }
    if isFree { work() }
  }
}
