package import ProconsulCodec

/// The claims of a token (RFC 7519, section 4).
package struct Claims: Sendable {
  package private(set) var members: DynamicObject
  package let issuer: String?
  /// The audience of the token: one or several.
  package let audience: [String]
  /// Seconds since 1970.
  package let expiration: Double?
  package let notBefore: Double?
  package let issuedAt: Double?

  /// - Throws: `JWTError.malformedToken` for registered claims of the wrong type.
  package init(_ members: DynamicObject) throws(JWTError) {
    self.members = members
    issuer = try Self.text("iss", members)
    switch members["aud"] {
    case nil, .null: audience = []
    case .string(let one): audience = [one]
    case .array(let several):
      let texts = several.compactMap(\.string)
      guard texts.count == several.count else { throw .malformedToken("aud claim is not a list of strings") }
      audience = texts
    default: throw .malformedToken("aud claim is neither a string nor a list of strings")
    }
    expiration = try Self.time("exp", members)
    notBefore = try Self.time("nbf", members)
    issuedAt = try Self.time("iat", members)
  }

  private static func text(_ name: String, _ members: DynamicObject) throws(JWTError) -> String? {
    switch members[name] {
    case nil, .null: return nil
    case .string(let text): return text
    default: throw .malformedToken("\(name) claim is not a string")
    }
  }

  private static func time(_ name: String, _ members: DynamicObject) throws(JWTError) -> Double? {
    switch members[name] {
    case nil, .null: return nil
    case .int(let seconds): return Double(seconds)
    case .uint(let seconds): return Double(seconds)
    case .double(let seconds) where seconds.isFinite: return seconds
    default: throw .malformedToken("\(name) claim is not a number of seconds")
    }
  }

  /// Adds claims from another source; existing ones are kept.
  package mutating func add(_ more: DynamicObject) {
    for (key, value) in more where members[key] == nil { members.append(key, value) }
  }
}
