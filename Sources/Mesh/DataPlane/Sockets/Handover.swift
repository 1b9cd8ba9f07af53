import ProconsulSystem

/// Passes listening sockets from a proxy to its successor over a Unix socket, so that no client finds a port closed.
///
/// The predecessor sends a packet for each socket, with its address as the payload, and then half-closes. The successor replies
/// with one byte once it accepts connections. Only then does the predecessor drain: a successor that fails changes nothing.
struct Handover: Sendable {
  private static let timeoutSeconds = 30

  let path: String

  /// Returns no sockets if there is no predecessor. Blocks.
  func inherit() -> InheritedSockets {
    let peer = try? ListenAddress.unix(path).open(Socket.kindForPassing) { (socket, address) throws(SystemError) in
      try socket.connect(to: address)
    }
    var inherited = InheritedSockets(predecessor: peer)
    peer?.setTimeout(seconds: Self.timeoutSeconds)
    while let (socket, address) = peer?.receivePassedSocket() { inherited.sockets[address] = socket }
    return inherited
  }

  /// Waits for a successor in the background.
  ///
  /// - Parameter sockets: returns duplicated sockets by address, which are closed here.
  func offer(_ sockets: @escaping @Sendable () -> [String: Socket], replaced: @escaping @Sendable () -> Void) throws {
    let listener = try ListenAddress.unix(path).bind(mode: 0o600, kind: Socket.kindForPassing, takesOver: true)
    do { try listener.listen(backlog: 1) } catch { throw ProxyError("\(path): \(error.reason)") }
    let thread = SystemThread.start(name: "handover") {
      while !Self.handOver(sockets, at: listener) {}
      listener.close()
      replaced()
    }
    guard let thread else { throw ProxyError("\(path): cannot start a thread") }
    thread.detach()
  }

  /// Blocks until the next successor connects.
  ///
  /// - Returns: whether the successor has taken over.
  private static func handOver(_ sockets: () -> [String: Socket], at listener: Socket) -> Bool {
    guard let peer = try? listener.accept() else {
      // The process has run out of file descriptors.
      SystemThread.sleep(for: .milliseconds(100))
      return false
    }
    defer { peer.close() }
    peer.setTimeout(seconds: timeoutSeconds)
    for (address, socket) in sockets() {
      try? peer.pass(socket, named: address)
      socket.close()
    }
    peer.finishSending()
    return (try? peer.receive(upTo: 1))?.count == 1
  }
}

/// The listening sockets of a predecessor that is still running.
struct InheritedSockets {
  /// By the description of their address.
  fileprivate var sockets: [String: Socket] = [:]
  fileprivate let predecessor: Socket?

  init(predecessor: Socket? = nil) { self.predecessor = predecessor }

  mutating func take(_ address: ListenAddress) -> Socket? { sockets.removeValue(forKey: address.description) }

  /// Closes the sockets that were not taken, and tells the predecessor to drain.
  func confirm() {
    for socket in sockets.values { socket.close() }
    try? predecessor?.send(Array("!".utf8))
    predecessor?.close()
  }
}
