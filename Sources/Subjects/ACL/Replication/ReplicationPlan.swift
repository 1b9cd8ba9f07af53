import Model

/// The fields of a policy, role or token that show whether both datacenters have the same version.
struct ReplicationStub: Equatable, Sendable {
  var id: String
  /// Unique within its kind; "" for tokens, which have no names.
  var name = ""
  /// The hash of the mutable fields.
  var hash = Bytes()
  /// For tokens only: a token that was recreated with the same id has another secret.
  var createTime = Timestamp()
}

/// The changes that make this datacenter's ACL objects equal to the primary's. A pure core.
///
/// Compares the current states of both sides, so interrupted rounds, restored snapshots and a primary that lost its latest
/// changes need no special treatment.
struct ReplicationPlan: Equatable {
  /// Sorted ids of objects that the primary does not have, or that occupy the name of another one.
  private(set) var deletions: [String] = []
  /// Sorted ids of objects that are missing or different here.
  private(set) var upserts: [String] = []

  var isEmpty: Bool { deletions.isEmpty && upserts.isEmpty }

  init(local: [ReplicationStub], primary: [ReplicationStub]) {
    var remaining = Dictionary(local.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
    var owners: [String: String] = [:]
    for stub in local where !stub.name.isEmpty { owners[stub.name.folded] = stub.id }
    var isInTheWay: Set<String> = []
    var seen: Set<String> = []
    for stub in primary where seen.insert(stub.id).inserted {
      if remaining.removeValue(forKey: stub.id) == stub { continue }
      upserts.append(stub.id)
      // When a name has moved to another object, its old owner is deleted first.
      if let owner = owners[stub.name.folded], owner != stub.id { isInTheWay.insert(owner) }
    }
    upserts.sort(by: bytewiseLess)
    deletions = isInTheWay.union(remaining.keys).sorted(by: bytewiseLess)
  }
}

/// Splits requests and commands into batches.
enum ReplicationBatches {
  /// Ids per request or deletion.
  static let idsMax = 512
  /// Bytes per command; a single object may exceed this.
  static let bytesMax = 256 << 10

  static func ids(_ ids: [String], max: Int = idsMax) -> [[String]] {
    stride(from: 0, to: ids.count, by: max).map { Array(ids[$0..<min($0 + max, ids.count)]) }
  }

  /// Keeps the order. Each batch has at least one object and, unless it has only one, at most `bytesMax` bytes.
  static func items<Item>(_ items: [Item], bytesMax: Int = bytesMax, size: (Item) -> Int) -> [[Item]] {
    var batches: [[Item]] = []
    var current: [Item] = []
    var bytes = 0
    for item in items {
      let more = size(item)
      if !current.isEmpty, bytes &+ more > bytesMax || current.count >= idsMax {
        batches.append(current)
        current = []
        bytes = 0
      }
      current.append(item)
      bytes &+= more
    }
    if !current.isEmpty { batches.append(current) }
    return batches
  }
}
