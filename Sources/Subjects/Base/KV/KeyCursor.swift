package import Model
package import ProconsulStore

/// Which keys a token may read.
package struct KeyVisibility: Sendable {
  let allows: @Sendable (_ key: String) -> Bool
  /// True if all keys with a prefix may be read, false if none may; nil if it depends on the key.
  let allowsAll: @Sendable (_ prefix: String) -> Bool?
}

/// Iterates over the keys with a prefix, in byte order, and can skip folders: all keys with a longer common prefix.
struct KeyCursor {
  private let rows: RadixTree<Row<KVEntry>>
  private let prefix: Key
  private var cursor: RadixCursor<Row<KVEntry>>

  init(_ rows: RadixTree<Row<KVEntry>>, prefix: Key) {
    self.rows = rows
    self.prefix = prefix
    cursor = rows.values(prefix: prefix)
  }

  mutating func next() -> Row<KVEntry>? {
    guard let row = cursor.next(), row.value.key.withWireBytes({ $0.starts(with: prefix) }) else { return nil }
    return row
  }

  /// Skips all keys up to this one, and this one.
  mutating func skip(through key: Key) {
    if !key.lexicographicallyPrecedes(prefix) { cursor = rows.values(from: key + [0]) }
  }

  /// Skips all keys that start with `folder`.
  mutating func skip(_ folder: Key) {
    // The smallest key above all of them: increment the last byte that is not 0xFF.
    var next = folder
    while next.last == .max { next.removeLast() }
    guard let last = next.indices.last else { return cursor = RadixTree().values }
    next[last] += 1
    cursor = rows.values(from: next)
  }
}

/// Iterates over the visible keys. Hidden folders are skipped as a whole.
package struct VisibleKeyCursor {
  private var keys: KeyCursor
  private let start: Int
  private let visibility: KeyVisibility?
  /// The last folder in which the keys have to be checked one by one.
  private var mixedFolder: Key?

  /// - Parameter visibility: nil shows everything.
  package init(_ rows: RadixTree<Row<KVEntry>>, prefix: Key, visibility: KeyVisibility?) {
    keys = KeyCursor(rows, prefix: prefix)
    start = prefix.count
    self.visibility = visibility
  }

  package mutating func next() -> Row<KVEntry>? {
    while let row = keys.next() {
      guard let visibility, !visibility.allows(row.value.key) else { return row }
      // Most rules apply to folders.
      guard let folder = row.value.key.folder(.slash, behind: start), folder != mixedFolder else { continue }
      if visibility.allowsAll(String(wire: folder)) == false { keys.skip(folder) } else { mixedFolder = folder }
    }
    return nil
  }

  package mutating func skip(_ folder: Key) { keys.skip(folder) }
  package mutating func skip(through key: Key) { keys.skip(through: key) }

  /// Whether any key that starts with `prefix` is hidden. Visible folders are skipped as a whole.
  package static func hidesSome(of rows: RadixTree<Row<KVEntry>>, prefix: Key, from visibility: KeyVisibility) -> Bool {
    var keys = KeyCursor(rows, prefix: prefix)
    var mixedFolder: Key?
    while let row = keys.next() {
      guard visibility.allows(row.value.key) else { return true }
      guard let folder = row.value.key.folder(.slash, behind: prefix.count), folder != mixedFolder else { continue }
      if visibility.allowsAll(String(wire: folder)) == true { keys.skip(folder) } else { mixedFolder = folder }
    }
    return false
  }
}

/// Iterates over names as listed with a separator: truncated after the first separator behind the prefix, without duplicates.
/// Skips all other keys below such a name.
package struct KeyNameCursor {
  private var keys: VisibleKeyCursor
  private let prefix: Key
  private let separator: Key

  package init(_ rows: RadixTree<Row<KVEntry>>, prefix: Key, separator: Key, visibility: KeyVisibility?) {
    keys = VisibleKeyCursor(rows, prefix: prefix, visibility: visibility)
    self.prefix = prefix
    self.separator = separator
  }

  /// Skips all names up to this one, and this one.
  package mutating func skip(through name: String) {
    keys.skip(through: .exact(name))
    if name.withWireBytes({ $0.starts(with: prefix) }), let folder = name.folder(separator, behind: prefix.count) {
      keys.skip(folder)
    }
  }

  package mutating func next() -> String? {
    guard let key = keys.next()?.value.key else { return nil }
    guard let folder = key.folder(separator, behind: prefix.count) else { return key }
    keys.skip(folder)
    return String(wire: folder)
  }
}

extension Key {
  fileprivate static let slash = Key.exact("/")
}

extension String {
  /// The bytes up to the end of the first separator at or after `start`; nil if there is none.
  fileprivate func folder(_ separator: Key, behind start: Int) -> Key? {
    guard let first = separator.first else { return nil }
    return withWireBytes { bytes in
      var place = start
      while place + separator.count <= bytes.count {
        if bytes[place] == first, bytes[place..<place + separator.count].elementsEqual(separator) {
          return Array(bytes[..<(place + separator.count)])
        }
        place += 1
      }
      return nil
    }
  }
}
