package import NIOCore
import ProconsulZlib

/// Compresses bodies (RFC 1952) for clients that accept it.
package enum Gzip {
  /// Smaller bodies fit into one packet as they are.
  package static let threshold = 1400

  /// Nil if the library fails, in which case the body goes out as it is.
  package static func compress(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? {
    guard let source = bytes.baseAddress, bytes.count <= Int(UInt32.max) else { return nil }
    var stream = z_stream()
    guard begin(&stream) else { return nil }
    defer { deflateEnd(&stream) }
    let bound = Int(deflateBound(&stream, UInt(bytes.count)))
    var finished = false
    let result = [UInt8](unsafeUninitializedCapacity: bound) { out, written in
      stream.next_in = UnsafeMutablePointer(mutating: source.assumingMemoryBound(to: UInt8.self))
      stream.avail_in = UInt32(bytes.count)
      stream.next_out = out.baseAddress
      stream.avail_out = UInt32(clamping: out.count)
      finished = deflate(&stream, Z_FINISH) == Z_STREAM_END
      written = finished ? Int(stream.total_out) : 0
    }
    return finished ? result : nil
  }

  fileprivate static func begin(_ stream: UnsafeMutablePointer<z_stream>) -> Bool {
    // Level 1 takes a third of the time of the default for 10 % more bytes.
    gzip_deflate_init(stream, 1) == Z_OK
  }
}

/// Compresses a streamed body.
package final class GzipStream {
  /// Needs a stable address: zlib's state points back to it.
  private let stream: UnsafeMutablePointer<z_stream>

  private init(_ stream: UnsafeMutablePointer<z_stream>) { self.stream = stream }

  deinit {
    deflateEnd(stream)
    stream.deallocate()
  }

  /// Nil if the library fails, in which case the body goes out as it is.
  package static func begin() -> GzipStream? {
    let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    stream.initialize(to: z_stream())
    if Gzip.begin(stream) { return GzipStream(stream) }
    stream.deallocate()
    return nil
  }

  /// Appends the available compressed output to `body`; the rest follows with later parts.
  package func compress(_ part: UnsafeRawBufferPointer, isLast: Bool, to body: inout ByteBuffer) {
    stream.pointee.next_in = UnsafeMutablePointer(mutating: part.baseAddress?.assumingMemoryBound(to: UInt8.self))
    stream.pointee.avail_in = UInt32(clamping: part.count)
    repeat {
      body.writeWithUnsafeMutableBytes(minimumWritableBytes: 16 * 1024) { out in
        let room = UInt32(clamping: out.count)
        stream.pointee.next_out = out.baseAddress?.assumingMemoryBound(to: UInt8.self)
        stream.pointee.avail_out = room
        _ = deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH)
        return Int(room - stream.pointee.avail_out)
      }
    } while stream.pointee.avail_out == 0
  }
}
