import Synchronization

/// The settings in force between two reloads. Requests share this reference, since passing the struct would copy all of
/// its fields.
@dynamicMemberLookup
@usableFromInline package final class SharedHTTPSettings: Sendable {
  @usableFromInline package let values: HTTPSettings

  package init(_ values: HTTPSettings) { self.values = values }

  @inlinable @inline(__always)
  package subscript<Value>(dynamicMember path: KeyPath<HTTPSettings, Value>) -> Value { values[keyPath: path] }
}

/// The settings that every request reads and a reload of the configuration replaces. Reading takes no lock.
final class ReloadableSettings: Sendable {
  /// Every past version is retained, because a reader may still be using it.
  private let versions: Mutex<[SharedHTTPSettings]>
  private let latest: Atomic<Unmanaged<SharedHTTPSettings>>

  init(_ settings: HTTPSettings) {
    let first = SharedHTTPSettings(settings)
    versions = Mutex([first])
    latest = Atomic(Unmanaged.passUnretained(first))
  }

  var current: SharedHTTPSettings { latest.load(ordering: .acquiring).takeUnretainedValue() }

  func update(to settings: HTTPSettings) {
    if settings.hasReloadableValues(of: current.values) { return }
    let next = SharedHTTPSettings(settings)
    versions.withLock { versions in
      versions.append(next)
      latest.store(Unmanaged.passUnretained(next), ordering: .releasing)
    }
  }
}
