import Model
import ProconsulSubjectTestSupport

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulStore

/// A snapshot archive that an operator restores later.
struct Archive: Sendable {
  /// The highest index of its cluster.
  var lastIndex: LogIndex
  /// The state as a snapshot stream.
  var stream: [UInt8]
  var state: StateSnapshot

  init(lastIndex: LogIndex, stream: [UInt8]) throws {
    self.lastIndex = lastIndex
    self.stream = stream
    state = try RestoredState(stream: stream).snapshot
  }

  /// An archive of another datacenter, in which a session holds the lock. All its indexes are higher than here: if two
  /// datacenters gave the same index to different values of a key, those would be indistinguishable.
  ///
  /// - Parameters:
  ///   - index: the highest index in this datacenter.
  ///   - values: the values of its registers by key.
  init(foreignAbove index: LogIndex, values: [(key: String, value: Int)], counter: Int) {
    let store = StateStore { 0 }
    var last = index
    func apply(_ command: Command) {
      last += 1
      store.apply(index: last, command)
    }
    var node = RegisterRequest()
    node.node = "foreign"
    node.address = "10.9.0.1"
    apply(.register(node))
    var opening = SessionRequest()
    opening.op = "create"
    opening.session.id = "ffffffff-0000-0000-0000-000000000001"
    opening.session.node = node.node
    opening.session.ttl = LockClient.timeToLive.description
    opening.session.behavior = SessionBehavior.release
    apply(.session(opening))
    var lock = KVEntry()
    lock.key = LockBook.lock
    lock.session = opening.session.id
    apply(.kvs(KVSRequest(op: .lock, entry: lock)))
    for (key, value) in values + [(LockBook.counter, counter)] {
      var entry = KVEntry()
      entry.key = key
      entry.value = Bytes(Array("\(value):".utf8))
      apply(.kvs(KVSRequest(op: .set, entry: entry)))
    }
    lastIndex = last
    state = store.current
    stream = state.bytes
  }

  /// The value that a client would read; 0 for a missing key.
  func number(_ key: String) -> Int { state.kvEntry(key).value.map { RegisterClient.number($0.value) } ?? 0 }
}

extension RestoredState {
  /// Parses a snapshot stream.
  init(stream: [UInt8]) throws {
    var decoder = SnapshotDecoder()
    try stream.withUnsafeBytes { try decoder.consume($0) }
    self = try decoder.finish()
  }
}
