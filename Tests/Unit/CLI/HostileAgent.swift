import Dispatch
import Foundation
import Glibc
import ProconsulTestIsolation
import Synchronization

/// A server that answers every request with the text that its path is given here, one connection at a time.
final class AnsweringServer: Sendable {
  let address: String
  private let descriptor: Int32
  private let heads: Heads

  /// The first lines and headers of the requests so far.
  private final class Heads: Sendable {
    let all = Mutex<[String]>([])
  }

  var requests: [String] { heads.all.withLock { $0 } }

  /// - Parameter answer: the body for a path with its query; nil for 404.
  init(answer: @escaping @Sendable (String) -> String?) throws {
    let host = Loopback.address()
    descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var place = sockaddr_in()
    place.sin_family = sa_family_t(AF_INET)
    inet_pton(AF_INET, host, &place.sin_addr)
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let descriptor = descriptor
    let isOpen = withUnsafeMutablePointer(to: &place) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, size) == 0 && listen(descriptor, 16) == 0 && getsockname(descriptor, $0, &size) == 0
      }
    }
    struct NoSocket: Error {}
    guard isOpen else { throw NoSocket() }
    address = "\(host):\(UInt16(bigEndian: place.sin_port))"
    let heads = Heads()
    self.heads = heads
    // A thread of its own: tasks have few, and many servers wait at the same time.
    Thread.detachNewThread {
      while case let client = accept(descriptor, nil, nil), client >= 0 { Self.serve(client, heads, answer) }
    }
  }

  func close() { shutdown(descriptor, Int32(SHUT_RDWR)) }

  deinit { _ = Glibc.close(descriptor) }

  private static func serve(_ client: Int32, _ heads: Heads, _ answer: (String) -> String?) {
    defer { _ = Glibc.close(client) }
    var request: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 4096)
    while !String(decoding: request, as: UTF8.self).contains("\r\n\r\n") {
      let count = read(client, &buffer, buffer.count)
      guard count > 0 else { return }
      request += buffer[..<count]
    }
    let head = String(decoding: request, as: UTF8.self)
    heads.all.withLock { $0.append(head) }
    let words = head.split(separator: " ", maxSplits: 2)
    let body = words.count > 1 ? answer(String(words[1])) : nil
    let text =
      "HTTP/1.1 \(body == nil ? "404 Not Found" : "200 OK")\r\nContent-Type: application/json\r\nX-Consul-Index: 1\r\n"
      + "Content-Length: \((body ?? "").utf8.count)\r\nConnection: close\r\n\r\n" + (body ?? "")
    _ = Array(text.utf8).withUnsafeBytes { send(client, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
  }
}

/// Runs the binary that the test bundle is named after and returns its output. Inside this process the connections of a command would
/// outlive it, which debug builds of the HTTP client end the process for.
func runBinary(_ command: String, agent address: String) async throws -> (out: String, err: String) {
  let bundle = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
  let process = Process()
  process.executableURL = URL(filePath: bundle).deletingLastPathComponent().appending(path: "proconsul")
  process.arguments = command.split(separator: " ").map(String.init)
  process.environment = ["CONSUL_HTTP_ADDR": address]
  let (out, err) = (Pipe(), Pipe())
  (process.standardOutput, process.standardError) = (out, err)
  try process.run()
  // Blocks on its own thread, because there are few for tasks. The output fits into a pipe.
  return await withCheckedContinuation { continuation in
    DispatchQueue.global().async {
      let texts = [out, err].map { String(decoding: $0.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self) }
      process.waitUntilExit()
      continuation.resume(returning: (texts[0], texts[1]))
    }
  }
}
