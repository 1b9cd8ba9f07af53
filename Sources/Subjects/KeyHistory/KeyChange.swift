package import Model
import ProconsulStore

/// One change of one key. Every server derives it while it applies a command.
package struct KeyChange: Record {
  /// Of the command. All changes of a transaction share it.
  package var index: UInt64 = 0
  package var key = ""
  /// The key afterwards; nil if it was deleted.
  package var entry: Row<KVEntry>?
  /// Whether the value of `entry` was removed.
  package var isPurged = false
  /// When the value was purged, and by which token. Unset for a version that is older than the history.
  package var purgeTime = Timestamp()
  package var purgerID = ""
  /// Unset for a version that is older than the history.
  package var time = Timestamp()
  package var accessorID = ""
  /// The raw value of a `ChangeCause`; "" for an ordinary write.
  package var cause = ""

  package init() {}

  /// A version of which only the content is known.
  init(version entry: Row<KVEntry>, isPurged: Bool) {
    index = entry.value.modifyIndex
    key = entry.value.key
    self.entry = entry
    self.isPurged = isPurged
  }

  package static let schema = Schema<KeyChange>("KeyChange") {
    $0.field("Index", \.index)
    $0.field("Key", \.key)
    $0.field("Entry", \.entry, .omitEmptyOnWire)
    $0.field("Purged", \.isPurged, .omitEmptyOnWire)
    $0.field("PurgeTime", \.purgeTime, .omitEmptyOnWire)
    $0.field("PurgedBy", \.purgerID, .omitEmptyOnWire)
    $0.field("Time", \.time)
    $0.field("AccessorID", \.accessorID, .omitEmptyOnWire)
    $0.field("Cause", \.cause, .omitEmptyOnWire)
  }
}

/// A change with what it takes to undo it.
package struct KeptChange: Record {
  package var change = KeyChange()
  /// The key before; nil if it did not exist.
  var previous: Row<KVEntry>?
  var isPreviousPurged = false

  package init() {}

  /// Bytes of memory besides the key and the values: this record, the previous entry and the headers of their strings.
  private static let overhead = 384

  /// In bytes. A value that two changes share counts twice, as it does on disk.
  package var size: Int {
    Self.overhead + change.key.utf8.count + (change.entry?.value.value.count ?? 0) + (previous?.value.value.count ?? 0)
  }

  /// The same without its values.
  ///
  /// - Parameter current: the key as it is now. That version is kept.
  func purged(except current: Row<KVEntry>?, at time: Timestamp, by accessorID: String) -> KeptChange {
    func emptied(_ row: Row<KVEntry>) -> Row<KVEntry> {
      var entry = row.value
      entry.value = Bytes()
      return Row(entry)
    }
    var purged = self
    purged.previous = previous.map(emptied)
    purged.isPreviousPurged = previous != nil
    if let entry = change.entry, entry != current, !change.isPurged {
      purged.change.entry = emptied(entry)
      purged.change.isPurged = true
      purged.change.purgeTime = time
      purged.change.purgerID = accessorID
    }
    return purged
  }

  package static let schema = Schema<KeptChange>("KeptChange") {
    $0.embed(\.change)
    $0.field("Previous", \.previous, .omitEmptyOnWire)
    $0.field("PreviousPurged", \.isPreviousPurged, .omitEmptyOnWire)
  }
}
