import Dispatch
import Glibc

/// Passes listening sockets from a proxy to its successor over a Unix socket, so that no client finds a port closed.
///
/// The predecessor sends a packet for each socket, with its address as the payload, and then half-closes. The successor replies
/// with one byte once it accepts connections. Only then does the predecessor drain: a successor that fails changes nothing.
struct Handover: Sendable {
  let path: String

  /// Returns no sockets if there is no predecessor. Blocks.
  func inherit() -> InheritedSockets {
    guard let peer = try? ListenAddress.unix(path).socket(SOCK_SEQPACKET, { connect($0, $1, $2) }) else {
      return InheritedSockets()
    }
    Self.setTimeouts(on: peer)
    var inherited = InheritedSockets(predecessor: peer)
    while true {
      var payload = [UInt8](repeating: 0, count: 1024)
      var rights = Rights()
      let count = rights.withMessage(&payload) { recvmsg(peer, &$0, CInt(MSG_CMSG_CLOEXEC)) }
      guard count > 0, rights.descriptor >= 0 else { return inherited }
      inherited.sockets[String(decoding: payload[..<count], as: UTF8.self)] = rights.descriptor
    }
  }

  /// Waits for a successor in the background.
  ///
  /// - Parameter sockets: returns duplicated descriptors by address, which are closed here.
  func offer(_ sockets: @escaping @Sendable () -> [String: CInt], replaced: @escaping @Sendable () -> Void) throws {
    let listener = try ListenAddress.unix(path).bind(mode: 0o600, type: SOCK_SEQPACKET, takesOver: true)
    guard listen(listener, 1) == 0 else { throw ProxyError.system(path) }
    let source = DispatchSource.makeReadSource(fileDescriptor: listener)
    source.setEventHandler {
      let peer = accept(listener, nil, nil)
      guard peer >= 0 else { return }
      defer { close(peer) }
      Self.setTimeouts(on: peer)
      for (address, socket) in sockets() {
        var payload = Array(address.utf8)
        var rights = Rights(descriptor: socket)
        _ = rights.withMessage(&payload) { sendmsg(peer, &$0, CInt(MSG_NOSIGNAL)) }
        close(socket)
      }
      shutdown(peer, CInt(SHUT_WR))
      var confirmation: UInt8 = 0
      guard recv(peer, &confirmation, 1, 0) == 1 else { return }
      source.cancel()
      replaced()
    }
    source.setCancelHandler { close(listener) }
    source.activate()
  }

  private static func setTimeouts(on socket: CInt) {
    var time = timeval(tv_sec: 30, tv_usec: 0)
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
      setsockopt(socket, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
    }
  }

  /// A control message with one descriptor, laid out as cmsg(3) says.
  private struct Rights {
    var length = MemoryLayout<cmsghdr>.size + MemoryLayout<CInt>.size
    var level = SOL_SOCKET
    var type = CInt(SCM_RIGHTS)
    var descriptor: CInt = -1

    mutating func withMessage(_ payload: inout [UInt8], _ call: (inout msghdr) -> Int) -> Int {
      withUnsafeMutableBytes(of: &self) { control in
        payload.withUnsafeMutableBytes { payload in
          var vector = iovec(iov_base: payload.baseAddress, iov_len: payload.count)
          return withUnsafeMutablePointer(to: &vector) { vector in
            var message = msghdr()
            message.msg_iov = vector
            message.msg_iovlen = 1
            message.msg_control = control.baseAddress
            message.msg_controllen = control.count
            return call(&message)
          }
        }
      }
    }
  }
}

/// The listening sockets of a predecessor that is still running.
struct InheritedSockets {
  /// By the description of their address.
  fileprivate var sockets: [String: CInt] = [:]
  fileprivate let predecessor: CInt?

  init(predecessor: CInt? = nil) { self.predecessor = predecessor }

  mutating func take(_ address: ListenAddress) -> CInt? { sockets.removeValue(forKey: address.description) }

  /// Closes the sockets that were not taken, and tells the predecessor to drain.
  func confirm() {
    for socket in sockets.values { close(socket) }
    guard let predecessor else { return }
    send(predecessor, "!", 1, CInt(MSG_NOSIGNAL))
    close(predecessor)
  }
}
