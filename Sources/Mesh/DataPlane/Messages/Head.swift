import Basics
import NIOCore

/// The head of a request or a response, whatever version of HTTP it came in and will leave in.
final class Head {
  /// Bytes of all fields.
  static let sizeMax = 60 << 10

  var method = ""
  var authority = ""
  var path = ""
  var query: String?
  var status = 0
  /// Without those of the transport.
  var headers: Headers = [:]
  /// Bytes of the body, if they were announced.
  var length: Int?
  var acceptsTrailers = false
  /// Whether the connection is to carry WebSocket from here on. Other upgrades could carry requests past the intentions.
  var isUpgrade = false

  init(status: Int = 0) {
    self.status = status
    headers.fields.reserveCapacity(12)
  }

  convenience init(_ method: String, _ target: String, authority: String, _ headers: Headers = [:]) {
    self.init()
    (self.method, self.target, self.authority, self.headers) = (method, target, authority, headers)
  }

  var target: String {
    get { query.map { path + "?" + $0 } ?? path }
    set { (path, query) = newValue.cut(at: "?") }
  }

  /// Whether it can be passed on as a request without a change of meaning.
  var isWellFormedRequest: Bool {
    method.isToken && method != "CONNECT" && authority.isWord && path.utf8.first == UInt8(ascii: "/") && path.isWord
      && query?.isWord != false && path.allBytes { $0 != UInt8(ascii: "#") }
  }

  /// Takes a `Content-Length`; false for a second one, and for what is no plain number.
  func announce(length text: String) -> Bool {
    guard length == nil, text.allBytes({ $0 &- 48 < 10 }) else { return false }
    length = Int(text)
    return length != nil
  }

  /// A header as rules and logs name it, pseudo-headers included.
  func value(_ name: String) -> String? {
    switch name {
    case ":method": method
    case ":path": target
    case ":authority", "host": authority
    case "content-length": length.map(String.init)
    case "upgrade": isUpgrade ? "websocket" : nil
    default: headers[name]
    }
  }

  func parameter(_ name: String) -> String? {
    query?.elements(separatedBy: "&").lazy.map { $0.cut(at: "=") }.first { $0.before == name }.map { $0.after ?? "" }
  }

  func cookie(_ name: String) -> String? {
    headers.fields.filter { $0.name == "cookie" }.flatMap { $0.value.elements(separatedBy: ";") }
      .map { $0.cut(at: "=") }.first { $0.before == name }?.after
  }
}

/// A piece of a message.
enum Part {
  case head(Head, ends: Bool)
  case body(ByteBuffer, ends: Bool)
  case trailers(Headers)

  var ends: Bool {
    switch self {
    case .head(_, let ends), .body(_, let ends): ends
    case .trailers: true
    }
  }

  /// Bytes of body.
  var size: Int { if case .body(let bytes, _) = self { bytes.readableBytes } else { 0 } }
}

/// The way of one request and its response over one connection. It lets go of its delegate when both have ended, and when it
/// has failed or was reset; it must not be used after that.
protocol Stream: AnyObject {
  var delegate: (any StreamDelegate)? { get set }
  var isHTTP2: Bool { get }
  func send(_ part: Part)
  /// Holds the other side back, or lets it go on.
  func pause(_ isPaused: Bool)
  func reset()
}

protocol StreamDelegate: AnyObject {
  func received(_ part: Part)
  func failed(_ failure: Failure)
  /// The other side does not keep up with what is sent, or does again.
  func congested(_ isCongested: Bool)
  /// About once a second.
  func tick(_ now: NIODeadline)
}

/// Why the proxy answers a request itself, or ends it.
enum Failure: String, Error {
  case malformed = "bad request"
  case denied = "RBAC: access denied"
  case rateLimited = "local_rate_limited"
  case noRoute = "no route"
  case noInstance = "no healthy upstream"
  case overflow = "upstream circuit breaker is open"
  case connect = "upstream connect error"
  /// The instance has said that it did not look at the request.
  case refused = "upstream refused the request"
  /// A connection that had been idle was closed before any of the response came.
  case stale = "upstream closed an idle connection"
  case reset = "upstream reset the request"
  case timeout = "upstream request timeout"
  case idle = "stream timeout"
  case cancelled = "the caller has gone"

  /// The statuses of HTTP and gRPC, and the flag by which Envoy's access logs name the same.
  var codes: (http: Int, grpc: Int, flag: String) {
    switch self {
    case .malformed: (400, 13, "DPE")
    case .denied: (403, 7, "-")
    case .rateLimited: (429, 14, "RL")
    case .noRoute: (404, 12, "NR")
    case .noInstance: (503, 14, "UH")
    case .overflow: (503, 14, "UO")
    case .connect: (503, 14, "UF")
    case .refused, .stale, .reset: (503, 14, "UC")
    case .timeout: (504, 4, "UT")
    case .idle: (408, 4, "SI")
    case .cancelled: (0, 1, "DC")
    }
  }
}

extension Stream {
  /// A whole response of text.
  func answer(_ request: Head, _ status: Int, _ text: String, type: String = "text/plain") {
    let head = Head(status: status)
    head.headers.add("content-type", type)
    head.length = text.utf8.count
    let hasBody = request.method != "HEAD"
    send(.head(head, ends: !hasBody))
    if hasBody { send(.body(ByteBuffer(string: text), ends: true)) }
  }
}
