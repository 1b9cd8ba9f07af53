import ProconsulSystem
import NIOCore

/// A frame on a `PersistentConnection` between two built-in proxies: one byte for the kind, three bytes for the length,
/// and then the data.
enum TunnelFrame: Equatable {
  case data(ByteBuffer)
  case signal(Signal)

  /// The raw values are the kinds on the wire. Kind 0 is a data frame.
  enum Signal: UInt8 {
    /// The caller asks for another tunnel.
    case open = 1
    /// The callee has begun the requested tunnel.
    case accept = 2
    /// No more data follows in this tunnel.
    case end = 3
    /// The callee has read all of the last tunnel, and is ready for another.
    case ready = 4
  }

  static let lengthMax = (1 << 24) - 1

  static func header(of signal: Signal) -> UInt32 { UInt32(signal.rawValue) << 24 }
  static func header(dataLength: Int) -> UInt32 {
    precondition(dataLength <= lengthMax, "the length does not overflow into the byte for the kind")
    return UInt32(dataLength)
  }
}

/// Splits the input of a connection into frames. Data is passed on as it arrives, so a frame may come in several parts.
struct TunnelFrameDecoder {
  struct Malformed: Error {}

  private var header: UInt32 = 0
  private var headerBytes = 0
  /// The number of data bytes that remain before the next header.
  private var remaining = 0

  /// - Returns: nil once `input` is used up.
  mutating func next(from input: inout ByteBuffer) throws(Malformed) -> TunnelFrame? {
    while remaining == 0 {
      guard let byte = input.readInteger(as: UInt8.self) else { return nil }
      header = header << 8 | UInt32(byte)
      headerBytes += 1
      guard headerBytes == 4 else { continue }
      headerBytes = 0
      let kind = UInt8(header >> 24)
      remaining = Int(header) & TunnelFrame.lengthMax
      if kind == 0 { continue }
      guard remaining == 0, let signal = TunnelFrame.Signal(rawValue: kind) else { throw Malformed() }
      return .signal(signal)
    }
    checkInvariant(headerBytes == 0, "data follows only a complete header")
    guard input.readableBytes > 0, let part = input.readSlice(length: min(remaining, input.readableBytes)) else {
      return nil
    }
    remaining -= part.readableBytes
    return .data(part)
  }
}
