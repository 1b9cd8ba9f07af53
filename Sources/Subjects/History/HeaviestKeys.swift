import Model
import ProconsulBaseSubjects
import ProconsulStore

/// Finds the key or folder that has to give way in a full log.
enum HeaviestKeys {
  /// A key or folder is heavy if it has at least one in so many bytes of its log.
  static let share = 8
  static let sampleCount = 128

  /// Follows the heaviest branch of the folders for as long as that branch is heavy.
  ///
  /// - Parameters:
  ///   - samples: the keys of the changes at evenly spaced bytes of the log.
  ///   - root: the prefix of all keys of the log.
  /// - Returns: nil if the bytes are spread over many keys or folders.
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
      keys = members
      depth = name.count
    }
  }
}

/// Says that a log has dropped the changes of a heavy key or folder up to an index, and kept older changes of other keys.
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
