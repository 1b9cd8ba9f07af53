import ProconsulJWT

extension SignedToken {
  /// - Parameter doing: the prefix of error messages.
  /// - Throws: `.tooLarge`, `.malformedToken`
  init(_ text: String, doing: String) throws(AuthenticationError) {
    do throws(JWTError) {
      self = try SignedToken(text)
    } catch {
      if case .tooLarge(let what, let limit) = error { throw .tooLarge(what: what, limit: limit) }
      throw .malformedToken(doing: doing, reason: error.description)
    }
  }
}

extension KeySet {
  /// - Throws: `.tooLarge`, `.provider` for an invalid key set.
  init(providerResponse body: [UInt8]) throws(AuthenticationError) {
    do throws(JWTError) {
      self = try KeySet(json: body)
    } catch {
      if case .tooLarge(let what, let limit) = error { throw .tooLarge(what: what, limit: limit) }
      throw .provider(error.description)
    }
  }
}

extension SignatureAlgorithm {
  /// - Throws: `AuthenticationError.setting` for an unknown name.
  static func list(_ names: [String]) throws(AuthenticationError) -> [SignatureAlgorithm] {
    var list: [SignatureAlgorithm] = []
    for name in names {
      guard let algorithm = SignatureAlgorithm(rawValue: name), !algorithm.usesSharedSecret else {
        throw .setting("Invalid supported algorithm: \(name)")
      }
      list.append(algorithm)
    }
    return list
  }
}
