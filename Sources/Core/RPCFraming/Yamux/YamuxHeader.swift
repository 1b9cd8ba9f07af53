import NIOCore

/// The header of a yamux frame: 12 bytes, big endian (wire/rpc.md, section 3).
package struct YamuxHeader: Sendable, Equatable {
  package enum Kind: UInt8, Sendable {
    /// `length` bytes follow.
    case data = 0
    /// Adds `length` to the receiver's send window.
    case windowUpdate = 1
    /// `length` is an opaque value.
    case ping = 2
    /// `length` is a `YamuxGoAway`.
    case goAway = 3
  }

  package struct Flags: OptionSet, Sendable {
    package let rawValue: UInt16
    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// Opens a stream; on a ping: a request.
    package static let syn = Flags(rawValue: 1)
    /// Accepts a stream; on a ping: a response.
    package static let ack = Flags(rawValue: 2)
    /// No more data from this side.
    package static let fin = Flags(rawValue: 4)
    /// Rejects or aborts a stream.
    package static let rst = Flags(rawValue: 8)
  }

  package static let size = 12
  static let version: UInt8 = 0

  package var kind: Kind
  package var flags: Flags
  /// 0 is the session itself.
  package var stream: UInt32
  package var length: UInt32

  package init(_ kind: Kind, _ flags: Flags = [], stream: UInt32, length: UInt32 = 0) {
    self.kind = kind
    self.flags = flags
    self.stream = stream
    self.length = length
  }

  /// Reads a header; nil if not all of it has arrived.
  init?(reading buffer: inout ByteBuffer) throws(YamuxError) {
    guard buffer.readableBytes >= Self.size,
      let (version, kind, flags, stream, length) = buffer.readMultipleIntegers(
        as: (UInt8, UInt8, UInt16, UInt32, UInt32).self)
    else { return nil }
    guard version == Self.version else { throw .unknownVersion(version) }
    guard let kind = Kind(rawValue: kind) else { throw .unknownKind(kind) }
    self.init(kind, Flags(rawValue: flags), stream: stream, length: length)
  }

  func write(to buffer: inout ByteBuffer) {
    let fields = (Self.version, kind.rawValue, flags.rawValue.bigEndian, stream.bigEndian, length.bigEndian)
    let written = withUnsafeBytes(of: fields) { buffer.writeBytes($0) }
    precondition(written == Self.size, "the fields have no padding")
  }
}

/// The reason of a go-away frame.
package enum YamuxGoAway: UInt32, Sendable {
  case normal = 0
  case protocolError = 1
  case internalError = 2
}

/// An error that ends a session.
package enum YamuxError: Error, Equatable, CustomStringConvertible {
  case unknownVersion(UInt8)
  case unknownKind(UInt8)
  /// More data than the receive window allows.
  case windowExceeded(stream: UInt32)
  case streamExists(UInt32)
  /// A frame for stream 0, or a second FIN.
  case unexpectedFrame(stream: UInt32)
  case unknownGoAway(UInt32)
  /// The peer ended the session because of an error.
  case goneAway(YamuxGoAway)
  /// No response to a ping.
  case keepAliveTimeout
  /// The peer did not accept a stream in time.
  case openTimeout(stream: UInt32)

  package var description: String {
    switch self {
    case .unknownVersion(let version): "unknown yamux version \(version)"
    case .unknownKind(let kind): "unknown yamux frame \(kind)"
    case .windowExceeded(let stream): "receive window exceeded (stream \(stream))"
    case .streamExists(let stream): "duplicate stream \(stream) initiated"
    case .unexpectedFrame(let stream): "unexpected frame (stream \(stream))"
    case .unknownGoAway(let reason): "unknown go-away reason \(reason)"
    case .goneAway(let reason): "the remote end went away: \(reason)"
    case .keepAliveTimeout: "keepalive timeout"
    case .openTimeout(let stream): "stream \(stream) was not accepted"
    }
  }
}
