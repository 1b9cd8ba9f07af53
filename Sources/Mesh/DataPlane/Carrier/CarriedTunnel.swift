import NIOCore

/// One tunnel on a `Carrier`, which behaves like a connection of its own.
final class CarriedTunnel: TunnelEnd {
  var onClose: [() -> Void] = []
  private(set) var hasInputEnded = false

  private let carrier: Carrier
  private var delegate: (any ConnectionDelegate)?
  /// Input that arrived while there was no delegate.
  private var unread: [ByteBuffer] = []
  private var hasOutputEnded = false
  /// Once it is set, the carrier may belong to another tunnel.
  private var isClosed = false

  init(on carrier: Carrier) { self.carrier = carrier }

  var worker: Worker { carrier.connection.worker }
  var isOpen: Bool { !isClosed && carrier.connection.isOpen }
  var lastActivity: NIODeadline { carrier.connection.lastActivity }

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
    if !isClosed { carrier.connection.setPaused(shouldPause) }
  }

  func sendImmediately(_ bytes: ByteBuffer) {
    if !isClosed, !hasOutputEnded { carrier.send(bytes) }
  }

  func endOutput() {
    guard !isClosed, !hasOutputEnded else { return }
    hasOutputEnded = true
    carrier.send(.end)
    completeIfEnded()
  }

  /// The other proxy may send without end, so only a tunnel that both have ended leaves the carrier open.
  func finish() {
    endOutput()
    if !isClosed { carrier.end() }
  }

  func abort() {
    if !isClosed { carrier.connection.abort() }
  }

  // MARK: What the carrier reports

  func received(_ bytes: ByteBuffer) {
    if let delegate { return delegate.received(bytes) }
    unread.append(bytes)
    setPaused(true)
  }

  func inputEnded() {
    hasInputEnded = true
    delegate?.inputEnded()
    completeIfEnded()
  }

  func backPressureChanged(_ isCongested: Bool) { delegate?.backPressureChanged(isCongested) }
  func tick(_ now: NIODeadline) { delegate?.tick(now) }

  func closed() {
    if isClosed { return }
    isClosed = true
    for callback in exchange(&onClose, with: []) { callback() }
    delegate.take()?.closed()
  }

  private func completeIfEnded() {
    guard hasInputEnded, hasOutputEnded, !isClosed else { return }
    carrier.tunnelCompleted()
    closed()
  }
}
