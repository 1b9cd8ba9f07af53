package import Model

/// The credentials in a configuration of the provider `vault`, which can be written but not read.
package enum VaultSecrets {
  /// What readers see instead of a secret, and may send back to keep it.
  package static let placeholder = "hidden"

  /// The configuration as the API shows it.
  package static func hidden(_ config: DynamicMap) -> DynamicMap {
    DynamicMap(replacing(in: config.members) { _, _ in placeholder })
  }

  /// All secrets in a configuration.
  package static func all(in config: DynamicMap) -> [String] { Array(byPlace(config).values) }

  /// The configuration with the stored secrets in the place of placeholders. They go only to the address that they were stored
  /// with: otherwise a caller could read them at a server of its own.
  ///
  /// - Parameter stored: nil if another provider is in force.
  package static func restored(_ config: DynamicMap, from stored: DynamicMap?) throws(CAOptionError) -> DynamicMap {
    let wanted = byPlace(config).filter { $0.value == placeholder }.keys.sorted()
    guard let first = wanted.first else { return config }
    let known = stored.map(byPlace) ?? [:]
    if let unknown = wanted.first(where: { known[$0] == nil }) {
      throw CAOptionError("\(unknown) is \"\(placeholder)\", but none is stored: send the secret itself")
    }
    guard stored.flatMap(address) == address(config) else {
      throw CAOptionError("Address changes, so \(first) cannot stay \"\(placeholder)\": send the secret itself")
    }
    return DynamicMap(
      replacing(in: config.members) { place, text in text == placeholder ? known[place] ?? text : text })
  }

  private static func address(_ config: DynamicMap) -> String? {
    var reader = CAOptionReader(config.members)
    return try? VaultOptions.address(&reader)
  }

  private static func byPlace(_ config: DynamicMap) -> [String: String] {
    var found: [String: String] = [:]
    _ = replacing(in: config.members) { place, text in
      found[place] = text
      return text
    }
    return found
  }

  private static func isSecret(_ name: String) -> Bool {
    if name.hasSuffix("path") { return false }
    return ["jwt", "roleid", "pkcs7", "nonce", "iamrequestheaders"].contains(name) || Redaction.isSecret(name: name)
  }

  /// - Parameter change: gets each secret with its place, such as `authmethod.params.secretid`.
  private static func replacing(
    in members: DynamicObject, at prefix: String = "", _ change: (_ place: String, _ text: String) -> String
  ) -> DynamicObject {
    let changed = members.map { key, value -> (key: String, value: Dynamic) in
      let name = CAOptionReader.normalized(key)
      if let block = CAOptionReader.block(value) {
        let inner = Dynamic.object(replacing(in: block, at: "\(prefix)\(name).", change))
        return (key, value.array == nil ? inner : .array([inner]))
      }
      guard isSecret(name), value != .null, value != "", value.bool == nil else { return (key, value) }
      let text = value.string ?? value.json
      let new = change(prefix + name, text)
      return (key, new == text ? value : .string(new))
    }
    return DynamicObject(changed)
  }
}
