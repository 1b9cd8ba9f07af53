import NIOCore

/// A connection with mutual TLS between two built-in proxies, which carries one TCP tunnel after the other. A program that
/// connects for each request then costs neither a TCP nor a TLS handshake (docs/internals/proxy.md).
///
///     caller   data… end                  open           data… end
///     callee   data… end   ready                accept   data… end   ready
///
/// The first tunnel begins with the connection. Tunnels never share it at the same time, so TCP alone controls their flow.
final class PersistentConnection: ConnectionDelegate {
  enum Role {
    /// The calling side. `ready` is called when another tunnel can be opened.
    case caller(ready: (PersistentConnection) -> Void)
    /// The called side. `admits` decides whether another tunnel can begin. If so, `begin` receives the tunnel.
    case callee(admits: () -> Bool, begin: (FramedTunnel) -> Void)
  }

  private enum State {
    case carrying(FramedTunnel)
    /// The caller has ended a tunnel, and waits for `ready`.
    case settling
    case idle
    /// The caller waits for `accept`.
    case opening((FramedTunnel?) -> Void)
    case over
  }

  /// For ALPN.
  static let applicationProtocol = "proconsul-tunnels/1"
  /// The size from which copying data after its header costs more than a separate TLS record for the header.
  private static let copiedSizeMax = 16 << 10

  let connection: Connection
  private var role: Role?
  private var state = State.idle
  private var decoder = TunnelFrameDecoder()
  private var takesMoreTunnels = true

  init(_ connection: Connection, as role: Role) {
    self.connection = connection
    self.role = role
  }

  var isIdle: Bool { if case .idle = state { connection.isOpen } else { false } }

  /// Begins the first tunnel.
  func start() -> FramedTunnel {
    let tunnel = beginTunnel()
    connection.setDelegate(self)
    return tunnel
  }

  /// Requests another tunnel on an idle connection.
  ///
  /// - Parameter completion: receives nil if the callee has closed the connection instead. No data is lost in that
  ///   case.
  func open(_ completion: @escaping (FramedTunnel?) -> Void) {
    precondition(isIdle, "a tunnel is opened only on an idle connection")
    state = .opening(completion)
    send(.open)
  }

  private func beginTunnel() -> FramedTunnel {
    let tunnel = FramedTunnel(on: self)
    state = .carrying(tunnel)
    connection.deadline = .distantFuture
    return tunnel
  }

  // MARK: What the tunnel does

  func send(_ data: ByteBuffer) {
    var rest = data
    while rest.readableBytes > 0, let part = rest.readSlice(length: min(rest.readableBytes, TunnelFrame.lengthMax)) {
      let isCopied = part.readableBytes < Self.copiedSizeMax
      var frame = connection.channel.allocator.buffer(capacity: 4 + (isCopied ? part.readableBytes : 0))
      frame.writeInteger(TunnelFrame.header(dataLength: part.readableBytes))
      if isCopied { frame.writeImmutableBuffer(part) }
      connection.sendImmediately(frame, followedBy: isCopied ? nil : part)
    }
  }

  func send(_ signal: TunnelFrame.Signal) { connection.append { $0.writeInteger(TunnelFrame.header(of: signal)) } }

  /// Called when both sides have ended their output.
  func tunnelCompleted() {
    connection.setPaused(false)
    state = .settling
    guard takesMoreTunnels, let role else { return end() }
    switch role {
    case .caller: break
    case .callee(let admits, _):
      guard admits() else { return end() }
      state = .idle
      connection.closeAtLatest(in: Timeouts.idlePersistentConnection * 2)
      send(.ready)
    }
  }

  /// Closes once the output is sent.
  func end() {
    if case .opening = state { return connection.abort() }
    let isUnused = isIdle
    if case .carrying = state {} else { state = .over }
    if isUnused { connection.abort() } else { connection.finish() }
  }

  // MARK: What the connection reports

  func received(_ bytes: ByteBuffer) {
    var input = bytes
    do throws(TunnelFrameDecoder.Malformed) {
      while connection.isOpen, let frame = try decoder.next(from: &input) {
        guard take(frame) else { throw TunnelFrameDecoder.Malformed() }
      }
    } catch {
      connection.worker.countRejection(.malformedRequest)
      connection.abort()
    }
  }

  /// - Returns: false if the frame is not allowed in the current state.
  private func take(_ frame: TunnelFrame) -> Bool {
    switch (state, frame, role) {
    case (.carrying(let tunnel), .data(let bytes), _) where !tunnel.hasInputEnded: tunnel.received(bytes)
    case (.carrying(let tunnel), .signal(.end), _) where !tunnel.hasInputEnded: tunnel.inputEnded()
    case (.settling, .signal(.ready), .caller(let ready)):
      state = .idle
      connection.closeAtLatest(in: Timeouts.idlePersistentConnection)
      if takesMoreTunnels { ready(self) } else { end() }
    case (.opening(let completion), .signal(.accept), _): completion(beginTunnel())
    case (.idle, .signal(.open), .callee(let admits, let begin)):
      guard admits() else {
        end()
        break
      }
      send(.accept)
      begin(beginTunnel())
    default: return false
    }
    return true
  }

  func inputEnded() {
    takesMoreTunnels = false
    guard case .carrying(let tunnel) = state else { return end() }
    if !tunnel.hasInputEnded { tunnel.inputEnded() }
  }

  func closed() {
    role = nil
    switch exchange(&state, with: .over) {
    case .carrying(let tunnel): tunnel.closed()
    case .opening(let completion): completion(nil)
    case .settling, .idle, .over: break
    }
  }

  func backPressureChanged(_ isCongested: Bool) {
    if case .carrying(let tunnel) = state { tunnel.backPressureChanged(isCongested) }
  }

  func tick(_ now: NIODeadline) {
    if case .carrying(let tunnel) = state { return tunnel.tick(now) }
    if now > connection.lastActivity + Timeouts.downstreamIdle { connection.abort() }
  }

  /// An open tunnel continues, because the proxy cannot tell when it is safe to interrupt.
  func drain() {
    takesMoreTunnels = false
    if isIdle { end() }
  }
}
