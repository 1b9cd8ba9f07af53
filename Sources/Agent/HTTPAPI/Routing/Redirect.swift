import ProconsulHTTPServer
import ProconsulRoutes

/// Redirect responses.
enum Redirect {
  /// Like Go's HTTP server, includes an HTML link in responses to GET.
  static func respond(_ method: HTTPMethod, _ status: HTTPStatus, to location: String) -> DirectResponse {
    guard location.utf8.count <= HeadWriter.valueBytesMax else {
      return DirectResponse(.badRequest("The URL is too long to be redirected"))
    }
    var head = ResponseHead(status, method == .get || method == .head ? .html : .none)
    head.isFromAPI = false
    head.headers = [("Location", location)]
    guard method == .get else { return DirectResponse(head: head, body: "") }
    return DirectResponse(head: head, body: "<a href=\"\(escaped(location))\">\(status.reason)</a>.\n\n")
  }

  /// For browsers, `path` relative to the request's folder, so that they keep the prefix of a proxy. It must lie in that folder.
  static func location(_ path: String, from head: RequestHead, _ memory: UnsafeRawBufferPointer) -> String {
    guard head.header("accept", in: memory)?.text(in: memory).contains("text/html") == true else { return path }
    let depth = head.path.bytes(in: memory).count { $0 == UInt8(ascii: "/") }
    return "./" + path.split(separator: "/", omittingEmptySubsequences: false).dropFirst(depth).joined(separator: "/")
  }

  /// Escapes a string for HTML.
  static func escaped(_ text: String) -> String {
    var result = ""
    for character in text.unicodeScalars {
      switch character {
      case "&": result += "&amp;"
      case "<": result += "&lt;"
      case ">": result += "&gt;"
      case "\"": result += "&#34;"
      case "'": result += "&#39;"
      default: result.unicodeScalars.append(character)
      }
    }
    return result
  }
}
