#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// A value with a lock and a condition variable, which `Synchronization.Mutex` lacks.
///
/// Unchecked: `value` is only touched while `lock` is held. This type is itself a lock, so it has no checked
/// alternative.
package final class Monitor<Value>: @unchecked Sendable {
  private let lock: UnsafeMutablePointer<pthread_mutex_t>
  private let condition: UnsafeMutablePointer<pthread_cond_t>
  private var value: Value

  package init(_ value: Value) {
    self.value = value
    lock = .allocate(capacity: 1)
    lock.initialize(to: pthread_mutex_t())
    pthread_mutex_init(lock, nil)
    condition = .allocate(capacity: 1)
    condition.initialize(to: pthread_cond_t())
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    #if !canImport(Darwin)
      pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    #endif
    pthread_cond_init(condition, &attributes)
    pthread_condattr_destroy(&attributes)
  }

  deinit {
    pthread_cond_destroy(condition)
    condition.deallocate()
    pthread_mutex_destroy(lock)
    lock.deallocate()
  }

  package func withLock<T>(_ body: (inout Value) -> T) -> T {
    pthread_mutex_lock(lock)
    defer { pthread_mutex_unlock(lock) }
    return body(&value)
  }

  /// Changes the value and wakes all waiters.
  package func withLockAndNotify<T>(_ body: (inout Value) -> T) -> T {
    let result = withLock(body)
    pthread_cond_broadcast(condition)
    return result
  }

  /// Wakes one waiter only if `body` says so.
  package func withLockNotifying(_ body: (inout Value) -> Bool) {
    if withLock(body) { pthread_cond_signal(condition) }
  }

  /// Waits until `body` returns something.
  package func waitUntil<T>(_ body: (inout Value) -> T?) -> T {
    pthread_mutex_lock(lock)
    defer { pthread_mutex_unlock(lock) }
    while true {
      if let result = body(&value) { return result }
      pthread_cond_wait(condition, lock)
    }
  }

  /// Waits until `body` returns a value or the deadline passes. `body` runs once more at the end.
  ///
  /// - Parameter deadline: a time in nanoseconds of the monotonic clock; nil waits indefinitely.
  @discardableResult
  package func wait<T>(until deadline: UInt64?, _ body: (inout Value) -> T?) -> T? {
    pthread_mutex_lock(lock)
    defer { pthread_mutex_unlock(lock) }
    while true {
      if let result = body(&value) { return result }
      guard let deadline else {
        pthread_cond_wait(condition, lock)
        continue
      }
      if !waitForSignal(until: .nanoseconds(deadline)) { return body(&value) }
    }
  }

  /// - Returns: false if the deadline has passed.
  private func waitForSignal(until deadline: Duration) -> Bool {
    #if canImport(Darwin)
      let (seconds, nanoseconds) = Platform.monotonicTime()
      var remaining = timespec(deadline - .seconds(seconds) - .nanoseconds(nanoseconds))
      return pthread_cond_timedwait_relative_np(condition, lock, &remaining) != ETIMEDOUT
    #else
      var time = timespec(deadline)
      return pthread_cond_timedwait(condition, lock, &time) != ETIMEDOUT
    #endif
  }
}
