import NIOCore

@testable import ProconsulDataPlane

/// A client or a server that sends and records plain bytes.
final class RawPeer: ConnectionDelegate {
  let connection: Connection
  private let run: () -> Void
  private(set) var text = ""
  /// Whether the proxy has closed the connection, or half-closed it.
  private(set) var sawEOF = false

  init(_ connection: Connection, run: @escaping () -> Void) {
    self.connection = connection
    self.run = run
    connection.setDelegate(self)
  }

  func send(_ text: String) {
    connection.send(ByteBuffer(string: text))
    run()
  }

  func halfClose() {
    connection.endOutput()
    run()
  }

  func setReading(_ isReading: Bool) {
    connection.setPaused(!isReading)
    run()
  }

  func received(_ bytes: ByteBuffer) { text += String(buffer: bytes) }
  func inputEnded() { sawEOF = true }
  func closed() { sawEOF = true }
  func backPressureChanged(_ isCongested: Bool) {}
  func tick(_ now: NIODeadline) {}
  func drain() {}
}

/// A client's or a server's end of an HTTP stream. It records the message that the proxy sends.
final class StreamPeer: StreamDelegate {
  /// Of the instance; 0 for a client.
  let port: Int
  private let stream: any HTTPStream
  private let run: () -> Void
  private(set) var head: Head?
  private(set) var body = ""
  private(set) var trailers: Headers?
  private(set) var isComplete = false
  private(set) var failure: Failure?
  private(set) var isCongested = false

  init(_ stream: any HTTPStream, port: Int = 0, run: @escaping () -> Void) {
    self.stream = stream
    self.port = port
    self.run = run
    stream.delegate = self
  }

  var status: Int? { head?.status }
  var isHTTP2: Bool { stream.isHTTP2 }

  func send(_ part: Part) {
    stream.send(part)
    run()
  }

  func send(body: String, ends: Bool = true) { send(.body(ByteBuffer(string: body), ends: ends)) }

  func respond(_ status: Int = 200, body: String = "", ends: Bool = true) {
    send(.head(Head(status: status), ends: ends && body.isEmpty))
    if !body.isEmpty { send(body: body, ends: ends) }
  }

  func reset() {
    stream.reset()
    run()
  }

  func setReading(_ isReading: Bool) {
    stream.setPaused(!isReading)
    run()
  }

  func received(_ part: Part) {
    switch part {
    case .head(let head, _): self.head = head
    case .body(let bytes, _): body += String(buffer: bytes)
    case .trailers(let trailers): self.trailers = trailers
    }
    isComplete = part.ends
  }

  func failed(_ failure: Failure) { self.failure = failure }
  func backPressureChanged(_ isCongested: Bool) { self.isCongested = isCongested }
  func tick(_ now: NIODeadline) {}
}
