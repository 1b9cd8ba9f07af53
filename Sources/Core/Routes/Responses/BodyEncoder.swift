import Model
import NIOCore
import ProconsulHTTPServer

/// Encodes a long body in chunks, indented and compressed as requested.
final class BodyEncoder {
  private let list: ListEncoder
  private let isPretty: Bool
  private var printer = PrettyPrinter()
  private let compressor: GzipStream?

  /// - Parameters:
  ///   - list: whose first chunk is encoded.
  ///   - first: that chunk.
  ///   - body: the buffer to append to.
  init(
    _ list: ListEncoder, _ first: UnsafeRawBufferPointer, to body: inout ByteBuffer, isPretty: Bool, compresses: Bool
  ) {
    self.list = list
    self.isPretty = isPretty
    compressor = compresses ? GzipStream.begin() : nil
    add(first, isFirst: true, isLast: false, to: &body)
  }

  var isCompressed: Bool { compressor != nil }

  /// Adds the next chunk to `body`, and returns whether that was the last one.
  ///
  /// - Parameter writer: a scratch buffer.
  func encodeNext(_ writer: inout JSONWriter, to body: inout ByteBuffer) -> Bool {
    let isLast = list.writeNext(&writer)
    add(writer.bytes, isFirst: false, isLast: isLast, to: &body)
    return isLast
  }

  private func add(_ json: UnsafeRawBufferPointer, isFirst: Bool, isLast: Bool, to body: inout ByteBuffer) {
    if isPretty { printer.format(json, isFirst: isFirst, isLast: isLast) }
    let text = isPretty ? printer.bytes : json
    if let compressor { compressor.compress(text, isLast: isLast, to: &body) } else { body.writeBytes(text) }
  }
}
