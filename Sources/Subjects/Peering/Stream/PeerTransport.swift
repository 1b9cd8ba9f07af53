package import Model
package import NIOCore
package import ProconsulGRPC

/// One end of a replication stream. Its methods may be called from any thread.
package protocol PeerLink: Sendable {
  /// - Parameter written: called on any thread when the message has left the process, or never will.
  func send(_ message: [UInt8], written: @escaping @Sendable () -> Void)
  /// Whether to deliver further messages. If not, flow control stops the peer.
  func setReading(_ isReading: Bool)
  /// Ends the stream after what was sent. Only a dialer learns the status.
  func close(_ status: GRPCStatus)
}

/// What happens on a `PeerLink`.
package enum PeerEvent: Sendable {
  case message([UInt8])
  /// Nothing follows.
  case closed(GRPCStatus)
}

/// Receives the events of a link in order, on any thread.
package typealias PeerEvents = @Sendable (PeerEvent) -> Void

/// A server of an acceptor, or a gateway that leads to one.
package struct PeerTarget: Sendable {
  package var address: String
  package var serverName: String
  /// PEM. Without roots, the connection does not use TLS.
  package var roots: [String]

  init(_ address: String, of peering: Peering) {
    self.address = address
    serverName = peering.peerServerName
    roots = peering.peerRoots
  }
}

/// How a dialer reaches an acceptor. Completions run on any thread.
package protocol PeerTransport: Sendable {
  func exchange(
    _ request: SecretExchange, at target: PeerTarget,
    _ completion: @escaping @Sendable (Result<SecretExchange.Reply, GRPCStatus>) -> Void)

  /// - Parameter completion: precedes all events.
  func openStream(
    to target: PeerTarget, events: @escaping PeerEvents,
    _ completion: @escaping @Sendable (Result<any PeerLink, GRPCStatus>) -> Void)
}

/// What a server needs for cluster peering.
package struct PeeringSettings: Sendable {
  /// Nil for a server that cannot dial.
  package var transport: (any PeerTransport)?
  /// Where streams are handled, so that a large import does not hold up clients; nil for the loop of all leader tasks.
  package var loop: (any EventLoop)?
  /// Whether the server has a gRPC port with TLS.
  package var acceptsTLS = true
  /// The setting `tenancy.enabled`.
  package var hasTenancy = false
  package var locality: Locality?

  package init() {}
}
