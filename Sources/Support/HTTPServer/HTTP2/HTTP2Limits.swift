import NIOCore
import NIOHTTP2

/// The fixed limits of HTTP/2 connections (docs/reference/limits.md).
enum HTTP2Limits {
  /// Open streams of one connection. Clients open another connection for more. `NIOHTTP2Handler` takes time in proportion
  /// to their number to close one, and one write may end the wait of them all.
  static let streams = 2048
  /// Error responses of one connection that may wait for the client. Further streams over a limit are only reset.
  static let refusals = 256
  /// Bytes that a client may have on their way, for one body and for all bodies of a connection.
  static let streamWindow = 1 << 20
  static let connectionWindow = 4 << 20
  /// The size of a window that nobody has changed (RFC 9113 section 6.9.2).
  static let initialWindow = 65_535
  /// The largest frame that every peer accepts (RFC 9113 section 4.2).
  static let frameSize = 16_384
  /// Bytes of a streamed response that may wait for the client before the stream is no longer writable.
  static let unsentBytes = 64 << 10
  /// The period in which resets and control frames are counted.
  private static let floodPeriod = TimeAmount.seconds(10)

  /// - Parameter headSize: the maximum bytes of a request head.
  static func connection(headSize: Int) -> NIOHTTP2Handler.ConnectionConfiguration {
    // A list that is not decoded ends the whole connection, so there is a margin in which only its request fails.
    let listSize = headSize + (64 << 10)
    var configuration = NIOHTTP2Handler.ConnectionConfiguration()
    configuration.initialSettings = [
      HTTP2Setting(parameter: .maxConcurrentStreams, value: streams),
      HTTP2Setting(parameter: .maxHeaderListSize, value: listSize),
    ]
    configuration.maximumSequentialContinuationFrames += listSize / frameSize
    // Frames that were on their way when a stream was reset are an error once the stream is forgotten.
    configuration.maximumRecentlyResetStreams = 1024
    configuration.controlFrameRateLimit.maximumCount = streams
    configuration.controlFrameRateLimit.windowLength = floodPeriod
    return configuration
  }

  static var stream: NIOHTTP2Handler.StreamConfiguration {
    var configuration = NIOHTTP2Handler.StreamConfiguration()
    // A client that reloads its configuration cancels all of its blocking queries at once, and may do so twice.
    configuration.streamResetFrameRateLimit.maximumCount = 2 * streams
    configuration.streamResetFrameRateLimit.windowLength = floodPeriod
    return configuration
  }
}
