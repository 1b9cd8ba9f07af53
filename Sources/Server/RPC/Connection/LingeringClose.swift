import NIOCore

extension Channel {
  /// How long a peer may continue to send after the last response.
  private var lingering: TimeAmount { .seconds(5) }

  /// Closes the output first, so that the peer can read the last response. Closing a socket with unread input resets the
  /// connection, and the peer may never see the response (RFC 1122, 4.2.2.13).
  ///
  /// The pipeline must discard further input.
  ///
  /// - Parameter isInputOver: whether the peer has already closed its side, so that there is nothing to wait for.
  func closeLingering(isInputOver: Bool = false) {
    let channel: any Channel = self
    if isInputOver { return channel.close(promise: nil) }
    let ending = eventLoop.makePromise(of: Void.self)
    channel.setOption(.autoRead, value: true).whenFailure { _ in }
    channel.close(mode: .output, promise: ending)
    // Channels without half-closure are closed entirely.
    ending.futureResult.whenFailure { _ in channel.close(promise: nil) }
    let deadline = eventLoop.scheduleTask(in: lingering) { channel.close(promise: nil) }
    channel.closeFuture.whenComplete { _ in deadline.cancel() }
  }
}
