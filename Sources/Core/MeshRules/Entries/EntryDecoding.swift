package import Model

extension ConfigEntry {
  /// Decodes an entry from a request or file: field names in any case, for most kinds also with underscores, and values
  /// with unambiguous type conversions. Server-side fields (indexes, hash, precedence, status) are ignored.
  ///
  /// - Parameters:
  ///   - blocks: whether `body` was written in HCL, where an object is a list of one object, also in opaque maps, and
  ///     integers stay integers.
  ///   - acceptsNamespaces: if false, the fields that exist only with namespaces are unknown.
  /// - Throws: `ConfigEntryError` with all unknown fields, or all values of the wrong type.
  package init(body: Dynamic, blocks: Bool = false, acceptsNamespaces: Bool = false) throws(ConfigEntryError) {
    let members: DynamicObject
    switch body {
    case .object(let object): members = object
    case .null: members = DynamicObject()
    default: throw ConfigEntryError("a config entry must be an object, not \(body.typeName)")
    }
    let kind = try Self.kind(of: members)
    func read<Kind: ConfigEntryRecord>(_ type: Kind.Type) throws(ConfigEntryError) -> any ConfigEntryRecord {
      var reader = EntryReader(kind, blocks: blocks, acceptsNamespaces: acceptsNamespaces)
      let canonical = reader.record(members, Kind.schema.fields, path: "")
      try reader.finish()
      do throws(DecodingError) {
        return try Kind(from: .object(canonical), DecodingContext(.configuration))
      } catch {
        throw ConfigEntryError(EntryReader.report([EntryReader.text(of: error)]))
      }
    }
    self.init(try read(kind.type))
    forgetStatus()
    if var intentions = self.as(ServiceIntentions.self) {
      intentions.forgetLegacy()
      record = intentions
    }
  }

  private static func kind(of members: DynamicObject) throws(ConfigEntryError) -> ConfigEntryKind {
    guard let value = members["Kind"] ?? members["kind"] else {
      throw ConfigEntryError("the config entry has no Kind; add one, such as \"service-defaults\"")
    }
    guard let name = value.string else { throw ConfigEntryError("Kind must be a string, such as \"service-defaults\"") }
    guard let kind = ConfigEntryKind(rawValue: name) else {
      // Clients match this phrase to detect servers that do not know a kind.
      let text = "\(MatchedPhrase.unknownEntryKind): \(name)"
      throw ConfigEntryError(
        EnterpriseMesh.refusal(ofKind: name).map { "\(text): \($0)" } ?? text + ConfigEntryKind.suggestion(for: name))
    }
    return kind
  }
}

extension ServiceIntentions {
  /// Clears the fields that only the legacy intention endpoints set.
  fileprivate mutating func forgetLegacy() {
    for index in sources.indices {
      sources[index].legacyID = ""
      sources[index].legacyMeta = StringMap()
      sources[index].legacyCreateTime = nil
      sources[index].legacyUpdateTime = nil
    }
  }
}

extension ConfigEntryKind {
  /// The ending of a message about an unknown kind.
  package static func suggestion(for name: String) -> String { name.suggestion(among: allCases.map(\.rawValue)) }
}
