import Basics

#if canImport(Glibc)
  import Glibc
#endif

/// A socket to a metrics server. Used by one thread, which may block.
final class MetricsConnection {
  /// A datagram that fits into an Ethernet frame.
  private static let datagramLimit = 1400
  /// Seconds.
  private static let timeout = 5
  /// Nanoseconds. UDP does not tell that a server has moved, so its name is resolved again at this age of a socket.
  private static let udpLifetime: UInt64 = 30_000_000_000

  private let address: MetricsAddress
  private var descriptor: Int32 = -1
  private var openedAt: UInt64 = 0
  /// Why the last `send` failed.
  private(set) var problem = ""

  init(_ address: MetricsAddress) { self.address = address }

  deinit { close() }

  /// The size in bytes up to which lines are packed together.
  var packetLimit: Int { address.transport == .datagram ? Self.datagramLimit : 64 * 1024 }

  private var isUDP: Bool {
    guard case .host = address.endpoint else { return false }
    return address.transport == .datagram
  }

  /// - Returns: Whether everything was sent; if not, the next call opens a new connection.
  func send(_ packets: [[UInt8]]) -> Bool {
    let now = MonotonicClock.now()
    if descriptor < 0 || isUDP && now - openedAt > Self.udpLifetime {
      openedAt = now
      // If the name does not resolve at the moment, the last known address stays in use.
      if let new = connect() {
        close()
        descriptor = new
      }
    }
    guard descriptor >= 0 else { return false }
    for packet in packets where !write(packet) {
      close()
      return false
    }
    return true
  }

  private func write(_ bytes: [UInt8]) -> Bool {
    var sent = 0
    while sent < bytes.count {
      let count = bytes.withUnsafeBytes {
        Glibc.send(descriptor, $0.baseAddress.map { $0 + sent }, bytes.count - sent, Int32(MSG_NOSIGNAL))
      }
      if count < 0 {
        let code = errno
        if code == EINTR { continue }
        problem = String(cString: strerror(code))
        // With UDP, nobody is listening there yet. A Unix socket has been replaced, and needs a new connection.
        return isUDP && code == ECONNREFUSED
      }
      sent += count
    }
    return true
  }

  private var socketType: Int32 { Int32((address.transport == .datagram ? SOCK_DGRAM : SOCK_STREAM).rawValue) }

  private func connect() -> Int32? {
    switch address.endpoint {
    case .host(let host, let port): connect(host: host, port: port)
    case .unix(let path): connect(path: path)
    }
  }

  private func connect(host: String, port: UInt16) -> Int32? {
    var hints = addrinfo()
    hints.ai_socktype = socketType
    var found: UnsafeMutablePointer<addrinfo>?
    let status = getaddrinfo(host, String(port), &hints, &found)
    guard status == 0 else {
      problem = String(cString: gai_strerror(status))
      return nil
    }
    defer { freeaddrinfo(found) }
    guard let first = found?.pointee else { return nil }
    let all = Array(sequence(first: first) { $0.ai_next?.pointee })
    // Connecting over UDP always succeeds, and servers on `localhost` often listen on IPv4 only.
    for info in all.filter({ $0.ai_family == AF_INET }) + all.filter({ $0.ai_family != AF_INET }) {
      if let descriptor = connect(family: info.ai_family, to: info.ai_addr, length: info.ai_addrlen) {
        return descriptor
      }
    }
    return nil
  }

  private func connect(path: String) -> Int32? {
    var place = sockaddr_un()
    place.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &place.sun_path) { $0.copyBytes(from: path.utf8.prefix($0.count - 1)) }
    return withUnsafePointer(to: &place) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(family: AF_UNIX, to: $0, length: socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
  }

  private func connect(family: Int32, to place: UnsafePointer<sockaddr>?, length: socklen_t) -> Int32? {
    let descriptor = socket(family, socketType | Int32(SOCK_CLOEXEC.rawValue), 0)
    if descriptor >= 0 {
      var timeout = timeval(tv_sec: Self.timeout, tv_usec: 0)
      setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
      if Glibc.connect(descriptor, place, length) == 0 { return descriptor }
    }
    problem = String(cString: strerror(errno))
    if descriptor >= 0 { Glibc.close(descriptor) }
    return nil
  }

  private func close() {
    if descriptor >= 0 { Glibc.close(descriptor) }
    descriptor = -1
  }
}
