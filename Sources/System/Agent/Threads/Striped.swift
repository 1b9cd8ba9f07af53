public import Synchronization

/// A copy of a value for each group of threads, for what every request reads. With one copy, all event loops would queue at
/// its lock whenever the thread that holds it is preempted.
///
/// Other modules get the body of an `@inlinable` member only if its type is `@usableFromInline`, too. Without that, each call of
/// `withOwn` looks up generic metadata.
@usableFromInline package final class Striped<Value: Sendable>: Sendable {
  @usableFromInline final class Stripe: Sendable {
    @usableFromInline let value: Mutex<Value>

    init(_ value: Value) { self.value = Mutex(value) }
  }

  @usableFromInline let stripes: [Stripe]

  package init(_ value: Value) { stripes = (0..<32).map { _ in Stripe(value) } }

  @usableFromInline var ownIndex: Int { SystemThread.stripe(among: stripes.count) }

  /// Uses the copy of the calling thread.
  @inlinable package func withOwn<Result: Sendable>(_ body: (inout Value) -> Result) -> Result {
    stripes[ownIndex].value.withLock { body(&$0) }
  }

  /// Changes all copies, one after the other.
  package func updateAll(_ body: (inout Value) -> Void) {
    for stripe in stripes { stripe.value.withLock { body(&$0) } }
  }
}

extension SystemThread {
  /// A stripe number below `count` that is always the same for the calling thread. `count` must be a power of two.
  package static func stripe(among count: Int) -> Int {
    checkInvariant(count.nonzeroBitCount == 1, "the number of stripes is a power of two")
    // Thread control blocks are at least a page apart, so their low bits are equal.
    let mixed = UInt64(currentID) &* 0x9E37_79B9_7F4A_7C15
    return Int(truncatingIfNeeded: mixed >> 32) & (count - 1)
  }
}
