import Synchronization

/// Identifies one `CompiledRules` for the life of the process. Its address would not do: once the rules are freed, others get the
/// same one, and a change of permissions would go unnoticed.
package struct RulesIdentity: Hashable, Sendable {
  private static let last = Atomic<UInt64>(0)

  private let number: UInt64

  init() { number = Self.last.add(1, ordering: .relaxed).newValue }
}
