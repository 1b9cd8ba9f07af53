import ProconsulSystem
import Model
import ProconsulBaseSubjects
import ProconsulStore

/// Finds the key or prefix whose changes a full log drops first.
enum HeaviestKeys {
  /// A key or prefix is heavy if it takes at least 1/`share` of its log's bytes.
  static let share = 8
  static let sampleCount = 128

  /// Descends the heaviest branch of the key hierarchy for as long as that branch is heavy.
  ///
  /// - Parameters:
  ///   - samples: the keys of the changes at evenly spaced byte offsets in the log.
  ///   - root: the prefix of all keys of the log.
  /// - Returns: nil if the bytes are spread over many keys or prefixes.
  static func find(in samples: [String], below root: String) -> KeySelection? {
    let slash = UInt8(ascii: "/")
    var keys = samples.map(\.wireBytes)
    var depth = root.wireBytes.count
    var heaviest: KeySelection?
    while true {
      let branches = Dictionary(grouping: keys) { key in
        key[depth...].firstIndex(of: slash).map { key[...$0] } ?? key[...]
      }
      let sorted = branches.sorted { $0.key.lexicographicallyPrecedes($1.key) }
      guard let (name, members) = sorted.max(by: { $0.value.count < $1.value.count }),
        members.count * share >= samples.count
      else { return heaviest }
      let isFolder = name.count > depth && name.last == slash
      heaviest = KeySelection(String(wire: Array(name)), isPrefix: isFolder)
      guard isFolder else { return heaviest }
      checkInvariant(members.allSatisfy { $0.count >= name.count }, "every key of a branch begins with its name")
      keys = members
      depth = name.count
    }
  }
}

/// Records that a log has dropped the changes of a heavy key or prefix up to an index, while keeping older changes of
/// other keys.
struct HistoryGap: Record {
  var name = ""
  var isPrefix = false
  var through: UInt64 = 0

  func overlaps(_ keys: KeySelection) -> Bool {
    keys.contains(name) || (isPrefix && name.withWireBytes { keys.bytes.starts(with: $0) })
  }

  static let schema = Schema<HistoryGap>("HistoryGap") {
    $0.field("Key", \.name)
    $0.field("Recurse", \.isPrefix)
    $0.field("Through", \.through)
  }
}
