import Basics

/// FNV-1a with a final mix. It must be the same in every process and release, so that all proxies send a key to the same
/// instance.
func stableHash(_ key: String) -> UInt64 {
  var mixer = SeededRandom(seed: key.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 })
  return mixer.next()
}

/// Maps hashes to instances so that few keys move when an instance is added or removed.
enum HashTable {
  /// Karger et al. 1997.
  case ring([(point: UInt64, owner: Int)])
  /// Eisenbud et al. 2016.
  case maglev([Int32])

  /// The number of points on the ring for the instance with the highest weight.
  private static let points = 256
  /// A prime, so that each step size reaches every slot.
  private static let slots: UInt64 = 65537

  /// Requires at least one instance.
  init(ringOf instances: [Instance]) {
    let heaviest = instances.map(\.weight).max() ?? 1
    let points = instances.enumerated().flatMap { owner, instance in
      var random = SeededRandom(seed: stableHash(instance.name))
      return (0..<max(Self.points * instance.weight / heaviest, 1)).map { _ in (point: random.next(), owner: owner) }
    }
    self = .ring(points.sorted { $0.point < $1.point })
  }

  /// Requires at least one instance.
  init(maglevOf instances: [Instance]) {
    let heaviest = instances.map(\.weight).max() ?? 1
    var table = [Int32](repeating: -1, count: Int(Self.slots))
    var walks = instances.map { instance in
      var random = SeededRandom(seed: stableHash(instance.name))
      return (slot: random.next() % Self.slots, step: random.next() % (Self.slots - 1) + 1, credit: heaviest - 1)
    }
    var free = table.count
    while free > 0 {
      for owner in walks.indices where free > 0 {
        walks[owner].credit += instances[owner].weight
        guard walks[owner].credit >= heaviest else { continue }
        walks[owner].credit -= heaviest
        while table[Int(walks[owner].slot)] >= 0 {
          walks[owner].slot = (walks[owner].slot + walks[owner].step) % Self.slots
        }
        table[Int(walks[owner].slot)] = Int32(owner)
        free -= 1
      }
    }
    self = .maglev(table)
  }

  func owner(of hash: UInt64) -> Int {
    switch self {
    case .ring(let points): points[points.partitionPoint { $0.point >= hash } % points.count].owner
    case .maglev(let table): Int(table[Int(hash % Self.slots)])
    }
  }
}
