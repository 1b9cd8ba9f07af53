/// Decodes the output stream of a program in a container. Docker multiplexes stdout and stderr in frames: a type byte, three
/// zero bytes, a big-endian length of four bytes, and the data.
struct DockerStream: Sendable {
  private static let headerSize = 8
  private var header: [UInt8] = []
  /// Remaining bytes of the current frame.
  private var remaining = 0

  /// Returns the data in the next bytes of the stream, without the frame headers. Headers may be split between calls.
  mutating func feed(_ bytes: some Collection<UInt8>) -> [UInt8] {
    var rest = Array(bytes)[...]
    var data: [UInt8] = []
    while !rest.isEmpty {
      if remaining > 0 {
        let part = rest.prefix(remaining)
        data += part
        remaining -= part.count
        rest = rest.dropFirst(part.count)
      } else {
        let part = rest.prefix(Self.headerSize - header.count)
        header += part
        rest = rest.dropFirst(part.count)
        if header.count == Self.headerSize {
          remaining = header[4...].reduce(0) { $0 << 8 | Int($1) }
          header = []
        }
      }
    }
    return data
  }
}
