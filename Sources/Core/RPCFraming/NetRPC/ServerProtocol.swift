/// The protocol of a connection to the server port, selected by its first byte (wire/rpc.md, section 1). Inside TLS another
/// first byte follows; native TLS selects the protocol in its handshake instead.
package enum ServerProtocol: UInt8, Sendable, CaseIterable {
  /// One net/rpc session directly on the connection.
  case rpc = 0
  case raft = 1
  /// The first version of multiplexing; obsolete.
  case oldMultiplex = 2
  /// A TLS handshake follows, and then another first byte.
  case tls = 3
  /// yamux; each of its streams is one net/rpc session.
  case multiplex = 4
  /// Saves or restores the whole state.
  case snapshot = 5
  case gossip = 6
  /// TLS without a client certificate, to request the first one.
  case insecureTLS = 7
  case grpc = 8
  case raftForwarding = 9
  /// TLS without a client certificate, for a machine that enrolls or renews its certificate. Consul does not define
  /// this protocol byte.
  case enrollment = 200

  /// The first byte of native TLS (RFC 8446, section 5.1: a handshake record).
  package static let tlsHandshakeRecord: UInt8 = 0x16

  /// The ALPN name of the protocol with native TLS; nil if it is not supported there.
  package var applicationProtocolName: String? {
    switch self {
    case .rpc: "consul/rpc-single"
    case .raft: "consul/raft"
    case .multiplex: "consul/rpc-multi"
    case .snapshot: "consul/rpc-snapshot"
    case .gossip: "consul/rpc-gossip"
    case .grpc: "consul/rpc-grpc"
    case .raftForwarding: "consul/raft-forwarding"
    case .oldMultiplex, .tls, .insecureTLS, .enrollment: nil
    }
  }

  package init?(applicationProtocolName name: String) {
    guard let found = Self.allCases.first(where: { $0.applicationProtocolName == name }) else { return nil }
    self = found
  }
}
