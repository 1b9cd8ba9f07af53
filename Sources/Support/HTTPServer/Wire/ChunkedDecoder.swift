import Basics

/// Decodes a chunked body (RFC 9112 section 7.1) incrementally. Extensions and trailers are skipped.
struct ChunkedDecoder: Equatable {
  private enum Place: Equatable {
    case size, afterSize, extensions, sizeEnd, data(Int), dataEnd, dataLineFeed, trailerStart, trailerName, trailer,
      trailerLineFeed,
      lastLineFeed
    case done
  }

  /// Bytes between the data of two chunks, or after the last: a size line with its extensions, and the trailers. The number
  /// of chunks has no limit, because the size of the body has one.
  static let overheadMax = 16 * 1024
  private static let invalid = RequestError.malformed("invalid chunked encoding")

  private var place = Place.size
  private var size = 0
  private var hasDigits = false
  private var overhead = 0

  var isDone: Bool { place == .done }

  /// Reads `input` and hands the parts of the body to `data`.
  ///
  /// - Returns: how many bytes belong to this body.
  mutating func feed(
    _ input: UnsafeRawBufferPointer, _ data: (UnsafeRawBufferPointer) -> Void
  ) throws(RequestError) -> Int {
    var index = 0
    while index < input.count, place != .done {
      if case .data(let left) = place {
        let taken = min(left, input.count - index)
        data(UnsafeRawBufferPointer(rebasing: input[index..<index + taken]))
        index += taken
        overhead = 0
        place = taken == left ? .dataEnd : .data(left - taken)
        continue
      }
      overhead += 1
      if overhead > Self.overheadMax {
        throw .malformed("the extensions of a chunk or the trailers are longer than \(Self.overheadMax) bytes")
      }
      try step(input[index])
      index += 1
    }
    return index
  }

  private mutating func step(_ byte: UInt8) throws(RequestError) {
    switch place {
    case .size: try sizeByte(byte)
    case .afterSize: try byteAfterSize(byte)
    case .extensions: if try endsLine(byte) { place = .sizeEnd }
    case .sizeEnd:
      try require(byte, 0x0A)
      place = size == 0 ? .trailerStart : .data(size)
      hasDigits = false
    case .dataEnd:
      try require(byte, 0x0D)
      place = .dataLineFeed
    case .dataLineFeed:
      try require(byte, 0x0A)
      place = .size
      size = 0
    case .trailerStart where byte == 0x0D: place = .lastLineFeed
    case .trailerName where byte == UInt8(ascii: ":"): place = .trailer
    // Validate the names of trailers. Otherwise the next request could be mistaken for trailers.
    case .trailerStart, .trailerName:
      guard byte.isTokenByte else { throw Self.invalid }
      place = .trailerName
    case .trailer: if try endsLine(byte) { place = .trailerLineFeed }
    case .trailerLineFeed:
      try require(byte, 0x0A)
      place = .trailerStart
    case .lastLineFeed:
      try require(byte, 0x0A)
      place = .done
    case .data, .done: break
    }
  }

  private mutating func sizeByte(_ byte: UInt8) throws(RequestError) {
    if let digit = Hexadecimal.value(byte) {
      hasDigits = true
      if size >= 1 << 56 { throw Self.invalid }
      size = size << 4 | Int(digit)
      return
    }
    guard hasDigits else { throw Self.invalid }
    try byteAfterSize(byte)
  }

  private mutating func byteAfterSize(_ byte: UInt8) throws(RequestError) {
    switch byte {
    case 0x0D: place = .sizeEnd
    case 0x20, 0x09: place = .afterSize
    case UInt8(ascii: ";"): place = .extensions
    default: throw Self.invalid
    }
  }

  /// Whether the byte starts a line ending. A bare line feed is rejected, because some proxies would treat it as the
  /// end of the line.
  private func endsLine(_ byte: UInt8) throws(RequestError) -> Bool {
    guard (byte >= 0x20 && byte != 0x7F) || byte == 0x09 || byte == 0x0D else { throw Self.invalid }
    return byte == 0x0D
  }

  private func require(_ byte: UInt8, _ wanted: UInt8) throws(RequestError) {
    if byte != wanted { throw Self.invalid }
  }
}
