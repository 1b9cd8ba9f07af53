package import Model

/// `auto-config.json`: the response in protobuf's JSON mapping, as Consul stores it (wire/protobuf.md, "JSON").
extension AutoConfigResponse {
  private static let indexNames = ["CreateIndex", "ModifyIndex"]
  /// Messages that Consul always writes, by the field that has them. Their content has no meaning here.
  private static let placeholders = ["CARoots": "QueryMeta", "Certificate": "EnterpriseMeta"]

  /// Reads a file of Consul, or of any release of this program.
  ///
  /// - Throws: `JSONError` or `DecodingError`.
  package init(file bytes: [UInt8]) throws {
    // This style takes numbers in quotes, too.
    try self.init(from: Self.hoistingIndexes(try Dynamic(json: bytes)), DecodingContext(.configuration))
  }

  /// The content of the file. Empty fields are omitted: Consul rejects unknown ones, and its releases name some differently.
  ///
  /// The serial number of a root stays a number. The mapping allows that.
  package func file() throws(JSONError) -> String {
    var writer = JSONWriter()
    encodeJSON(&writer, [])
    var document = Self.nestingIndexes(try Dynamic(json: writer.finish())).object ?? DynamicObject()
    for (field, placeholder) in Self.placeholders {
      guard var members = document[field]?.object else { continue }
      members[placeholder] = [:]
      document[field] = .object(members)
    }
    return Dynamic.object(document).json
  }

  private static func hoistingIndexes(_ value: Dynamic) -> Dynamic {
    if let elements = value.array { return .array(elements.map(hoistingIndexes)) }
    guard let members = value.object else { return value }
    var result = DynamicObject(members.map { ($0.key, hoistingIndexes($0.value)) })
    for (name, index) in members["RaftIndex"]?.object ?? DynamicObject() { result[name] = index }
    return .object(result)
  }

  private static func nestingIndexes(_ value: Dynamic) -> Dynamic {
    if let elements = value.array { return .array(elements.map(nestingIndexes)) }
    guard let members = value.object else { return value }
    var result = DynamicObject()
    var indexes = DynamicObject()
    for (name, member) in members {
      if indexNames.contains(name) {
        indexes.append(name, .string(member.json))
      } else if ![.null, false, 0, "", []].contains(member) {
        result.append(name, nestingIndexes(member))
      }
    }
    if !indexes.isEmpty { result.append("RaftIndex", .object(indexes)) }
    return .object(result)
  }
}
