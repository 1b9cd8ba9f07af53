/// Names that keys cannot have unless the agent's configuration allows them (`disable_kv_key_validation`): many programs build
/// URLs and paths of files from keys, and some that check a prefix do not see that `..` leads out of it.
package enum KeyName {
  /// Why a key cannot be called so; nil for one that can. Names that are still percent-encoded count as what they become.
  package static func problem(_ key: String) -> String? {
    if traversesUpwards(key) { return "invalid key name, must not contain path traversal sequences" }
    if key.hasPrefix(" ") || key.hasSuffix(" ") { return "invalid key name, must not begin or end with a space" }
    return nil
  }

  private static func traversesUpwards(_ key: String) -> Bool {
    if hasParentSegment(key) { return true }
    guard key.utf8.contains(UInt8(ascii: "%")) else { return false }
    var name = key
    // Somebody may decode more than once.
    for _ in 0..<4 {
      name = decoded(name)
      if hasParentSegment(name) { return true }
    }
    return false
  }

  private static func hasParentSegment(_ name: String) -> Bool {
    var (length, dots) = (0, 0)
    for byte in name.utf8 {
      switch byte {
      case UInt8(ascii: "/"):
        if length == 2, dots == 2 { return true }
        (length, dots) = (0, 0)
        continue
      case UInt8(ascii: "."): dots &+= 1
      default: break
      }
      length &+= 1
    }
    return length == 2 && dots == 2
  }

  /// Takes off the encoding of dots and slashes, wherever it stands: the rest of a name need not be encoded well.
  private static func decoded(_ name: String) -> String {
    var name = name
    for (escape, character) in [("%2e", "."), ("%2E", "."), ("%2f", "/"), ("%2F", "/"), ("%25", "%")] {
      name = name.replacing(escape, with: character)
    }
    return name
  }
}

extension Request {
  /// - Throws: the answer for a key that cannot be called so.
  package func checkKeyName(_ settings: HTTPSettings) throws(HTTPError) {
    if settings.checksKeyNames, let problem = KeyName.problem(suffix) { throw .server(problem) }
  }
}
