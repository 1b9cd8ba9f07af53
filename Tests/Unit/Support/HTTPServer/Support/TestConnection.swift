import NIOCore
import NIOEmbedded
import Synchronization

@testable import ProconsulHTTPServer

/// Answers a GET with its target and a PUT with its body, and some paths in ways of their own.
final class TestHandler: RequestHandler, @unchecked Sendable {
  // Sendable: a test has one thread.

  /// Bytes that a body may have.
  static let bodyLimit = 10

  /// Of the last request for `/later`, which the test answers.
  private(set) var later: ResponseWriter?
  let owner = TestOwner()
  let sink = TestSink()

  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    switch request.path {
    case "/later":
      later = response
      response.deferred(to: owner)
    case "/parts", "/known":
      response.begin(.ok, length: request.path == "/known" ? 5 : nil)
      _ = response.write(ByteBuffer(string: "abc"))
      _ = response.write(ByteBuffer(string: "de"))
      response.end()
    case "/large": response.send(.ok, text: String(repeating: "x", count: 600 << 10))
    case "/nonsense": return .reject
    case "/sink": return .readBody(limit: 100, into: sink) { Self.finish($0, response) }
    default:
      if request.method == .put { return .readBody(limit: Self.bodyLimit) { Self.finish($0, response) } }
      response.send(.ok, text: request.target)
    }
    return .respond
  }

  func isEssential(_ request: IncomingRequest) -> Bool { request.path == "/essential" }

  private static func finish(_ body: Result<ByteBuffer, BodyError>, _ response: ResponseWriter) {
    switch body {
    case .success(let bytes): response.send(.ok, text: String(buffer: bytes))
    case .failure(.tooLarge(let size)): response.send(.contentTooLarge, text: "\(size)")
    case .failure(.notStored(let reason)): response.send(.internalServerError, text: reason)
    }
  }
}

/// Works on the response to `/later`.
final class TestOwner: PendingResponse {
  var isLongLived = false
  var isWaiting = false
  private(set) var isCancelled = false

  func cancel() { isCancelled = true }
}

/// Takes bodies as slowly as the test says.
final class TestSink: BodySink {
  private(set) var text = ""
  var isCongested = false
  var isSettled = true
  var failure: String?
  var onProgress: (() -> Void)?

  var size: Int { text.utf8.count }

  func write(_ bytes: ByteBuffer) { text += String(buffer: bytes) }
}

final class ReportedProblems: Sendable {
  private let problems = Mutex<[HandshakeProblem]>([])

  var all: [HandshakeProblem] { problems.withLock { $0 } }
  var report: HandshakeProblem.Report { { [self] problem, _ in problems.withLock { $0.append(problem) } } }
}

/// A client's connection without a socket: everything happens on the test's own thread, time passes when the test says so.
final class TestConnection {
  let handler = TestHandler()
  let problems = ReportedProblems()
  let loop: EmbeddedEventLoop
  let connections: LoopConnections
  let channel: EmbeddedChannel

  init(headLimit: Int = HTTPLimits().headSize, timeouts: HTTPTimeouts = HTTPTimeouts()) throws {
    let loop = EmbeddedEventLoop()
    let connections = LoopConnections(loop: loop, handler: handler, timeouts: timeouts, report: problems.report)
    self.loop = loop
    self.connections = connections
    channel = EmbeddedChannel(handler: HTTP1Connection(connections, headLimit: headLimit), loop: loop)
    try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 80)).wait()
  }

  func write(_ text: String) throws {
    guard channel.isActive else { return }
    try channel.writeInbound(ByteBuffer(string: text))
    loop.run()
  }

  /// Says that nothing more will be sent.
  func endInput() {
    channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    loop.run()
  }

  /// Everything that was sent and not read yet, but for the time.
  func read() throws -> String {
    loop.run()
    var text = ""
    while let buffer = try channel.readOutbound(as: ByteBuffer.self) { text += String(buffer: buffer) }
    return text.split(separator: "\r\n", omittingEmptySubsequences: false).filter { !$0.hasPrefix("Date: ") }
      .joined(separator: "\r\n")
  }

  // MARK: texts

  static func request(_ line: String, _ headers: String = "", body: String = "") -> String {
    let length = body.isEmpty ? "" : "Content-Length: \(body.utf8.count)\r\n"
    return "\(line) HTTP/1.1\r\nHost: x\r\n\(headers)\(length)\r\n\(body)"
  }

  /// A response as `read` shows it.
  static func response(_ body: String, _ status: String = "200 OK", _ headers: String = "") -> String {
    "HTTP/1.1 \(status)\r\n\(headers)Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
  }

  /// What clients get whose bytes are no request.
  static func refusal(_ status: String) -> String {
    response(status, status, "Content-Type: text/plain; charset=utf-8\r\nConnection: close\r\n")
  }
}
