import Basics
import Model
import ProconsulSubjectTestSupport

@testable import ProconsulBaseSubjects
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
  private static let auditedKeysMax = 4

  private var random: SeededRandom
  private let losesChanges: Bool
  /// Of the keys that it mirrors. Only an audit narrows it.
  private var prefix = ""
  private var index: LogIndex = 0
  private var mirror: [String: KVEntry] = [:]
  /// The committed commands up to `index`.
  private var reference = StateStore { 0 }

  /// The snapshots whose history was read, and how many of them reached back before the snapshot.
  private var audited: [ServerID: LogIndex] = [:]
  private(set) var inherited = 0

  init(seed: UInt64, losesChanges: Bool) {
    random = SeededRandom(seed: seed)
    self.losesChanges = losesChanges
  }

  mutating func turn(_ servers: [DatacenterSimulation.Server], _ oversight: Oversight) {
    guard let server = servers.randomElement(using: &random) else { return }
    let state = server.machine.store.current
    guard oversight.isCommitted(state) else { return }
    if server.machine.inheritedAt > audited[server.id] ?? 0 { audit(server, oversight) }
    guard !readPage(at: server, oversight) else { return }
    // Mostly another server still has the changes.
    if Int.random(in: 0..<8, using: &random) == 0 { list(at: state.keysIndex, oversight) }
  }

  /// Reads all the history of a server that has received it from another.
  private mutating func audit(_ server: DatacenterSimulation.Server, _ oversight: Oversight) {
    audited[server.id] = server.machine.inheritedAt
    // A full history drops the changes of its heaviest keys first, so the other keys reach back further than all together.
    let names = server.machine.store.current.kvEntries(prefix: "").value.prefix(Self.auditedKeysMax).map(\.value.key)
    for prefix in [""] + names { audit(prefix: prefix, at: server, oversight) }
  }

  private mutating func audit(prefix: String, at server: DatacenterSimulation.Server, _ oversight: Oversight) {
    let snapshotIndex = server.machine.inheritedAt
    let log = server.machine.store.current.tables.keyHistory.log(for: KeySelection(prefix, isPrefix: true))
    var reader = self
    reader.prefix = prefix
    reader.list(at: log.oldestIndex, oversight)
    if prefix.isEmpty, reader.index < snapshotIndex { inherited += 1 }
    while case let before = reader.index, before < snapshotIndex {
      guard reader.readPage(at: server, oversight) else {
        return oversight.checker.report("\(server.id): the history that it has received has a gap after \(before)")
      }
      if reader.index == before { return }
    }
  }

  /// - Returns: false if the server does not have the next changes.
  private mutating func readPage(at server: DatacenterSimulation.Server, _ oversight: Oversight) -> Bool {
    let state = server.machine.store.current
    let page = KVListChanges(prefix: prefix, after: index, count: .random(in: 1...20, using: &random)).evaluate(state)
      .value
      .page
    guard page.refusal == nil else { return false }
    if state.restoredAt > index { oversight.checker.report("\(server.id): the changes of keys hide a restore") }
    var changes = page.changes[...]
    if losesChanges { changes = changes.dropLast() }
    while index < page.index {
      index += 1
      oversight.applyCommitted(index, to: reference)
      while let change = changes.first, change.index == index {
        mirror[change.key] = changes.removeFirst().entry?.value
      }
      guard mirror == keys(of: reference.current) else {
        oversight.checker.report("\(server.id): the changes of keys do not lead to the keys at \(index)")
        break
      }
    }
    return true
  }

  private mutating func list(at index: LogIndex, _ oversight: Oversight) {
    self.index = index
    reference = oversight.store(at: index)
    mirror = keys(of: reference.current)
  }

  private func keys(of state: StateSnapshot) -> [String: KVEntry] {
    Dictionary(uniqueKeysWithValues: state.kvEntries(prefix: prefix).value.map { ($0.value.key, $0.value) })
  }
}
