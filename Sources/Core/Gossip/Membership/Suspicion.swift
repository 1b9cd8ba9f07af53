package import Model
import ProconsulSystem

/// The timer of a suspected node: the more members confirm the suspicion, the shorter the timeout (Lifeguard, section "Dynamic
/// Suspicion Timeouts").
package struct Suspicion: Sendable {
  let startedAt: GossipInstant
  /// Distinguishes the timers of this suspicion from earlier ones.
  let generation: UInt64
  /// Number of independent confirmations for the minimum timeout.
  private let confirmationsWanted: Int
  private let minimum: GoDuration
  private let maximum: GoDuration
  /// The members that suspect the node.
  private var accusers: Set<String>
  private var confirmations = 0
  package private(set) var deadline: GossipInstant

  package init(
    from accuser: String, confirmationsWanted: Int, minimum: GoDuration, maximum: GoDuration, now: GossipInstant,
    generation: UInt64
  ) {
    startedAt = now
    self.generation = generation
    self.confirmationsWanted = confirmationsWanted
    self.minimum = minimum
    self.maximum = maximum
    accusers = [accuser]
    deadline = now + (confirmationsWanted < 1 ? minimum : maximum)
  }

  var lacksConfirmations: Bool { confirmations < confirmationsWanted }

  /// Returns whether `accuser` is a new accuser. If so, `deadline` may have changed.
  package mutating func confirm(by accuser: String) -> Bool {
    guard lacksConfirmations, accusers.insert(accuser).inserted else { return false }
    confirmations += 1
    precondition(accusers.count == confirmations + 1, "each member confirms once, and the first accuser does not")
    deadline = startedAt + timeout
    return true
  }

  private var timeout: GoDuration {
    let part =
      Platform.naturalLogarithm(Double(confirmations + 1)) / Platform.naturalLogarithm(Double(confirmationsWanted + 1))
    let seconds = maximum.inSeconds - part * (maximum.inSeconds - minimum.inSeconds)
    return max(minimum, .milliseconds(Int((seconds * 1000).rounded(.down))))
  }

  /// The minimum suspicion timeout in a cluster of `nodeCount` nodes.
  package static func minimumTimeout(multiplier: Int, nodeCount: Int, probeInterval: GoDuration) -> GoDuration {
    let scale = max(1, Platform.decimalLogarithm(Double(max(1, nodeCount))))
    let product = probeInterval * multiplier * Int(scale * 1000)
    return GoDuration(nanoseconds: product.nanoseconds / 1000)
  }
}
