import Model
/// Rejects unsafe key names, unless `disable_kv_key_validation` is set. Many programs build URLs and file paths from
/// keys, and a prefix check does not notice that `..` escapes the prefix.
package enum KeyName {
  /// Why a key name is invalid; nil if it is valid. Percent-encoded traversal is detected too.
  package static func problem(_ key: String) -> String? {
    let isPlain = key.withWireBytes {
      $0.allSatisfy { $0 != UInt8(ascii: ".") && $0 != UInt8(ascii: "%") && $0 != UInt8(ascii: " ") }
    }
    if isPlain { return nil }
    if traversesUpwards(key) { return "invalid key name, must not contain path traversal sequences" }
    if key.hasPrefix(" ") || key.hasSuffix(" ") { return "invalid key name, must not begin or end with a space" }
    return nil
  }

  private static func traversesUpwards(_ key: String) -> Bool {
    if hasParentSegment(key) { return true }
    guard key.utf8.contains(UInt8(ascii: "%")) else { return false }
    var name = key
    // A consumer may decode the name more than once.
    for _ in 0..<4 {
      name = decoded(name)
      if hasParentSegment(name) { return true }
    }
    return false
  }

  private static func hasParentSegment(_ name: String) -> Bool {
    var length = 0
    var dots = 0
    for byte in name.utf8 {
      switch byte {
      case UInt8(ascii: "/"):
        if length == 2, dots == 2 { return true }
        length = 0
        dots = 0
        continue
      case UInt8(ascii: "."): dots &+= 1
      default: break
      }
      length &+= 1
    }
    return length == 2 && dots == 2
  }

  /// Decodes only dots, slashes and percent signs, so the rest of the name need not be validly encoded.
  private static func decoded(_ name: String) -> String {
    var name = name
    for (escape, character) in [("%2e", "."), ("%2E", "."), ("%2f", "/"), ("%2F", "/"), ("%25", "%")] {
      name = name.replacing(escape, with: character)
    }
    return name
  }
}

extension Request {
  /// - Throws: an error response for an invalid key name.
  package func checkKeyName(_ settings: SharedHTTPSettings) throws(HTTPError) {
    if settings.checksKeyNames, let problem = KeyName.problem(suffix) { throw .badRequest(problem) }
  }
}
