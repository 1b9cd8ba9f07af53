import Model
import ProconsulJWT

/// Maps claims to attributes of an identity. A claim is given by name or, with a leading slash, as a JSON pointer (RFC 6901).
struct ClaimMapping: Sendable {
  /// Claim to attribute: `value.NAME`.
  var values: StringMap
  /// The same for lists: `list.NAME`.
  var lists: StringMap

  /// - Throws: `AuthenticationError.setting` if two claims map to the same attribute.
  init(values: StringMap, lists: StringMap) throws(AuthenticationError) {
    for (name, mapping) in [("ClaimMappings", values), ("ListClaimMappings", lists)] {
      var seen: Set<String> = []
      for entry in mapping where !seen.insert(entry.value).inserted {
        throw .setting("\(name) contains multiple mappings for key \(entry.value.goQuoted)")
      }
    }
    self.values = values
    self.lists = lists
  }

  /// The attributes for the claims. A claim that is missing or null results in none.
  ///
  /// - Throws: `AuthenticationError.claim` for claims that are not a string, number or boolean.
  func attributes(of claims: Claims) throws(AuthenticationError) -> ClaimAttributes {
    var attributes = ClaimAttributes()
    for entry in values {
      guard let value = Self.claim(entry.key, in: claims.members) else {
        attributes.missingValues.insert(entry.value)
        continue
      }
      guard let text = value.scalarText else {
        throw .claim("error converting claim '\(entry.key)' to string from unknown type \(value.goTypeName)")
      }
      attributes.values[entry.value] = text
    }
    for entry in lists {
      guard let value = Self.claim(entry.key, in: claims.members) else { continue }
      let elements = value.array ?? [value]
      let texts = elements.compactMap(\.scalarText)
      guard texts.count == elements.count else {
        throw .claim("\(entry.key.goQuoted) list claim could not be converted to string list")
      }
      attributes.lists[entry.value] = texts
    }
    return attributes
  }

  /// Nil for a missing claim.
  static func claim(_ name: String, in members: DynamicObject) -> Dynamic? {
    guard name.hasPrefix("/") else { return members[name]?.nonNull }
    var value = Dynamic.object(members)
    for part in name.dropFirst().split(separator: "/", omittingEmptySubsequences: false) {
      let key = String(part.replacing("~1", with: "/").replacing("~0", with: "~"))
      switch value {
      case .object(let members):
        guard let next = members[key] else { return nil }
        value = next
      case .array(let elements):
        guard let index = Int(key), elements.indices.contains(index) else { return nil }
        value = elements[index]
      default: return nil
      }
    }
    return value.nonNull
  }
}

extension Dynamic {
  fileprivate var nonNull: Dynamic? { if case .null = self { nil } else { self } }

  var goTypeName: String {
    switch self {
    case .null: "<nil>"
    case .bool: "bool"
    case .int, .uint, .double: "json.Number"
    case .string: "string"
    case .array: "[]interface {}"
    case .object: "map[string]interface {}"
    }
  }
}
