/// An ICMP echo request (RFC 792; RFC 4443, section 4), recognised in its reply by a random payload.
struct EchoRequest: Sendable {
  private static let headerSize = 8

  let isIPv4: Bool
  let payload: [UInt8]

  /// The kernel fills in the checksum for IPv6, and the identifier for unprivileged sockets.
  var bytes: [UInt8] {
    var packet = [isIPv4 ? 8 : 128, 0, 0, 0, 0, 0, 0, 1] + payload
    var sum = packet.enumerated().reduce(0) { $0 + Int($1.element) << ($1.offset % 2 == 0 ? 8 : 0) }
    while sum > 0xFFFF { sum = sum >> 16 + sum & 0xFFFF }
    packet[2] = ~UInt8(sum >> 8)
    packet[3] = ~UInt8(sum & 0xFF)
    return packet
  }

  /// - Parameter packet: with or without its IP header, which only raw sockets for IPv4 deliver.
  func isAnswered(by packet: [UInt8]) -> Bool {
    let message = packet.suffix(Self.headerSize + payload.count)
    return message.first == (isIPv4 ? 0 : 129) && message.dropFirst(Self.headerSize).elementsEqual(payload)
  }
}
