import Model

/// The encryption keys of a pool: the primary key encrypts, all keys decrypt.
package struct GossipKeyring: Sendable, Equatable {
  /// 16, 24 or 32 bytes each (AES-128, -192, -256), the primary one first. Empty: no encryption.
  package private(set) var keys: [[UInt8]]

  /// No encryption.
  package init() { keys = [] }

  /// - Throws: `keySize`.
  package init(keys: [[UInt8]]) throws(GossipError) {
    self.keys = []
    for key in keys { try install(key) }
  }

  package var isEmpty: Bool { keys.isEmpty }
  package var primary: [UInt8]? { keys.first }

  /// In base64, the primary key first, as in keyring files.
  package var texts: [String] { keys.map { Base64.encode($0) } }

  /// Adds a key for decryption. An installed key stays in place.
  ///
  /// - Throws: `keySize`.
  mutating func install(_ key: [UInt8]) throws(GossipError) {
    guard [16, 24, 32].contains(key.count) else { throw .keySize }
    if !keys.contains(key) { keys.append(key) }
  }

  /// Makes a key the primary one.
  ///
  /// - Throws: `keyNotInRing`.
  mutating func use(_ key: [UInt8]) throws(GossipError) {
    guard let index = keys.firstIndex(of: key) else { throw .keyNotInRing }
    keys.insert(keys.remove(at: index), at: 0)
  }

  /// Removes a key; does nothing if it is not installed.
  ///
  /// - Throws: `keyIsPrimary`.
  mutating func remove(_ key: [UInt8]) throws(GossipError) {
    if key == primary { throw .keyIsPrimary }
    keys.removeAll { $0 == key }
  }
}
