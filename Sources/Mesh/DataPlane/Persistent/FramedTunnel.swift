import ProconsulSystem
import NIOCore

/// One tunnel on a `PersistentConnection`, which behaves like a connection of its own.
final class FramedTunnel: TunnelEnd {
  var onClose: [() -> Void] = []
  private(set) var hasInputEnded = false

  private let persistent: PersistentConnection
  private var delegate: (any ConnectionDelegate)?
  /// Input that arrived while there was no delegate.
  private var unread: [ByteBuffer] = []
  private var hasOutputEnded = false
  /// Whether the application at this end has gone. Input is then discarded until the other proxy also ends the tunnel.
  private var isAbandoned = false
  /// Whether the tunnel is closed. Once it is, the connection may belong to another tunnel.
  private var isClosed = false

  init(on persistent: PersistentConnection) { self.persistent = persistent }

  var worker: Worker { persistent.connection.worker }
  var isOpen: Bool { !isClosed && !isAbandoned && persistent.connection.isOpen }
  var lastActivity: NIODeadline { persistent.connection.lastActivity }

  func setDelegate(_ next: (any ConnectionDelegate)?, unconsumed: ByteBuffer?) {
    if let unconsumed { unread.insert(unconsumed, at: 0) }
    delegate = next
    guard let next else { return }
    setPaused(false)
    for bytes in exchange(&unread, with: []) { next.received(bytes) }
    if hasInputEnded { next.inputEnded() }
    if !isOpen { delegate.take()?.closed() }
  }

  func setPaused(_ shouldPause: Bool) {
    if !isClosed { persistent.connection.setPaused(shouldPause && !isAbandoned) }
  }

  func sendImmediately(_ bytes: ByteBuffer) {
    if !isClosed, !hasOutputEnded { persistent.send(bytes) }
  }

  func endOutput() {
    guard !isClosed, !hasOutputEnded else { return }
    hasOutputEnded = true
    persistent.send(.end)
    completeIfEnded()
  }

  func finish() {
    isAbandoned = true
    unread = []
    setPaused(false)
    endOutput()
  }

  func abort() {
    if !isClosed { persistent.connection.abort() }
  }

  // MARK: What the connection reports

  func received(_ bytes: ByteBuffer) {
    checkInvariant(!hasInputEnded, "a tunnel receives no data after its input has ended")
    if isAbandoned { return }
    if let delegate { return delegate.received(bytes) }
    unread.append(bytes)
    setPaused(true)
  }

  func inputEnded() {
    checkInvariant(!hasInputEnded, "the input of a tunnel ends only once")
    hasInputEnded = true
    delegate?.inputEnded()
    completeIfEnded()
  }

  func backPressureChanged(_ isCongested: Bool) { delegate?.backPressureChanged(isCongested) }

  func tick(_ now: NIODeadline) {
    // The other proxy may keep sending forever, so an abandoned tunnel waits for it only until the next tick.
    if isAbandoned, persistent.connection.isOpen { return persistent.end() }
    delegate?.tick(now)
  }

  func closed() {
    if isClosed { return }
    isClosed = true
    for callback in exchange(&onClose, with: []) { callback() }
    delegate.take()?.closed()
  }

  private func completeIfEnded() {
    guard hasInputEnded, hasOutputEnded, !isClosed else { return }
    persistent.tunnelCompleted()
    closed()
  }
}
