import Model
import ProconsulZlib

/// A zlib stream at a stable address, which the library stores.
private struct ZlibStream: ~Copyable {
  let pointer: UnsafeMutablePointer<z_stream>
  private let end: (UnsafeMutablePointer<z_stream>) -> Void

  init(end: @escaping (UnsafeMutablePointer<z_stream>) -> Void) {
    pointer = .allocate(capacity: 1)
    pointer.initialize(to: z_stream())
    self.end = end
  }

  deinit {
    end(pointer)
    pointer.deinitialize(count: 1)
    pointer.deallocate()
  }

  /// Maximum bytes per library call; its counters have 32 bits.
  static let pieceMax = 1 << 30
}

/// Compresses a stream (RFC 1952).
final class GzipCompressor {
  private let stream = ZlibStream { _ = deflateEnd($0) }
  private var buffer = [UInt8](repeating: 0, count: 64 << 10)

  /// - Throws: `compression` if the library has no memory.
  init() throws(SnapshotArchiveError) {
    // Higher levels take four times as long and save only a few percent.
    let status = gzip_deflate_init(stream.pointer, 2)
    if status != Z_OK { throw .compression("cannot compress: \(status)") }
  }

  /// Compresses the next bytes of the stream and appends the output to `out`.
  func compress(_ bytes: [UInt8], into out: inout [UInt8]) throws(SnapshotArchiveError) {
    try run(bytes, Z_NO_FLUSH, into: &out)
  }

  func finish(into out: inout [UInt8]) throws(SnapshotArchiveError) { try run([], Z_FINISH, into: &out) }

  private func run(_ bytes: [UInt8], _ flush: Int32, into out: inout [UInt8]) throws(SnapshotArchiveError) {
    let status = bytes.withUnsafeBytes { input -> Int32 in
      let stream = stream.pointer
      stream.pointee.next_in = UnsafeMutablePointer(
        mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
      stream.pointee.avail_in = UInt32(clamping: input.count)
      while true {
        let (status, count) = buffer.withUnsafeMutableBufferPointer { output in
          stream.pointee.next_out = output.baseAddress
          stream.pointee.avail_out = UInt32(clamping: output.count)
          let status = deflate(stream, flush)
          return (status, output.count - Int(stream.pointee.avail_out))
        }
        out += buffer[..<count]
        if status != Z_OK || count < buffer.count { return status }
      }
    }
    let isFine = [Z_OK, Z_STREAM_END, Z_BUF_ERROR].contains(status)
    guard isFine, bytes.count <= ZlibStream.pieceMax else { throw .compression("cannot compress: \(status)") }
  }
}

/// Decompresses a stream with a single gzip member.
package final class GzipDecompressor {
  private let stream = ZlibStream { _ = inflateEnd($0) }
  private var buffer = [UInt8](repeating: 0, count: 64 << 10)
  private var hasBegun = false
  /// Whether the last byte of the stream was seen.
  package private(set) var isFinished = false

  /// - Throws: `compression` if the library has no memory.
  package init() throws(SnapshotArchiveError) {
    let status = gzip_inflate_init(stream.pointer)
    if status != Z_OK { throw .compression("cannot decompress: \(status)") }
  }

  /// Decompresses the next bytes and passes the output to `sink`, piece by piece.
  ///
  /// - Throws: `notCompressed`, `compression`, and what `sink` throws.
  package func decompress(
    _ bytes: UnsafeRawBufferPointer, _ sink: (UnsafeRawBufferPointer) throws(SnapshotArchiveError) -> Void
  ) throws(SnapshotArchiveError) {
    var rest = bytes
    while !rest.isEmpty {
      if isFinished { throw .compression("unexpected data after the end of the archive") }
      let piece = UnsafeRawBufferPointer(rebasing: rest.prefix(ZlibStream.pieceMax))
      let used = try inflate(piece, sink)
      rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(used))
    }
  }

  private func inflate(
    _ bytes: UnsafeRawBufferPointer, _ sink: (UnsafeRawBufferPointer) throws(SnapshotArchiveError) -> Void
  ) throws(SnapshotArchiveError) -> Int {
    let stream = stream.pointer
    stream.pointee.next_in = UnsafeMutablePointer(
      mutating: bytes.baseAddress?.assumingMemoryBound(to: UInt8.self))
    stream.pointee.avail_in = UInt32(bytes.count)
    while true {
      let (status, count) = buffer.withUnsafeMutableBufferPointer { output in
        stream.pointee.next_out = output.baseAddress
        stream.pointee.avail_out = UInt32(clamping: output.count)
        let status = ProconsulZlib.inflate(stream, Z_NO_FLUSH)
        return (status, output.count - Int(stream.pointee.avail_out))
      }
      if count > 0 {
        hasBegun = true
        try buffer.withBytes { (output) throws(SnapshotArchiveError) in
          try sink(UnsafeRawBufferPointer(rebasing: output[..<count]))
        }
      }
      switch status {
      case Z_STREAM_END:
        isFinished = true
        return bytes.count - Int(stream.pointee.avail_in)
      case Z_OK, Z_BUF_ERROR:
        // A full output buffer may mean that there is more.
        if count < buffer.count { return bytes.count }
      case Z_DATA_ERROR where !hasBegun && stream.pointee.total_in <= 10: throw .notCompressed
      default: throw .compression("flate: corrupt input before offset \(stream.pointee.total_in)")
      }
    }
  }
}
