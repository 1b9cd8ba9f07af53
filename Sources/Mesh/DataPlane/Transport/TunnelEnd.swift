import NIOCore

/// One side of a tunnel: either a whole connection, or one tunnel on a `PersistentConnection`.
protocol TunnelEnd: AnyObject {
  var worker: Worker { get }
  var isOpen: Bool { get }
  /// Precise to a tick.
  var lastActivity: NIODeadline { get }
  var onClose: [() -> Void] { get set }

  func setDelegate(_ next: (any ConnectionDelegate)?, unconsumed: ByteBuffer?)
  func setPaused(_ shouldPause: Bool)
  func sendImmediately(_ bytes: ByteBuffer)
  func endOutput()
  func finish()
  func abort()
}

extension Connection: TunnelEnd {}
