package import ProconsulCodec

// The bytes of a configuration entry: MessagePack `{Servers: [{Address, ID, Suffrage}]}`, as Consul's servers write it. A
// schema would not do, since it refuses IDs and addresses in the binary family of formats.

extension RaftConfiguration {
  /// More servers than any sane cluster has; a limit for the decoder.
  static let serverCountMax = 1024

  /// The value of a configuration entry's `data`.
  package func encoded() -> [UInt8] {
    var writer = MessagePackWriter()
    writer.mapHeader(1)
    writer.string("Servers")
    writer.arrayHeader(servers.count)
    for server in servers {
      writer.mapHeader(3)
      for text in ["Address", server.address, "ID", server.id, "Suffrage"] { writer.string(text) }
      writer.integer(server.suffrage.rawValue)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(MessagePackError) {
    servers = try bytes.withBytes { (bytes) throws(MessagePackError) in
      var reader = MessagePackReader(bytes)
      var servers: [RaftServer] = []
      for _ in 0..<(try reader.mapHeader() ?? 0) {
        guard try reader.text() == "Servers" else {
          try reader.skip()
          continue
        }
        let count = try reader.arrayHeader() ?? 0
        guard count <= Self.serverCountMax else { throw .impossibleCount(count, offset: reader.offset) }
        for _ in 0..<count { servers.append(try reader.server()) }
      }
      guard reader.isAtEnd else { throw reader.mismatch("the end") }
      return servers
    }
  }
}

extension MessagePackReader {
  fileprivate mutating func text() throws(MessagePackError) -> String { String(wire: try rawString()) }

  fileprivate mutating func server() throws(MessagePackError) -> RaftServer {
    var server = RaftServer(id: "", address: "")
    for _ in 0..<(try mapHeader() ?? 0) {
      switch try text() {
      case "Address": server.address = try text()
      case "ID": server.id = try text()
      case "Suffrage":
        let start = offset
        guard let suffrage = RaftServer.Suffrage(rawValue: try integer()) else { throw .outOfRange(offset: start) }
        server.suffrage = suffrage
      default: try skip()
      }
    }
    return server
  }
}
