import Model
package import ProconsulStore

/// One key, or all keys with a prefix.
package struct KeySelection: Sendable {
  package let name: String
  package let isPrefix: Bool
  package let bytes: Key

  package init(_ name: String, isPrefix: Bool) {
    self.name = name
    self.isPrefix = isPrefix
    bytes = .exact(name)
  }

  package func contains(_ key: String) -> Bool {
    if isPrefix, bytes.isEmpty { return true }
    return key.withWireBytes { (isPrefix || $0.count == bytes.count) && $0.starts(with: bytes) }
  }

  package var watch: WatchPoint { isPrefix ? .keyPrefix(name) : .key(name) }
}
