import Basics
import NIOCore
import ProconsulOutbound

@testable import ProconsulChecks

/// The response to an HTTP check, which must read the same however it is cut into pieces.
struct CheckResponseTarget: FuzzTarget {
  let name = "check-response"
  let tokens = [
    "HTTP/1.1 ", "100 ", "204 ", "\r\n", "\n ", "Content-Length:", "Transfer-Encoding:", "chunked", "Location:",
    "Content-Encoding:", "7fffffffffffffff", "://", "/../", "%25", "[::1]",
  ]

  var corpus: [[UInt8]] {
    [
      "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 2\r\n\r\nup", "HTTP/1.0 503\nA: b\n c\n\ndown",
      "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a\r\nup\r\n0\r\n\r\n",
      "HTTP/1.1 302 Found\r\nLocation: http://a:b@[fe80::1%25lo]:1/../c|d?e#f\r\n\r\n",
    ].map { Array($0.utf8) }
  }

  private struct Reading: Equatable {
    var head: ResponseReader.Head?
    var body = ByteBuffer()
    var hasEnded = false
    var fault: ResponseReader.Fault?
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let whole = read(input, pieceSize: max(input.count, 1))
    guard whole == read(input, pieceSize: 1), whole == read(input, pieceSize: 7) else {
      throw BrokenPromise(what: "the pieces change the response")
    }
    guard let head = whole.head else { return .refused(String(whole.fault?.reason.prefix(20) ?? "nothing")) }
    if let location = head.location, let url = WebAddress("http://host/a/b")?.following(location)?.address,
      let next = try? WebAddress(ofCheck: url.text)
    {
      guard (next.requestTarget + next.hostField).utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7f }) else {
        throw BrokenPromise(what: "a redirect breaks the head of the next request")
      }
    }
    return .accepted(whole.hasEnded ? "complete" : "open")
  }

  private func read(_ input: [UInt8], pieceSize: Int) -> Reading {
    var reader = ResponseReader(answersHEAD: false)
    var reading = Reading()
    do {
      for start in stride(from: 0, to: input.count, by: pieceSize) {
        var piece = ByteBuffer(bytes: input[start...].prefix(pieceSize))
        while let event = try reader.next(&piece) {
          switch event {
          case .head(let head): reading.head = head
          case .body(let bytes): reading.body.writeImmutableBuffer(bytes)
          case .end: reading.hasEnded = true
          }
        }
      }
      reading.fault = reader.faultAtEndOfInput()
    } catch {
      reading.fault = error
    }
    return reading
  }
}
