import ProconsulRoutes

/// A part of the keys that one request reads.
enum KeyBatch: Equatable {
  case key(String)
  case prefix(String)

  /// What a key adds to a response besides its value, in bytes.
  private static let overhead = 256

  /// Covers each key once, with responses of about `bytesMax` at most.
  ///
  /// - Parameter sizes: the size of each key's value, in bytes.
  static func plan(_ sizes: [String: Int], bytesMax: Int = 1 << 20) -> [KeyBatch] {
    var batches: [KeyBatch] = []
    var pending = [(length: 0, keys: sizes.map { (name: Array($0.key.utf8), size: $0.value + overhead) })]
    while let (length, keys) = pending.popLast() {
      guard let first = keys.first else { continue }
      let prefix = String(validating: first.name.prefix(length), as: UTF8.self)
      if let prefix, isReadable(prefix), keys.reduce(0, { $0 + $1.size }) <= bytesMax {
        batches.append(.prefix(prefix))
        continue
      }
      batches += keys.filter { $0.name.count == length }.map { .key(String(decoding: $0.name, as: UTF8.self)) }
      let groups = Dictionary(grouping: keys.filter { $0.name.count > length }) { $0.name[length] }
      pending += groups.sorted { $0.key > $1.key }.map { (length + 1, $0.value) }
    }
    return batches
  }

  /// Agents redirect a path that ends in a dot segment, and some reject a prefix that would be invalid as a key.
  static func isReadable(_ prefix: String) -> Bool { !prefix.hasSuffix(".") && KeyName.problem(prefix) == nil }
}
