import ProconsulCodec

/// A parsed token in compact form (RFC 7515, section 7.1); its content is untrusted until the signature is verified.
package struct SignedToken: Sendable {
  /// Maximum size of a token in bytes, ten times that of real providers.
  package static let sizeMax = 128 << 10

  /// The algorithm in the header, supported or not.
  package let algorithmName: String
  package let algorithm: SignatureAlgorithm?
  /// The key ID; "" if the token has none.
  package let keyID: String
  package let claims: Claims
  private let signature: [UInt8]
  private let message: [UInt8]

  /// - Throws: `.tooLarge`, `.malformedToken`
  package init(_ text: String) throws(JWTError) {
    let bytes = Array(text.utf8)
    guard bytes.count <= Self.sizeMax else { throw .tooLarge(what: "token", limit: Self.sizeMax) }
    let parts = bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    guard parts.count == 3 else {
      throw .malformedToken("compact JWS format must have three parts")
    }
    let header = try Self.object(parts[0], "header")
    guard let name = header["alg"]?.string else {
      throw .malformedToken("header names no algorithm")
    }
    // Critical extensions are not supported (RFC 7515, section 4.1.11).
    guard header["crit"] == nil else {
      throw .malformedToken("unsupported critical header")
    }
    algorithmName = name
    algorithm = SignatureAlgorithm(rawValue: name)
    keyID = header["kid"]?.string ?? ""
    let payload = try Self.object(parts[1], "payload")
    claims = try Claims(payload)
    guard let signature = Base64URL.decode(parts[2]) else {
      throw .malformedToken("signature is not base64")
    }
    self.signature = signature
    message = Array(bytes[..<parts[1].endIndex])
  }

  private static func object(_ part: ArraySlice<UInt8>, _ what: String) throws(JWTError) -> DynamicObject {
    guard let json = Base64URL.decode(part) else {
      throw .malformedToken("\(what) is not base64")
    }
    do throws(JSONError) {
      if case .object(let members) = try Dynamic(json: json) { return members }
    } catch {
      throw .malformedToken("\(what): \(error)")
    }
    throw .malformedToken("\(what) is not an object")
  }

  func isSigned(by key: VerificationKey) -> Bool {
    guard let algorithm else { return false }
    return key.verifies(signature, of: message, by: algorithm)
  }
}
