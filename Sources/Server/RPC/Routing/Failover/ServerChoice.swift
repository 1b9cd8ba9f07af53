import Model
import ProconsulKernel

/// Decides when calls fail over to another server of the same datacenter. A pure core.
///
/// Servers in use are probed regularly. If one is not current, the others are probed immediately, and the first in a
/// better condition takes over. So nothing moves during an election, when all are equally affected.
struct ServerChoice: Sendable {
  /// From worst to best.
  enum Condition: Sendable, Comparable {
    case silent
    /// It responds, but its state is going stale and it cannot forward requests.
    case withoutLeader
    case current

    /// - Parameter lastContact: time since the server was last up to date with a leader; nil if it never was.
    init(lastContact: Duration?) {
      self = lastContact.map { $0 <= LeaderSilence.limit } == true ? .current : .withoutLeader
    }
  }

  enum Action: Sendable, Equatable {
    case probe(String)
    case leave(String, Condition, to: String)
  }

  /// With `probeTimeout` or `LeaderSilence.limit`, calls move after 1.5 s at most. `ServerMonitor` takes longer in large
  /// clusters.
  static let probeInterval = Duration.milliseconds(500)
  static let probeTimeout = Duration.seconds(1)

  private var inUse: Set<String> = []
  /// Servers with a pending probe.
  private var probed: Set<String> = []
  /// Servers in use that are not current.
  private var suspects: [String: Condition] = [:]

  mutating func beginRound(inUse: Set<String>) -> [Action] {
    self.inUse = inUse
    suspects = suspects.filter { inUse.contains($0.key) }
    return probe(inUse.sorted())
  }

  /// Takes the result of a probe.
  ///
  /// - Parameter candidates: the servers that calls may go to.
  mutating func found(_ condition: Condition, at address: String, candidates: [String]) -> [Action] {
    probed.remove(address)
    suspects[address] = nil
    var actions: [Action] = []
    if candidates.contains(address) {
      for (suspect, worse) in suspects.sorted(by: { $0.key < $1.key }) where worse < condition {
        suspects[suspect] = nil
        inUse.remove(suspect)
        actions.append(.leave(suspect, worse, to: address))
      }
    }
    guard condition != .current, inUse.contains(address) else { return actions }
    suspects[address] = condition
    // Those in use are probed in each round anyway.
    return actions + probe(candidates.filter { !inUse.contains($0) })
  }

  private mutating func probe(_ addresses: [String]) -> [Action] {
    addresses.filter { probed.insert($0).inserted }.map { .probe($0) }
  }
}
