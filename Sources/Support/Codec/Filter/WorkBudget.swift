/// The remaining work allowed for a caller's expression, in steps of a few nanoseconds.
///
/// Steps are counted instead of time, so that the same request has the same outcome on every machine.
public struct WorkBudget: Sendable {
  private var steps: Int

  public init(steps: Int) { self.steps = steps }

  /// The budget for filtering a list: about 100 ms, plus several times the cost of a typical filter per element.
  public init(elements: Int) { steps = 20_000_000 + 2000 * elements }

  /// The budget on an event loop: about a millisecond.
  public static let inline = WorkBudget(steps: 200_000)

  /// Results computed with an exhausted budget are invalid.
  public var isExhausted: Bool { steps < 0 }

  /// - Returns: whether the work may continue.
  mutating func spend(_ cost: Int) -> Bool {
    if steps >= 0 { steps -= cost }
    return steps >= 0
  }
}
