import Basics
import Logging
import Model
import NIOCore
import NIOEmbedded
import ProconsulProxySpec
import ProconsulRoutes

@testable import ProconsulDataPlane

/// Whatever a client sends, the service parses each forwarded request as exactly that one request.
struct ProxyRequestTarget: FuzzTarget {
  let isHTTP2: Bool
  var name: String { isHTTP2 ? "proxy-http2" : "proxy-http1" }
  let tokens = [
    "\r\n", "\n", " ", ":", "\t", "%2e", "/../", "%", "0\r\n\r\n", "content-length", "transfer-encoding", "chunked",
    "connection",
    "upgrade", "host", "GET / HTTP/1.1\r\nhost: a\r\n\r\n",
  ]

  var corpus: [[UInt8]] {
    guard isHTTP2 else {
      return [
        "GET /a/%2e/b?c HTTP/1.1\r\nHost: a\r\nX: 1\r\n\r\nPOST http://a/ HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nab",
        "PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;x\r\nab\r\n0\r\nT: 1\r\n\r\nHEAD / HTTP/1.0\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade, x\r\nUpgrade: websocket\r\nTE: trailers\r\n\r\nrest",
        "HTTP/1.1 100 a\r\n\r\nHTTP/1.1 200\nX: a\n b\nTransfer-Encoding: chunked\n\n2 \nab\n0\nT: 1\n\nrest",
      ].map { Array($0.utf8) }
    }
    func frame(_ type: UInt8, _ flags: UInt8, _ stream: UInt8, _ payload: [UInt8]) -> [UInt8] {
      [0, 0, UInt8(payload.count), type, flags, 0, 0, 0, stream] + payload
    }
    func block(_ fields: KeyValuePairs<String, String>) -> [UInt8] {
      fields.flatMap { [0] + [$0, $1].flatMap { [UInt8($0.utf8.count)] + $0.utf8 } }
    }
    let head = block([":method": "POST", ":scheme": "http", ":path": "/a/../b?c", ":authority": "a", "cookie": "a=1"])
    return [
      [frame(1, 5, 1, head), frame(1, 4, 3, head + block(["content-length": "2"])), frame(0, 1, 3, [97, 98])],
      [
        frame(1, 4, 1, head), frame(0, 8, 1, [1, 97, 0]), frame(1, 5, 1, block(["t": "1"])),
        frame(8, 0, 0, [0, 0, 1, 0]),
      ],
      [frame(1, 4, 1, head), frame(3, 0, 1, [0, 0, 0, 8]), frame(7, 0, 0, [UInt8](repeating: 0, count: 8))],
    ].map { frame(4, 0, 0, []) + $0.joined() }
  }

  private final class Recorder: StreamDelegate {
    private weak var stream: (any HTTPStream)?
    var parts: [Part] = []

    init(_ stream: any HTTPStream) {
      self.stream = stream
      stream.delegate = self
    }

    var head: Head? { if case .head(let head, _)? = parts.first { head } else { nil } }
    var meaning: String {
      "\(head.map { [$0.method, $0.target] + $0.headers.fields.map(\.name) } ?? []) \(parts.map(\.bodySize).reduce(0, +))"
    }

    func received(_ part: Part) {
      parts.append(part)
      if part.ends, let head { stream?.sendLocalReply(to: head, status: 200, body: "fine") }
    }

    func failed(_ failure: Failure) {}
    func backPressureChanged(_ isCongested: Bool) {}
    func tick(_ now: NIODeadline) {}
  }

  private func withConnection(_ use: (EmbeddedChannel, Connection) throws -> Void) throws(BrokenPromise) {
    let channel = EmbeddedChannel()
    let logger = Logger(label: "proxy")
    let shared = SharedState(keySets: JWKSCache(fetch: { _ in (404, []) }, logger: logger))
    let worker = Worker(on: channel.eventLoop, shared: shared, drainTime: .zero, logger: logger)
    defer { _ = try? channel.finish(acceptAlreadyClosed: true) }
    do {
      channel.connect(to: try SocketAddress(unixDomainSocketPath: "embedded"), promise: nil)
      try use(channel, Connection(channel, worker: worker))
    } catch {
      throw BrokenPromise(what: "\(error)")
    }
  }

  private func requests(in bytes: [UInt8], isHTTP2: Bool) throws(BrokenPromise) -> [Recorder] {
    var found: [Recorder] = []
    try withConnection { channel, connection in
      let onRequest: (any HTTPStream) -> Void = { found.append(Recorder($0)) }
      if isHTTP2 {
        connection.setDelegate(try HTTP2Connection(connection, role: .server(onRequest: onRequest)))
      } else {
        connection.setDelegate(HTTP1Server(connection, onRequest: onRequest))
      }
      if isHTTP2 { channel.pipeline.fireChannelRead(ByteBuffer(string: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")) }
      for piece in [bytes[..<(bytes.count / 2)], bytes[(bytes.count / 2)...]] {
        channel.pipeline.fireChannelRead(ByteBuffer(bytes: piece))
        channel.embeddedEventLoop.run()
      }
    }
    return found
  }

  /// However leniently a response is read, none of its fields can end a line when it is written again.
  private func readAsResponse(_ input: [UInt8]) throws(BrokenPromise) {
    var parser = HTTP1Parser(isRequest: false, maxHeadSize: Head.responseSizeMax)
    parser.expectResponse(to: Head("GET", "/", authority: "a"))
    var bytes = ByteBuffer(bytes: input)
    var events = HTTP1Parser.Events()
    try? parser.parse(&bytes, into: &events)
    for case .head(let head, _) in events {
      for (name, value) in head.headers.fields where !name.isToken || !value.utf8.allSatisfy(\.isFieldValueByte) {
        throw BrokenPromise(what: "a response has the field \(name): \(value)")
      }
    }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    if !isHTTP2 { try readAsResponse(input) }
    let all = try requests(in: input, isHTTP2: isHTTP2)
    for request in all {
      guard let head = request.head, RequestNormalization().normalize(head) == .accept else { continue }
      let path = head.path
      guard RequestNormalization().normalize(head) == .accept, head.path == path else {
        throw BrokenPromise(what: "\(path) changes when it is normalized again")
      }
      var sent: [UInt8] = []
      try withConnection { channel, connection in
        let client = HTTP1Client(connection) { _ in }
        request.parts.forEach(client.send)
        channel.embeddedEventLoop.run()
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { sent += bytes.readableBytesView }
      }
      let read = try requests(in: sent, isHTTP2: false)
      guard read.count <= 1, read.allSatisfy({ $0.parts.last?.ends != true || $0.meaning == request.meaning }) else {
        throw BrokenPromise(what: "\(request.meaning) arrives as \(read.map(\.meaning))")
      }
    }
    return .accepted("\(all.prefix(4).map { [$0.parts.count, $0.head?.headers.fields.count ?? -1] })")
  }
}

/// Only web's own SPIFFE ID gets web's permissions.
struct ProxyIdentityTarget: FuzzTarget {
  let name = "proxy-identity"
  let tokens = [
    "/", "%2F", "%00", "..", "@", "?", "#", "/svc/web", "/ns/default", "/ap/default", "/dc/dc1", "own.consul", "*",
  ]
  var corpus: [[UInt8]] {
    ["ns/default/dc/dc1/svc/web", "ns/default/dc/dc1/svc/db", "agent/client/dc/dc1/id/web"].map {
      Array("spiffe://own.consul/\($0)".utf8)
    }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    var intention = Intention()
    intention.sourceName = "web"
    intention.action = Intention.allow
    var rules = CallerPolicy()
    rules.intentions = [intention]
    let uri = String(decoding: input, as: UTF8.self)
    guard let peer = PeerIdentity(uris: [uri]) else { return .accepted("nobody") }
    guard (try? RBACPolicy(rules, for: peer, trustDomain: "own.consul"))?.allowsTCP == true else {
      return .accepted("denied")
    }
    let parts = input.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { String(decoding: PercentEncoding.lenientBytes(of: $0), as: UTF8.self) }
    guard parts.count >= 9, parts[2].lowercased() == "own.consul", parts.suffix(2) == ["svc", "web"] else {
      throw BrokenPromise(what: "\(uri) is taken for web")
    }
    return .accepted("allowed")
  }
}

/// The frames between two built-in proxies mean the same, however they are split.
struct TunnelFrameTarget: FuzzTarget {
  let name = "proxy-tunnels"
  let corpus: [[UInt8]] = [
    [0, 0, 0, 2, 97, 98, 3, 0, 0, 0, 4, 0, 0, 0], [1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 97],
  ]

  /// Each byte of data as itself, each signal as its negative number, and a malformed frame as nil.
  private func meaning(of parts: [[UInt8]]) -> [Int?] {
    var decoder = TunnelFrameDecoder()
    var meaning: [Int?] = []
    for part in parts {
      var input = ByteBuffer(bytes: part)
      do {
        while let frame = try decoder.next(from: &input) {
          switch frame {
          case .data(let data): meaning += data.readableBytesView.map { Int($0) }
          case .signal(let signal): meaning.append(-Int(signal.rawValue))
          }
        }
      } catch {
        return meaning + [nil]
      }
    }
    return meaning
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let whole = meaning(of: [input])
    guard whole == meaning(of: input.map { [$0] }) else {
      throw BrokenPromise(what: "the frames differ when they arrive byte by byte")
    }
    return whole.contains(nil)
      ? .refused("malformed") : .accepted("\(Set(whole.compactMap(\.self).filter { $0 < 0 }).sorted())")
  }
}
