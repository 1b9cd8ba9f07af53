/// # JWT
///
/// Parses signed tokens (RFC 7519) and key sets (RFC 7517), and verifies signatures. Logins and the built-in proxy share it.
/// Which claims a token needs, and where keys come from, is up to them.

/// Why a token or a key set cannot be parsed.
package enum JWTError: Error, Equatable, CustomStringConvertible {
  /// The input exceeds a limit, in bytes.
  case tooLarge(what: String, limit: Int)
  case malformedToken(String)
  case malformedKeySet(String)

  package var description: String {
    switch self {
    case .tooLarge(let what, let limit): "\(what) exceeds the limit of \(limit) bytes"
    case .malformedToken(let reason), .malformedKeySet(let reason): reason
    }
  }
}
