/// A status code with its reason phrase (RFC 9110 section 15).
package struct HTTPStatus: Equatable, Sendable {
  package let code: UInt16

  package init(code: UInt16) { self.code = code }

  package static let ok = HTTPStatus(code: 200)
  package static let movedPermanently = HTTPStatus(code: 301)
  package static let temporaryRedirect = HTTPStatus(code: 307)
  package static let badRequest = HTTPStatus(code: 400)
  package static let unauthorized = HTTPStatus(code: 401)
  package static let forbidden = HTTPStatus(code: 403)
  package static let notFound = HTTPStatus(code: 404)
  package static let methodNotAllowed = HTTPStatus(code: 405)
  package static let requestTimeout = HTTPStatus(code: 408)
  package static let conflict = HTTPStatus(code: 409)
  package static let gone = HTTPStatus(code: 410)
  package static let contentTooLarge = HTTPStatus(code: 413)
  package static let expectationFailed = HTTPStatus(code: 417)
  package static let tooManyRequests = HTTPStatus(code: 429)
  package static let headerFieldsTooLarge = HTTPStatus(code: 431)
  package static let internalServerError = HTTPStatus(code: 500)
  package static let notImplemented = HTTPStatus(code: 501)
  package static let serviceUnavailable = HTTPStatus(code: 503)
  package static let versionNotSupported = HTTPStatus(code: 505)
  package static let insufficientStorage = HTTPStatus(code: 507)

  package var reason: StaticString {
    switch code {
    case 200: "OK"
    case 301: "Moved Permanently"
    case 307: "Temporary Redirect"
    case 400: "Bad Request"
    case 401: "Unauthorized"
    case 403: "Forbidden"
    case 404: "Not Found"
    case 405: "Method Not Allowed"
    case 408: "Request Timeout"
    case 409: "Conflict"
    case 410: "Gone"
    case 412: "Precondition Failed"
    case 413: "Request Entity Too Large"
    case 417: "Expectation Failed"
    case 429: "Too Many Requests"
    case 431: "Request Header Fields Too Large"
    case 500: "Internal Server Error"
    case 501: "Not Implemented"
    case 502: "Bad Gateway"
    case 503: "Service Unavailable"
    case 504: "Gateway Timeout"
    case 507: "Insufficient Storage"
    case 505: "HTTP Version Not Supported"
    default: "Status"
    }
  }
}
