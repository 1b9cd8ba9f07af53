import Basics
import Model
import ProconsulSubjectTestSupport

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore
@testable import ProconsulSubjects

/// A client that mirrors all keys by their changes, each page from any server, and must have the committed keys at every index.
/// It has random numbers of its own and only reads, so it does not change the run of a seed.
struct ChangeReader {
  /// Small, so that the reader falls behind it at times.
  static let rules = [RetentionRule(sizeLimit: 16 << 10)]

  private var random: SeededRandom
  private let losesChanges: Bool
  private var index: LogIndex = 0
  private var mirror: [String: KVEntry] = [:]
  /// The committed commands up to `index`.
  private var reference = StateStore { 0 }

  init(seed: UInt64, losesChanges: Bool) {
    random = SeededRandom(seed: seed)
    self.losesChanges = losesChanges
  }

  mutating func turn(_ servers: [DatacenterSimulation.Server], _ oversight: Oversight) {
    guard let server = servers.randomElement(using: &random) else { return }
    let state = server.machine.store.current
    guard oversight.isCommitted(state) else { return }
    let page = KVListChanges(prefix: "", after: index, count: .random(in: 1...20, using: &random)).evaluate(state).value
      .page
    if page.refusal != nil {
      // Mostly another server still has the changes.
      if Int.random(in: 0..<8, using: &random) == 0 { list(state, oversight) }
      return
    }
    if state.restoredAt > index { return oversight.checker.report("\(server.id): the changes of keys hide a restore") }
    var changes = page.changes[...]
    if losesChanges { changes = changes.dropLast() }
    while index < page.index {
      index += 1
      oversight.applyCommitted(index, to: reference)
      while let change = changes.first, change.index == index {
        mirror[change.key] = changes.removeFirst().entry?.value
      }
      guard mirror == Self.keys(of: reference.current) else {
        return oversight.checker.report("\(server.id): the changes of keys do not lead to the keys at \(index)")
      }
    }
  }

  private mutating func list(_ state: StateSnapshot, _ oversight: Oversight) {
    index = state.keysIndex
    mirror = Self.keys(of: state)
    reference = oversight.store(at: index)
  }

  private static func keys(of state: StateSnapshot) -> [String: KVEntry] {
    Dictionary(uniqueKeysWithValues: state.kvEntries(prefix: "").value.map { ($0.value.key, $0.value) })
  }
}
