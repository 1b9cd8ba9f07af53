import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel

/// An error response: a status and a message.
package struct HTTPError: Error, Equatable {
  package var status: HTTPStatus
  package var text: String
  /// The missing permission, for the `X-Consul-Denied` header.
  package var denied: String?
  /// Whether the response carries query metadata headers, as Consul's does for errors that arise during the read.
  package var isFromRead = false
  /// Whether the client is at fault, although Consul responds with 500. Routes that Consul lacks respond with 400.
  let isMistake: Bool

  package init(_ status: HTTPStatus, _ text: String, denied: String? = nil, isMistake: Bool = false) {
    self.status = status
    self.text = text
    self.denied = denied
    self.isMistake = isMistake
  }

  package static func badRequest(_ text: String) -> HTTPError { HTTPError(.badRequest, text) }
  package static func notFound(_ text: String) -> HTTPError { HTTPError(.notFound, text) }
  package static func server(_ text: String) -> HTTPError { HTTPError(.internalServerError, text) }
  package static func mistake(_ text: String) -> HTTPError { HTTPError(.internalServerError, text, isMistake: true) }

  /// Maps a server error to its status and message.
  package init(_ error: ServerError) {
    switch error {
    case .rateLimited(let elsewhere):
      self.init(elsewhere ? .tooManyRequests : .serviceUnavailable, error.description)
    case .signingLimit, .tooManyCalls, .overloaded, .throttled, .overWriteRate:
      self.init(.tooManyRequests, error.description)
    case .permissionDenied, .tokenNotFound, .notBootstrapped, .accessObjectNotFound, .peerRefused:
      self.init(.forbidden, error.description)
    case .denied(let refusal): self.init(refusal)
    case .peerUnreachable: self.init(.serviceUnavailable, error.description)
    case .invalid(let text): self = .mistake(text)
    case .unwritableNamespace(let text): self.init(.badRequest, text)
    case .overBudget(let text): self.init(.insufficientStorage, text)
    case .lockout: self.init(.conflict, error.description)
    case .unknownMethod(let text):
      self.init(.internalServerError, "\(text): the server that had to answer runs a release without this feature")
    default: self.init(.internalServerError, error.description)
    }
  }

  /// Maps any error to a response.
  package init(any error: any Error) {
    switch error {
    case let error as HTTPError: self = error
    case let error as ServerError: self.init(error)
    case let error as any HTTPFailure: self = error.httpError
    default: self.init(.internalServerError, "\(error)")
    }
  }

  /// The response to an ACL error.
  package init(_ error: AccessControlError, accessor: String, isAnonymous: Bool) {
    switch error {
    case .notFound: self.init(.forbidden, MatchedPhrase.aclNotFound)
    case .notBootstrapped: self.init(.forbidden, AccessControlError.notBootstrappedText)
    case .unavailable: self.init(ServerError.noLeader)
    case .denied(let permission): self.init(AccessRefusal(permission, accessor: accessor, isAnonymous: isAnonymous))
    }
  }

  package init(_ refusal: AccessRefusal) { self.init(.forbidden, refusal.description, denied: refusal.header) }
}

/// An error that knows its status.
package protocol HTTPFailure: Error {
  var httpError: HTTPError { get }
}
