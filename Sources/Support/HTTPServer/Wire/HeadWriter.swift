import NIOCore
import ProconsulSystem

/// Builds response heads in a reusable buffer.
///
/// Handlers write headers here without creating strings. Its methods are small and called a dozen times per response,
/// so they must be inlined.
package struct HeadWriter: ~Copyable {
  @usableFromInline var base: UnsafeMutablePointer<UInt8>
  @usableFromInline var count = 0
  @usableFromInline var capacity: Int

  init(capacity: Int = 512) {
    self.capacity = max(capacity, 64)
    base = .allocate(capacity: self.capacity)
  }

  deinit { base.deallocate() }

  /// What was written so far, valid until the next write.
  var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: base, count: count) }

  mutating func clear() { count = 0 }

  // MARK: the lines that every response has

  /// Begins another head, with its status line.
  mutating func begin(_ status: HTTPStatus) {
    count = 0
    if status == .ok { return write("HTTP/1.1 200 OK\r\n") }
    write("HTTP/1.1 ")
    write(decimal: UInt64(status.code))
    write(0x20)
    write(status.reason)
    write("\r\n")
  }

  /// Writes the connection and length headers, and the empty line after them.
  mutating func end(_ length: BodyLength, _ persistence: Persistence, date: [UInt8]) {
    switch persistence {
    case .implied: break
    case .close: write("Connection: close\r\n")
    case .keepAlive: write("Connection: keep-alive\r\n")
    }
    write("Date: ")
    date.withUnsafeBytes { write($0) }
    switch length {
    case .known(let count):
      write("\r\nContent-Length: ")
      write(decimal: UInt64(count))
    case .chunked: write("\r\nTransfer-Encoding: chunked")
    case .untilClose: break
    }
    write("\r\n\r\n")
  }

  // MARK: headers

  @inlinable @inline(__always)
  package mutating func write(_ byte: UInt8) {
    reserve(1)
    base[count] = byte
    count &+= 1
  }

  /// Writes complete header lines from a literal, including their line ends.
  @inlinable @inline(__always)
  package mutating func write(_ text: StaticString) {
    write(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
  }

  /// Writes a string that must not contain line breaks.
  package mutating func write(text: String) {
    var text = text
    text.withUTF8 { write(UnsafeRawBufferPointer($0)) }
  }

  /// Bytes of a header's value. Clients and proxies refuse responses with much longer heads.
  package static let valueBytesMax = 16 << 10

  /// Writes a header with an untrusted value: control characters become spaces, and it is truncated to `valueBytesMax`.
  package mutating func write(_ name: String, _ value: String) {
    write(text: name)
    write(": ")
    for byte in value.utf8.prefix(Self.valueBytesMax) {
      write(byte < 0x20 && byte != 0x09 || byte == 0x7F ? 0x20 : byte)
    }
    write("\r\n")
  }

  @inlinable @inline(__always)
  package mutating func write(_ bytes: UnsafeRawBufferPointer) {
    guard let start = bytes.baseAddress, bytes.count > 0 else { return }
    reserve(bytes.count)
    Platform.copy(bytes.count, from: start, to: base + count)
    count &+= bytes.count
  }

  /// As decimal digits.
  package mutating func write(decimal value: UInt64) {
    reserve(20)
    if value < 10 {
      base[count] = 0x30 &+ UInt8(truncatingIfNeeded: value)
      count &+= 1
      return
    }
    var digits = 0
    var rest = value
    while rest > 0 {
      digits &+= 1
      rest /= 10
    }
    rest = value
    var place = count &+ digits
    while rest > 0 {
      place &-= 1
      base[place] = 0x30 &+ UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    }
    count &+= digits
  }

  @inlinable @inline(__always)
  mutating func reserve(_ extra: Int) {
    if count &+ extra > capacity { grow(extra) }
  }

  @usableFromInline @inline(never)
  mutating func grow(_ extra: Int) {
    capacity = max(capacity * 2, count + extra)
    let larger = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
    larger.update(from: base, count: count)
    base.deallocate()
    base = larger
  }
}

/// What the `Connection` header says.
enum Persistence {
  /// The default of the client's HTTP version.
  case implied
  case close
  case keepAlive
}

/// How the end of a body is delimited.
enum BodyLength: Equatable {
  case known(Int)
  /// Chunked transfer coding (RFC 9112 section 7.1).
  case chunked
  /// By closing the connection, for clients without chunked coding.
  case untilClose
}
