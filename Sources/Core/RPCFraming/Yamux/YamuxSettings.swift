/// Windows, limits and times of a yamux session. Times are nanoseconds.
package struct YamuxSettings: Sendable, Equatable {
  /// Initial send window of a stream in bytes, defined by the protocol.
  static let initialWindow: UInt32 = 256 << 10

  /// Time between keepalive pings while nothing arrives on any stream; 0: none.
  package var keepAliveInterval: UInt64 = 30_000_000_000
  /// How long the response to a ping may take.
  package var keepAliveTimeout: UInt64 = 10_000_000_000
  /// How long the peer may take to accept a stream before the session counts as broken.
  package var openTimeout: UInt64 = 75_000_000_000
  /// How long the peer may keep sending on a stream that this side has closed.
  package var closeTimeout: UInt64 = 300_000_000_000
  /// Maximum number of outgoing streams that the peer has not accepted yet.
  package var unacceptedStreamsMax = 256
  /// Maximum number of concurrent incoming streams; more are rejected.
  package var incomingStreamsMax = 16384

  package init() {}
}

/// The state of one stream.
struct YamuxStream: Sendable {
  /// Whether the peer opened it.
  var isIncoming = false
  /// The send window in bytes.
  var sendWindow = UInt64(YamuxSettings.initialWindow)
  /// The receive window in bytes.
  var receiveWindow = YamuxSettings.initialWindow
  /// Processed bytes not yet reported to the peer.
  var consumed: UInt32 = 0
  /// Data waiting for a larger send window.
  var unsent = YamuxSendQueue()
  /// Whether to send the FIN after the waiting data.
  var isClosing = false
  var hasSentEnd = false
  var hasReceivedEnd = false
  /// The deadline for the peer to accept the stream; nil once accepted.
  var acceptBefore: UInt64?
  /// The deadline for the peer to close the stream; nil until this side has closed it.
  var closeBefore: UInt64?

  /// Reduces the send window by `count` bytes, if they can be sent at once.
  mutating func takeWindow(for count: Int) -> Bool {
    guard unsent.isEmpty, count <= sendWindow else { return false }
    sendWindow -= UInt64(count)
    return true
  }

  /// Counts processed bytes.
  ///
  /// - Returns: the bytes to report to the peer, once there are enough.
  mutating func consume(_ count: Int) -> UInt32? {
    consumed += min(UInt32(clamping: count), YamuxSettings.initialWindow - receiveWindow - consumed)
    guard consumed >= YamuxSettings.initialWindow / 2, !hasReceivedEnd else { return nil }
    defer { consumed = 0 }
    receiveWindow += consumed
    return consumed
  }
}
