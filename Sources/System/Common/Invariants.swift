#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Like `assert`, but a release evaluates it too if `PROCONSUL_CHECK_INVARIANTS` is set, as in the tests, the simulations and
/// the rig. It is for conditions that are too costly for a `precondition`, or after which going on is safer than stopping.
@inlinable @inline(__always)
package func checkInvariant(
  _ condition: @autoclosure () -> Bool, _ message: StaticString = "", file: StaticString = #fileID, line: UInt = #line
) {
  if Invariants.areChecked, !condition() { Invariants.fail(message, file: file, line: line) }
}

@usableFromInline package enum Invariants {
  #if DEBUG
    @usableFromInline package static let areChecked = true
  #else
    @usableFromInline package static let areChecked = getenv("PROCONSUL_CHECK_INVARIANTS") != nil
  #endif

  /// Unlike `preconditionFailure`, `fatalError` prints its message in an optimised build, too.
  @usableFromInline @inline(never)
  package static func fail(_ message: StaticString, file: StaticString, line: UInt) -> Never {
    fatalError("broken invariant: \(message)", file: file, line: line)
  }
}
