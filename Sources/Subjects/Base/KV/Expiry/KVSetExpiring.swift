package import Model
package import ProconsulKernel
import ProconsulStore

/// Writes a key that the leader deletes after some time. It is a method of its own, so that a leader without TTLs refuses it.
package struct KVSetExpiring: DescribedWrite, NamespacedWrite {
  package static let method = "KVS.SetExpiring"
  package static let duration = KVApply.duration
  package static let timesToLive = GoDuration.seconds(1)...GoDuration.hours(10 * 365 * 24)

  package var entry = KVEntry()
  package var timeToLive = GoDuration.zero
  /// Whether the key's modify index must be that of `entry`.
  package var isConditional = false

  package init() {}

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    guard Self.timesToLive.contains(timeToLive) else { throw .invalid("the TTL \(timeToLive) is out of range") }
    var entry = entry
    entry.expirationTime = context.now.adding(timeToLive)
    return try KVApply(isConditional ? .cas : .set, entry).prepare(context)
  }

  package typealias Response = Bool
  package static let arguments = describe("KeyExpiringRequest") {
    $0.field("DirEnt", \.write.entry)
    $0.field("TTL", \.write.timeToLive)
    $0.field("CAS", \.write.isConditional)
  }
}

extension LogFeature {
  /// Other servers would keep the key for good once they lead.
  static let expiringKeys = LogFeature(name: "a key with a TTL", consul: nil)
}

extension KVEntry {
  /// What a server must support to store this key.
  var features: [LogFeature] { expirationTime.isUnset ? [] : [.expiringKeys] }
}

extension StateSnapshot {
  /// The keys with a TTL.
  var expiringKeys: RadixTree<Row<KVEntry>> { tables.expiringKeys }
  /// The keys with a TTL that no session holds, earliest expiry first. Deleting a locked key would release its lock.
  var keysToExpire: some Sequence<Row<KVEntry>> { expiringKeys.values(prefix: [0]) }
}

extension Tables {
  var expiringKeys: RadixTree<Row<KVEntry>> { kv.index(Schemas.KVIndex.expiration) }
}
