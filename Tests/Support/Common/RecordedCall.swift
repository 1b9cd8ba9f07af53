import Model
import NIOCore
import ProconsulRPCFraming

/// A call that an agent of Consul made, and its answer.
struct RecordedCall {
  var method: String
  var request: [UInt8]
  var response: [UInt8]
  var error: String

  /// The recorded connections that carry calls.
  static let connections = ["client-agent", "client-agent-2", "follower-to-leader", "wan-1", "wan-2"]

  static func all(_ connection: String) throws -> [RecordedCall] {
    let recorded = try Recordings.connection("rpc/\(connection)")
    let requests = try messages(RPCRequestHeader.self, Array(recorded.client.dropFirst()), .acceptor)
    let answers = try messages(RPCResponseHeader.self, recorded.server, .dialler)
    return requests.keys.sorted().flatMap { stream in
      zip(requests[stream] ?? [], answers[stream] ?? []).map { asked, answered in
        RecordedCall(
          method: asked.header.method, request: Array(asked.body.readableBytesView),
          response: Array(answered.body.readableBytesView), error: answered.header.error)
      }
    }
  }

  /// The messages of each stream in one direction. The other direction is not needed to open streams.
  static func messages<Header: Record>(
    _ type: Header.Type, _ bytes: [UInt8], _ role: YamuxSession.Role
  ) throws -> [UInt32: [RPCMessageDecoder<Header>.Message]] {
    var session = YamuxSession(role, now: 0)
    if role == .dialler { while session.open(now: 0) != nil {} }
    var decoders: [UInt32: RPCMessageDecoder<Header>] = [:]
    var found: [UInt32: [RPCMessageDecoder<Header>.Message]] = [:]
    for case .data(let id, let data) in try session.receive(ByteBuffer(bytes: bytes), now: 0) {
      decoders[id, default: RPCMessageDecoder(bodyBytesMax: 64 << 20)].append(data)
      while let message = try decoders[id]?.next() { found[id, default: []].append(message) }
    }
    return found
  }
}
