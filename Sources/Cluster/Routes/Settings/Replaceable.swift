import Synchronization

/// A value that every request reads and a reload of the configuration replaces. Reading takes no lock.
final class Replaceable<Value: Sendable>: Sendable {
  private final class Version: Sendable {
    let value: Value
    init(_ value: Value) { self.value = value }
  }

  /// Everything that ever counted: somebody may have just read where the one before lies. So only what differs should
  /// replace a value.
  private let versions: Mutex<[Version]>
  private let current: Atomic<Unmanaged<Version>>

  init(_ value: Value) {
    let first = Version(value)
    versions = Mutex([first])
    current = Atomic(Unmanaged.passUnretained(first))
  }

  var value: Value {
    // Without a copy of all of it for each part that is read.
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
