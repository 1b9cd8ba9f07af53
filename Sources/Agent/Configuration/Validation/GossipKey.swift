import Model

/// Gossip encryption keys: 16, 24 or 32 bytes in base64.
package enum GossipKey {
  /// Why the key is invalid; nil for a valid or empty one.
  package static func problem(_ text: String) -> String? {
    if text.isEmpty { return nil }
    switch Base64.decode(text) {
    case .success(let bytes): return [16, 24, 32].contains(bytes.count) ? nil : "key size must be 16, 24 or 32 bytes"
    case .failure(let error): return error.description
    }
  }

  /// The bytes of a key; nil if it is invalid.
  package static func bytes(_ text: String) -> [UInt8]? {
    guard problem(text) == nil, case .success(let bytes) = Base64.decode(text), !bytes.isEmpty else { return nil }
    return bytes
  }
}
