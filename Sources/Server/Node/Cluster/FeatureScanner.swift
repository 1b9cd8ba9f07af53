import Model
import ProconsulBaseSubjects
import ProconsulEnrollment
import ProconsulKernel
import ProconsulMeshRules
import ProconsulOperator
import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects
import ProconsulSystem
import Synchronization

/// Reads this server's whole state and log, on a thread of its own, to find the features that they use.
final class FeatureScanner: FeatureScanning {
  private let store: StateStore
  private let raft = Mutex<RaftNode?>(nil)
  private let isScanning = Atomic(false)

  init(store: StateStore) { self.store = store }

  func start(_ node: RaftNode) { raft.withLock { $0 = node } }
  func stop() { raft.withLock { $0 = nil } }

  func scan(_ completion: @escaping @Sendable (Result<FeaturesInUse, ServerError>) -> Void) {
    guard let raft = raft.withLock({ $0 }) else { return completion(.failure(.shuttingDown)) }
    if isScanning.exchange(true, ordering: .acquiring) {
      return completion(.failure(.invalid("another downgrade check is running; try again when it has finished")))
    }
    SystemThread.detached(name: "feature-scan") { [self] in
      let state = store.current
      let result = Result {
        var found = FeaturesInUse()
        found.inState = try Self.features(in: state)
        found.isLogComplete = try raft.visitEntries(after: state.restoredAt) { found.inLog.formUnion($0.features) }
        return found
      }
      isScanning.store(false, ordering: .releasing)
      completion(result.mapError { .storage("cannot read the state and the log: \($0)") })
    }
  }

  /// What a server must support to restore a snapshot of the state without losing anything.
  static func features(in state: StateSnapshot) throws -> Set<LogFeature> {
    let format = Subjects.snapshotFormat
    var found = Set(format.recordFeatures(in: state))
    func add(_ element: SnapshotRecordReader.Element) throws {
      guard let type = element.type, format[type]?.isRenewable != true else { return }
      if type == SnapshotRecord.configEntry {
        var reader = MessagePackReader(element.value)
        found.formUnion(try ConfigEntryRequest(from: &reader).entry.restoredFeatures)
      } else if let feature = Subjects.feature(ofRecord: type) {
        found.insert(feature)
      }
    }
    var records = SnapshotRecordReader()
    try state.write(format) { try records.consume($0, add) }
    try records.finish(add)
    // Records with restrictions, such as disabled tokens, add an empty namespace record so that older servers stop.
    if !state.tables.hasNamespaces, found.contains(where: { $0 != .namespaces && $0.own >= LogFeature.namespaces.own })
    {
      found.remove(.namespaces)
    }
    // Older servers would keep these records as system metadata, but start without TLS and ACLs.
    if state.enrolledDatacenter != nil { found.insert(.enrollment) }
    if state.hasEphemeralRecords { found.insert(.ephemeralMachines) }
    return found
  }
}
