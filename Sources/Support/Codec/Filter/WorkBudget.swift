/// How much work a caller's expression may still cause, in steps of a few nanoseconds.
///
/// Steps are counted instead of time, so that the same request has the same outcome on every machine.
public struct WorkBudget: Sendable {
  private var steps: Int

  public init(steps: Int) { self.steps = steps }

  /// For filtering so many elements: some 100 ms, and for each element several times what usual filters take.
  public init(elements: Int) { steps = 20_000_000 + 2000 * elements }

  /// What may be done on an event loop: about a millisecond.
  public static let inline = WorkBudget(steps: 200_000)

  /// Once it is, results that were computed with it mean nothing.
  public var isExhausted: Bool { steps < 0 }

  /// - Returns: whether the work may go on.
  mutating func spend(_ cost: Int) -> Bool {
    if steps >= 0 { steps -= cost }
    return steps >= 0
  }
}
