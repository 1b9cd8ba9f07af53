import Synchronization

/// Determines who may modify a tree node in place. Unique within the process, not only within a store, because a restored store
/// replaces another one.
package enum TransactionID {
  private static let last = Atomic<UInt64>(0)

  package static func next() -> UInt64 { last.wrappingAdd(1, ordering: .relaxed).newValue }
}
