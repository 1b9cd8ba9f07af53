import Synchronization

/// A value that every request reads and a reload of the configuration replaces. Reading takes no lock.
final class Replaceable<Value: Sendable>: Sendable {
  private final class Version: Sendable {
    let value: Value
    init(_ value: Value) { self.value = value }
  }

  /// Every past version is retained, because a reader may still be using it. So replace the value only when it has
  /// changed.
  private let versions: Mutex<[Version]>
  private let current: Atomic<Unmanaged<Version>>

  init(_ value: Value) {
    let first = Version(value)
    versions = Mutex([first])
    current = Atomic(Unmanaged.passUnretained(first))
  }

  var value: Value {
    // Avoids copying the whole value to read one field.
    @inline(__always) _read { yield current.load(ordering: .acquiring).takeUnretainedValue().value }
  }

  func replace(by value: Value) {
    let next = Version(value)
    versions.withLock { versions in
      versions.append(next)
      current.store(Unmanaged.passUnretained(next), ordering: .releasing)
    }
  }
}
