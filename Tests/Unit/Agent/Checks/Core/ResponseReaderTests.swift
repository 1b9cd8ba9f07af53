import Basics
import NIOCore
import Testing

@testable import ProconsulChecks

@Suite struct ResponseReaderTests {
  private static let ok = "HTTP/1.1 200 OK\r\n"
  private static let chunked = ok + "Transfer-Encoding: chunked\r\n"

  /// The events as text: `<status reason location encoding>`, the body, `.` for its end, and `!fault`.
  private func read(_ bytes: [UInt8], pieceSize: Int = .max, answersHEAD: Bool = false) -> String {
    var reader = ResponseReader(answersHEAD: answersHEAD)
    var rest = ByteBuffer(bytes: bytes)
    var seen: [UInt8] = []
    var fault: ResponseReader.Fault?
    do {
      while rest.readableBytes > 0, var piece = rest.readSlice(length: min(pieceSize, rest.readableBytes)) {
        while let event = try reader.next(&piece) {
          switch event {
          case .head(let head):
            let words = ["\(head.status)", head.reason, head.location, head.encoding].compactMap { $0 }
            seen += "<\(words.joined(separator: " "))>".utf8
          case .body(let bytes): seen += bytes.readableBytesView
          case .end: seen += ".".utf8
          }
        }
      }
      fault = reader.faultAtEndOfInput()
    } catch {
      fault = error
    }
    return String(decoding: seen, as: UTF8.self) + (fault.map { "!\($0.reason)" } ?? "")
  }

  private static let accepted: [(String, String)] = [
    (ok + "Content-Length: 2\r\n\r\nup and more", "<200 OK>up."), (ok + "\r\nup", "<200 OK>up"),
    ("HTTP/1.0 503 Not  now\nA: b\n\ndown\n", "<503 Not  now>down\n"), ("\r\nHTTP/2.0   200\r\n\r\n", "<200 >"),
    (ok + "content-LENGTH:\r\n \t0 \r\r\n\r\n", "<200 OK>."), (ok + "Content-Length:\r\n\r\nup", "<200 OK>up"),
    (ok + "Content-Length: 2\r\nContent-Length: 2\r\n\r\nup", "<200 OK>up."),
    (ok + "Content-Length : 1\r\n: a\r\nGröße: \0\r\n b\r\n\r\nup", "<200 OK>up"),
    (ok + "Content-Length: 9\r\n\r\nup", "<200 OK>up"),
    ("HTTP/1.1 103 Hints\r\nContent-Length: 1\r\nLocation: /a\r\n\r\n" + ok + "\r\nup", "<200 OK>up"),
    ("HTTP/1.1 101 Go\r\n\r\nup", "<101 Go>."), ("HTTP/1.1 204 No\r\nContent-Length: two\r\n\r\nup", "<204 No>."),
    ("HTTP/1.1 304 Same\r\n\r\nup", "<304 Same>."),
    ("HTTP/1.1 302 Go\nLocation: /ä\n b\nLocation: /c\nContent-Encoding: gzip\n\n", "<302 Go /%C3%A4 b gzip>"),
    (chunked + "Content-Length: x\r\n\r\n1;a=b\r\nu\r\n00A \r\np and more\r\n0\r\n", "<200 OK>up and more."),
    (ok + "Transfer-Encoding: gzip, CHUNKED\n\n2\nup\n0\n\n", "<200 OK>up."),
    (ok + "Transfer-Encoding: identity\r\n\r\nup", "<200 OK>up"), (chunked + "\r\nup\r\n", "<200 OK>."),
    (chunked + "\r\n2\r\nupper\r\n1\r\na\r\n", "<200 OK>up."), (chunked + "\r\n-2\r\nup", "<200 OK>."),
    (chunked + "\r\nffffffffffffffffff\r\nup", "<200 OK>."), ("", ""),
  ]

  private static let refused: [(String, String)] = [
    ("OK\n", #"!malformed HTTP response "OK""#), ("OK", #"!malformed HTTP response "OK""#),
    ("220 mail ready\r\n", #"!malformed HTTP status code "mail""#),
    ("HTTP/1.1 2000 OK\r\n", #"!malformed HTTP status code "2000""#),
    ("HTTP/2 200 OK\r\n", #"!malformed HTTP version "HTTP/2""#), ("HTTP/. 200\n", #"!malformed HTTP version "HTTP/.""#),
    (ok + " A: b\r\n", #"!malformed MIME header initial line: " A: b""#),
    (ok + "up\n", #"!malformed MIME header: missing colon: "up""#),
    (ok + "Content-Length: 2\nContent-Length: 3\n\n", #"!multiple Content-Length headers that differ: "2, 3""#),
    (ok + "Content-Length: -1\n\n", #"!bad Content-Length "-1""#),
    (ok + "Content-Length: 9223372036854775808\n\n", #"!bad Content-Length "9223372036854775808""#),
    (ok + "A: b\r\n", "!unexpected EOF"), ("HTTP/1.1 200 OK", "!unexpected EOF"),
    ("HTTP/1.1 100 Continue\r\n\r\n", "!unexpected EOF"),
  ]

  @Test(arguments: accepted + refused)
  func aResponseReadsTheSameInPiecesOfAnySize(text: String, expected: String) {
    for size in [.max, 1, 2, 5] { #expect(read(Array(text.utf8), pieceSize: size) == expected, "pieces of \(size)") }
  }

  @Test func theResponseToHEADHasNoBody() {
    #expect(read(Array((Self.ok + "Content-Length: 2\r\n\r\n").utf8), answersHEAD: true) == "<200 OK>.")
  }

  @Test(arguments: [Int.max, 4096])
  func longHeadsAreLimited(pieceSize: Int) {
    func read(_ name: String, _ size: Int) -> String {
      self.read(
        Array("\(Self.ok)\(name): ".utf8) + [UInt8](repeating: 97, count: size) + [10, 10], pieceSize: pieceSize)
    }
    #expect(read("A", ResponseReader.headMax - 100) == "<200 OK>")
    #expect(read("A", ResponseReader.headMax) == "!server response headers exceeded 10485760 bytes")
    #expect(read("Location", ResponseReader.lineMax).hasPrefix("!response header too long: \"Location: aaa"))
  }

  @Test func damagedResponsesReadTheSameInPieces() throws {
    let samples = (Self.accepted + Self.refused).map { Array($0.0.utf8) }.filter { !$0.isEmpty }
    let letters = Array("\r\n :;,.0f\0é".utf8)
    for seed in UInt64(1)...3000 {
      var random = SeededRandom(seed: seed)
      var bytes = try #require(samples.randomElement(using: &random))
      for _ in 0..<2 {
        bytes[.random(in: bytes.indices, using: &random)] = try #require(letters.randomElement(using: &random))
      }
      #expect(read(bytes) == read(bytes, pieceSize: 1), "seed \(seed)")
    }
  }
}
