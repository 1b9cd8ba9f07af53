import Dispatch
import Glibc

/// Passes listening sockets from a proxy to its successor over a Unix socket, so that no caller finds a port closed.
///
/// The predecessor sends a packet for each socket, with its place as text, and then the end of its output. The successor answers
/// with one byte once it accepts connections. Only then does the predecessor drain: a successor that fails changes nothing.
struct Handover: Sendable {
  let path: String

  /// The sockets of a proxy that still runs, by their places.
  struct Legacy {
    var sockets: [String: CInt] = [:]
    fileprivate var predecessor: CInt?

    /// Closes the sockets that were not taken out, and lets the predecessor go.
    func confirm() {
      for socket in sockets.values { close(socket) }
      guard let predecessor else { return }
      send(predecessor, "!", 1, CInt(MSG_NOSIGNAL))
      close(predecessor)
    }
  }

  /// Empty where there is no predecessor. It blocks.
  func inherit() -> Legacy {
    guard let peer = try? Place.unix(path).socket(SOCK_SEQPACKET, { connect($0, $1, $2) }) else { return Legacy() }
    Self.limitWaits(on: peer)
    var legacy = Legacy(predecessor: peer)
    while true {
      var (text, rights) = ([UInt8](repeating: 0, count: 1024), Rights())
      let count = rights.withMessage(&text) { recvmsg(peer, &$0, CInt(MSG_CMSG_CLOEXEC)) }
      guard count > 0, rights.descriptor >= 0 else { return legacy }
      legacy.sockets[String(decoding: text[..<count], as: UTF8.self)] = rights.descriptor
    }
  }

  /// Waits for a successor in the background.
  ///
  /// - Parameter sockets: gives duplicates, which are closed here.
  func offer(_ sockets: @escaping @Sendable () -> [String: CInt], replaced: @escaping @Sendable () -> Void) throws {
    let door = try Place.unix(path).bind(mode: 0o600, type: SOCK_SEQPACKET, takesOver: true)
    guard listen(door, 1) == 0 else { throw ProxyError.system(path) }
    let source = DispatchSource.makeReadSource(fileDescriptor: door)
    source.setEventHandler {
      let peer = accept(door, nil, nil)
      guard peer >= 0 else { return }
      defer { close(peer) }
      Self.limitWaits(on: peer)
      for (place, socket) in sockets() {
        var (text, rights) = (Array(place.utf8), Rights(descriptor: socket))
        _ = rights.withMessage(&text) { sendmsg(peer, &$0, CInt(MSG_NOSIGNAL)) }
        close(socket)
      }
      shutdown(peer, CInt(SHUT_WR))
      var answer: UInt8 = 0
      guard recv(peer, &answer, 1, 0) == 1 else { return }
      source.cancel()
      replaced()
    }
    source.setCancelHandler { close(door) }
    source.activate()
  }

  private static func limitWaits(on socket: CInt) {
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

    mutating func withMessage(_ text: inout [UInt8], _ call: (inout msghdr) -> Int) -> Int {
      withUnsafeMutableBytes(of: &self) { control in
        text.withUnsafeMutableBytes { text in
          var piece = iovec(iov_base: text.baseAddress, iov_len: text.count)
          return withUnsafeMutablePointer(to: &piece) { piece in
            var message = msghdr()
            (message.msg_iov, message.msg_iovlen) = (piece, 1)
            (message.msg_control, message.msg_controllen) = (control.baseAddress, control.count)
            return call(&message)
          }
        }
      }
    }
  }
}
