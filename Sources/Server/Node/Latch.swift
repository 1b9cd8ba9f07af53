import Synchronization

/// A flag that stays set. Readable from any thread without a lock.
final class Latch: Sendable {
  private let flag = Atomic<Bool>(false)

  var isSet: Bool { flag.load(ordering: .relaxed) }

  func set() { flag.store(true, ordering: .relaxed) }
}
