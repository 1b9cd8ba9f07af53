import Basics
import Model

/// Hands a provider the values of its keys, and remembers which keys it knows and which of them are secret.
struct QuerySettings {
  private let pairs: QueryPairs
  private var knownKeys: Set<String> = ["provider"]
  private var secretKeys: Set<String> = []
  private var notes: [String] = []

  init(_ pairs: QueryPairs) { self.pairs = pairs }

  /// Nil for an empty value, too: that is what provisioning templates leave of an unset variable.
  mutating func optional(_ key: String) -> String? { possiblyEmpty(key).flatMap { $0.isEmpty ? nil : $0 } }

  mutating func possiblyEmpty(_ key: String) -> String? {
    knownKeys.insert(key)
    return pairs[key]
  }

  mutating func required(_ key: String) throws(DiscoveryError) -> String {
    guard let value = optional(key) else { throw DiscoveryError("\(key) is missing: add it") }
    return value
  }

  mutating func secret(_ key: String) -> Secret? {
    secretKeys.insert(key)
    return optional(key).map { Secret($0) }
  }

  /// A name and a value that are given together or not at all. The value may be empty.
  mutating func tag(_ nameKey: String, _ valueKey: String) throws(DiscoveryError) -> (name: String, value: String)? {
    let name = optional(nameKey)
    let value = possiblyEmpty(valueKey)
    if let name, let value { return (name, value) }
    if name == nil, value ?? "" == "" { return nil }
    throw DiscoveryError("\(nameKey) and \(valueKey) belong together: add the missing one")
  }

  mutating func choice<Choice: RawRepresentable<String> & CaseIterable>(
    _ key: String, default usual: Choice
  ) throws(DiscoveryError) -> Choice {
    guard let text = optional(key) else { return usual }
    guard let choice = Choice(rawValue: text) else {
      throw DiscoveryError(
        "\(key) is invalid: choose one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
    }
    return choice
  }

  mutating func flag(_ key: String) throws(DiscoveryError) -> Bool {
    switch optional(key)?.lowercased() {
    case nil, "false", "f", "0": return false
    case "true", "t", "1": return true
    default: throw DiscoveryError("\(key) is invalid: choose true or false")
    }
  }

  /// The URL that replaces the provider's API, without a final slash.
  mutating func endpoint() throws(DiscoveryError) -> String? {
    guard let url = optional("endpoint") else { return nil }
    let isHTTP = url.hasPrefix("https://") || url.hasPrefix("http://")
    guard isHTTP, WebAddress(url) != nil, !url.contains(where: { "@?#".contains($0) || $0.isWhitespace }) else {
      throw DiscoveryError("endpoint is invalid: write https://HOST[:PORT], without user or parameters")
    }
    return url.withoutFinalSlash
  }

  mutating func warn(_ text: String) { notes.append(text) }

  // MARK: After the provider has read its keys

  var warnings: [String] {
    let unknown = pairs.pairs.enumerated().filter { !knownKeys.contains($1.key) }
    return notes
      + unknown.map { index, pair in
        let name = Self.isKeyName(pair.key) ? pair.key : "of pair \(index + 1)"
        return "the key \(name) is unknown and has no effect"
      }
  }

  var secrets: [Secret] { pairs.pairs.filter { secretKeys.contains($0.key) }.map { Secret($0.value) } }

  /// The query without its secrets. The value of an unknown key is hidden, too: it may be a secret under a misspelled key.
  var redacted: String {
    pairs.pairs.map { key, value in
      if knownKeys.contains(key), !secretKeys.contains(key) { return "\(key)=\(QueryPairs.written(value))" }
      return "\(Self.isKeyName(key) ? key : "hidden")=hidden"
    }.joined(separator: " ")
  }

  /// Whether a word looks like the name of a key or provider, rather than like a piece of a secret.
  static func isKeyName(_ word: String) -> Bool {
    word.utf8.count <= 24 && word.isName(allowing: "_-") && word == word.lowercased()
  }
}
