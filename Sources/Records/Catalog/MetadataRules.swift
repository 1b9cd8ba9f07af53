/// The rules for the metadata of nodes and services.
public enum MetadataRules {
  public static let pairLimit = 64
  /// Both in bytes.
  public static let keyLimit = 128
  public static let valueLimit = 512

  /// Why these pairs are invalid; nil if they are valid.
  ///
  /// - Parameters:
  ///   - kind: the kind of the service that they belong to.
  ///   - allowsReserved: whether to accept the keys that agents set themselves, as a search does.
  public static func problem(_ pairs: StringMap, kind: String = "", allowsReserved: Bool = false) -> String? {
    if pairs.count > pairLimit { return "the metadata has \(pairs.count) pairs; reduce them to \(pairLimit) or fewer" }
    // Malformed keys are reported before overlong or reserved ones.
    for rule in [keyProblem, limitProblem] {
      for pair in pairs {
        let isOpen = allowsReserved || kind == ServiceKind.meshGateway && pair.key == "consul-wan-federation"
        if let reason = rule(pair.key, pair.value, isOpen) {
          return "invalid metadata pair ('\(pair.key)', '\(pair.value)'): \(reason)"
        }
      }
    }
    return nil
  }

  private static func keyProblem(_ key: String, _ value: String, _ allowsReserved: Bool) -> String? {
    if key.isEmpty { return "the key is empty" }
    return key.isName(allowing: "-_") ? nil : "a key may contain only letters, digits, '-' and '_'"
  }

  private static func limitProblem(_ key: String, _ value: String, _ allowsReserved: Bool) -> String? {
    if key.utf8.count > keyLimit { return "the key is longer than \(keyLimit) bytes" }
    if !allowsReserved, key.hasPrefix("consul-") {
      return "keys that start with 'consul-' belong to the agent; choose another prefix"
    }
    return value.utf8.count > valueLimit ? "the value is longer than \(valueLimit) bytes" : nil
  }
}
