/// The offsets of name suffixes in a message: a hash table with open addressing. A generation number marks entries of earlier
/// messages, so that starting a message costs nothing.
struct DNSCompressionTable {
  /// Pointers have 14 bits.
  static let offsetMax = 0x4000
  private static let slotCount = 2048
  /// Further suffixes are not stored: less compression, but short probe sequences.
  private static let entryMax = slotCount * 3 / 4

  private struct Slot {
    var hash: UInt32
    var offset: UInt16
    var generation: UInt16
  }

  private var slots = [Slot](repeating: Slot(hash: 0, offset: 0, generation: 0), count: slotCount)
  private var generation: UInt16 = 1
  private var entryCount = 0

  mutating func clear() {
    entryCount = 0
    generation &+= 1
    if generation == 0 {
      for index in slots.indices { slots[index].generation = 0 }
      generation = 1
    }
  }

  mutating func insert(hash: UInt32, offset: Int) {
    guard offset < Self.offsetMax, entryCount < Self.entryMax else { return }
    var index = Int(hash) % Self.slotCount
    while slots[index].generation == generation { index = (index + 1) % Self.slotCount }
    slots[index] = Slot(hash: hash, offset: UInt16(offset), generation: generation)
    entryCount += 1
  }

  /// The offset of an entry with this hash for which `matches` returns true.
  func offset(hash: UInt32, where matches: (UInt16) -> Bool) -> UInt16? {
    var index = Int(hash) % Self.slotCount
    while slots[index].generation == generation {
      if slots[index].hash == hash, matches(slots[index].offset) { return slots[index].offset }
      index = (index + 1) % Self.slotCount
    }
    return nil
  }
}
