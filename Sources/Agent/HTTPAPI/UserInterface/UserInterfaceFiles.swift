import Logging
import NIOCore
import NIOPosix
import ProconsulHTTPServer
import ProconsulRoutes
import ProconsulSystem

/// Serves the files of a directory. Any other path gets `index.html`, because the interface routes in the browser.
struct UserInterfaceFiles: Sendable {
  let directory: String

  func serve(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    // The path cannot lead out of the directory: what `..` would leave is gone after cleaning.
    let path = RequestPath.clean("/" + request.suffix)
    let directory = directory
    NIOThreadPool.singleton.runIfActive(eventLoop: exchange.loop) {
      try FileReader.first([path, "/index.html"], in: directory).map { ($0, try $0.next()) }
    }.whenComplete { result in
      switch result {
      case .success(.some((let file, let bytes))): Self.send(file, bytes, exchange)
      case .success(.none): exchange.fail(HTTPError(.notFound, "404 page not found\n"))
      case .failure(let error):
        api.logger.error(
          "cannot read a web interface file", metadata: ["path": "\(path)", "error": "\(error)"])
        exchange.fail(.server("the file cannot be read"))
      }
    }
  }

  private static func send(_ file: FileReader, _ bytes: [UInt8], _ exchange: Exchange) {
    var head = ResponseHead(.ok, .other(contentType(file.path)))
    head.isFromAPI = false
    if bytes.count >= file.size { return bytes.withUnsafeBytes { exchange.bytes(head, $0) } }
    if exchange.isHead { return exchange.empty(head) }
    exchange.beginStream(head, .document)
    sendRest(file, bytes, exchange)
  }

  private static func sendRest(_ file: FileReader, _ bytes: [UInt8], _ exchange: Exchange) {
    guard exchange.isOpen else { return }
    guard !bytes.isEmpty else { return exchange.endStream() }
    exchange.streamPart(ByteBuffer(bytes: bytes)).whenSuccess {
      NIOThreadPool.singleton.runIfActive(eventLoop: exchange.loop) { try file.next() }.whenComplete { result in
        switch result {
        case .success(let next): sendRest(file, next, exchange)
        case .failure: exchange.abortStream()
        }
      }
    }
  }

  /// Chosen by file extension. Browsers reject scripts and styles with the wrong type.
  static func contentType(_ path: String) -> String {
    switch path.split(separator: "/").last?.split(separator: ".").last?.lowercased() {
    case "html", "htm": "text/html; charset=utf-8"
    case "js", "mjs": "text/javascript; charset=utf-8"
    case "css": "text/css; charset=utf-8"
    case "json", "map": "application/json"
    case "txt": "text/plain; charset=utf-8"
    case "svg": "image/svg+xml"
    case "png": "image/png"
    case "jpg", "jpeg": "image/jpeg"
    case "gif": "image/gif"
    case "webp": "image/webp"
    case "ico": "image/x-icon"
    case "woff": "font/woff"
    case "woff2": "font/woff2"
    case "wasm": "application/wasm"
    default: "application/octet-stream"
    }
  }
}

/// A file that is read chunk by chunk, so that its size costs no memory. Its methods block.
private final class FileReader: Sendable {
  /// Bytes of one chunk.
  private static let pieceSize = 256 * 1024

  let path: String
  let size: Int
  private let file: OpenFile

  /// The first of the paths that is a file of the directory.
  static func first(_ paths: [String], in directory: String) -> FileReader? {
    for path in paths {
      if let reader = FileReader(directory + path) { return reader }
    }
    return nil
  }

  private init?(_ path: String) {
    guard let file = try? OpenFile(path, [.read, .nonBlocking]), let status = try? file.status(),
      status.kind == .regular
    else { return nil }
    self.path = path
    self.file = file
    size = Int(status.size)
  }

  /// The next chunk; empty at the end.
  func next() throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: Self.pieceSize) { buffer, count in
      count = try file.read(into: UnsafeMutableRawBufferPointer(buffer))
    }
  }
}
