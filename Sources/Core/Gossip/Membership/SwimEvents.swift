import Model

/// Identifies an open stream. Incoming and outgoing streams are numbered separately.
package typealias StreamID = UInt64

/// The level of a log message from a core.
package enum GossipLogLevel: Sendable {
  case debug, info, warning, error
}

/// Network operations requested by a core, in order.
enum NetworkEffect: Sendable {
  /// One datagram.
  case send([UInt8], to: GossipRecipient, checksum: Bool)
  /// Connect, send, and report the response with `answered` or `streamFailed`.
  case open(StreamID, to: GossipRecipient, StreamMessage, timeout: GoDuration)
  /// Send the same response on each of these incoming streams, and close them.
  case answer([StreamID], StreamMessage)
  case close(StreamID)
}

/// Events from the membership core for the Serf layer, in order.
enum SwimNotice: Sendable {
  case joined(Node)
  case left(Node)
  case updated(Node)
  /// Another node claims the name of a known one.
  case conflict(Node, claimant: NodeAddress)
  /// A node that has been a member for longer has this node's identity.
  case copy(of: GossipRecipient)
  /// A message of the Serf layer.
  case user([UInt8], from: NodeAddress)
  /// The Serf state from a push/pull; with a ticket if it was this node's join attempt.
  case remoteState([UInt8], ticket: JoinTicket?)
  /// A node acknowledged a direct probe.
  case pinged(String, roundTrip: GoDuration, payload: [UInt8])
  /// A push/pull with this node is due: call `startExchange`.
  case exchangeDue(GossipRecipient)
  case joinFinished(JoinTicket, NodeAddress, GossipError?)
  case log(GossipLogLevel, String)
}

/// A push/pull that another node has opened.
struct PushPullRequest: Sendable {
  var stream: StreamID
  var state: PushPull
  var sender: NodeAddress
}

/// One join attempt through one address.
struct JoinTicket: Sendable, Hashable {
  /// The request that the attempt belongs to.
  var request: UInt64
  /// Whether user events from before the join are ignored.
  var ignoresOldEvents: Bool
}
