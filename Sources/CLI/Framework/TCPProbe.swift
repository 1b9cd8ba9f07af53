import Dispatch
import Glibc

/// Whether a TCP port accepts connections.
enum TCPProbe {
  /// Opens a connection and closes it.
  /// - Returns: why the connection failed; nil on success.
  static func connect(to place: HostPort, timeout: Duration) async -> String? {
    // Connecting blocks, so it has a thread of its own.
    await withCheckedContinuation { continuation in
      DispatchQueue.global().async { continuation.resume(returning: attempt(place, timeout)) }
    }
  }

  private static func attempt(_ place: HostPort, _ timeout: Duration) -> String? {
    let prefix = "dial tcp \(place): "
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(place.host, String(place.port), &hints, &list)
    guard code == 0 else { return prefix + String(cString: gai_strerror(code)) }
    defer { freeaddrinfo(list) }
    var failure = ETIMEDOUT
    var next = list
    while let entry = next?.pointee {
      next = entry.ai_next
      failure = connect(entry, Int32(clamping: timeout.components.seconds * 1000))
      if failure == 0 { return nil }
    }
    let text = String(cString: strerror(failure))
    return prefix + "connect: " + text.prefix(1).lowercased() + text.dropFirst()
  }

  /// - Returns: an `errno`, 0 for success.
  private static func connect(_ address: addrinfo, _ milliseconds: Int32) -> Int32 {
    let descriptor = socket(
      address.ai_family, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return errno }
    defer { close(descriptor) }
    if Glibc.connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 { return 0 }
    guard errno == EINPROGRESS else { return errno }
    var poller = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    guard poll(&poller, 1, milliseconds) > 0 else { return ETIMEDOUT }
    var result: Int32 = 0
    var size = socklen_t(MemoryLayout<Int32>.size)
    guard getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &result, &size) == 0 else { return errno }
    return result
  }
}
