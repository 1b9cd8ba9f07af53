import NIOCore

/// Consumes the bytes of a connection: an HTTP codec, one side of a tunnel, or the protocol detector.
protocol ConnectionDelegate: AnyObject {
  func received(_ bytes: ByteBuffer)
  /// The peer has half-closed the connection, and may still be reading.
  func inputEnded()
  func closed()
  /// The write buffer has crossed its high or its low watermark.
  func backPressureChanged(_ isCongested: Bool)
  /// Called about once a second.
  func tick(_ now: NIODeadline)
  /// Asks for the connection to be closed as soon as no request would be lost.
  func drain()
}
