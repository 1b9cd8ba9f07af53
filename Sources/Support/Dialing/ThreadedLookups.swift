import NIOCore
import ProconsulSystem
import Synchronization

/// Looks up names with the C library, whose calls block and cannot be cancelled. Each name in flight has a thread.
final class ThreadedLookups: LookupBackend {
  private struct State {
    var waiters: [String: [(deadline: NIODeadline, completion: Completion)]] = [:]
    /// The names with waiters that have no thread yet, oldest first.
    var queue: [String] = []
    var threadCount = 0

    mutating func dropWaiters(of host: String, expiredAt now: NIODeadline) {
      waiters[host]?.removeAll { $0.deadline <= now }
    }
  }

  private let threadsMax: Int
  private let resolve: @Sendable (String) -> Outcome
  private let state = Mutex(State())

  init(threadsMax: Int = 64, resolve: @escaping @Sendable (String) -> Outcome = ThreadedLookups.askSystem) {
    self.threadsMax = threadsMax
    self.resolve = resolve
  }

  func lookUp(_ host: String, until deadline: NIODeadline, _ completion: @escaping Completion) {
    let needsThread = state.withLock { state in
      let isKnown = state.waiters[host] != nil
      state.dropWaiters(of: host, expiredAt: .now())
      state.waiters[host, default: []].append((deadline, completion))
      if isKnown { return false }
      // The usual name of the local agent needs no name server, so it does not queue behind names that do.
      guard state.threadCount < threadsMax || host == "localhost" else {
        state.queue.append(host)
        return false
      }
      state.threadCount += 1
      return true
    }
    guard needsThread else { return }
    if let thread = SystemThread.start(name: "resolver", { self.work(beginningWith: host) }) { return thread.detach() }
    state.withLock { $0.threadCount -= 1 }
    finish(host, .failure(LookupFailure(host: host, reason: .other("cannot start a thread"))))
  }

  private func work(beginningWith first: String) {
    var next: String? = first
    while let host = next {
      finish(host, resolve(host))
      next = nextName()
    }
  }

  private func finish(_ host: String, _ outcome: Outcome) {
    for waiter in state.withLock({ $0.waiters.removeValue(forKey: host) }) ?? [] { waiter.completion(outcome) }
  }

  /// The oldest queued name for which somebody still waits. Nil ends the calling thread.
  private func nextName() -> String? {
    state.withLock { state in
      while state.threadCount <= threadsMax, !state.queue.isEmpty {
        let host = state.queue.removeFirst()
        state.dropWaiters(of: host, expiredAt: .now())
        if state.waiters[host]?.isEmpty == false { return host }
        state.waiters[host] = nil
      }
      state.threadCount -= 1
      return nil
    }
  }

  @Sendable static func askSystem(_ host: String) -> Outcome {
    do {
      let found = try SystemResolver.addresses(of: host)
      return found.isEmpty ? .failure(LookupFailure(host: host)) : .success(found)
    } catch {
      let text = error.description.prefix(1).lowercased() + error.description.dropFirst()
      return .failure(LookupFailure(host: host, reason: error.isUnknownName ? .noSuchHost : .other(text)))
    }
  }
}
