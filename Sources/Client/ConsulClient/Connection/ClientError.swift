public import Basics

/// Why a call to an agent failed.
public enum ClientError: Error, Equatable, CustomStringConvertible {
  /// Invalid configuration; nothing was sent.
  case configuration(String)
  /// An invalid key; nothing was sent.
  case invalidKey(String)
  /// No response: connection refused or closed, untrusted certificate, or timeout.
  case noResponse(method: String, url: String, cause: ConnectionFailure)
  /// A response with an unexpected status; `body` is the agent's message, trimmed.
  case unexpectedStatus(code: Int, body: String)
  /// A response that cannot be decoded.
  case malformedResponse(String)
  /// The key is used by another kind of lock.
  case lockConflict(String)
  /// This object already holds the lock or semaphore, or does not hold it.
  case lockState(String)

  public var description: String {
    switch self {
    case .configuration(let text), .lockConflict(let text), .lockState(let text): text
    case .invalidKey(let key): "Invalid key. Key must not begin with a '/': \(key)"
    case .noResponse(let method, let url, let cause):
      "\(method.prefix(1))\(method.dropFirst().lowercased()) \"\(url)\": \(cause)"
    case .unexpectedStatus(let code, let body): "Unexpected response code: \(code) (\(body))"
    case .malformedResponse(let text): text
    }
  }

  /// Whether the same request may succeed later: there was no response, a server error, or overload.
  public var isTemporary: Bool {
    switch self {
    case .noResponse, .unexpectedStatus(429, _): true
    default: isServerError
    }
  }

  package var isNotFound: Bool { if case .unexpectedStatus(404, _) = self { true } else { false } }

  /// Whether the agent returned a server error (5xx), which may be temporary.
  public var isServerError: Bool {
    if case .unexpectedStatus(let code, _) = self { return (500..<600).contains(code) }
    return false
  }
}
