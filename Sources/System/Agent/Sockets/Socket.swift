package import NIOCore
import SystemPackage

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// A socket whose calls block. It is not closed automatically, because NIO or another process often takes ownership of
/// it.
package struct Socket: Sendable {
  package enum Kind: Sendable {
    case stream, datagram, raw
    /// Unix sockets that keep the boundaries of messages. Darwin has none.
    case sequencedPackets
  }

  package let descriptor: Int32

  package init(descriptor: Int32) { self.descriptor = descriptor }

  /// Creates a socket that child processes do not inherit.
  package init(_ kind: Kind, family: NIOBSDSocket.ProtocolFamily, protocol number: Int32 = 0) throws(SystemError) {
    try self.init(plain: kind, family: family, protocol: number)
    guard kind == .stream, family != .unix else { return }
    for (option, value) in KeepAlive.settings {
      setOption(option.optionName.rawValue, Int32(value), level: option.optionLevel.rawValue)
    }
  }

  private init(plain kind: Kind, family: NIOBSDSocket.ProtocolFamily, protocol number: Int32) throws(SystemError) {
    #if os(Linux)
      if SystemInterface.isLinux {
        descriptor = try systemCall("socket") {
          socket(family.rawValue, kind.number | Int32(SOCK_CLOEXEC.rawValue), number)
        }
        return
      }
    #endif
    descriptor = try systemCall("socket") { socket(family.rawValue, kind.number, number) }
    closeOnExec()
  }

  /// Creates a socket and prepares it. It is closed again if that fails.
  package static func open(
    _ kind: Kind, family: NIOBSDSocket.ProtocolFamily, _ prepare: (Socket) throws(SystemError) -> Void
  ) throws(SystemError) -> Socket {
    let socket = try Socket(kind, family: family)
    do {
      try prepare(socket)
      return socket
    } catch {
      socket.close()
      throw error
    }
  }

  /// An unprivileged socket for pings, or else a raw one.
  package static func forPings(isIPv4: Bool) throws(SystemError) -> Socket {
    let family: NIOBSDSocket.ProtocolFamily = isIPv4 ? .inet : .inet6
    let number = Int32(isIPv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6)
    if let socket = try? Socket(.datagram, family: family, protocol: number) { return socket }
    return try Socket(.raw, family: family, protocol: number)
  }

  package func close() { _ = Calls.close(descriptor) }

  /// Duplicates the descriptor; nil if the process has no descriptor left.
  package func duplicate() -> Socket? {
    let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
    return copy < 0 ? nil : Socket(descriptor: copy)
  }

  func closeOnExec() { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }

  // MARK: Options

  package func allowAddressReuse() { setOption(SO_REUSEADDR, Int32(1)) }
  package func makeNonBlocking() { _ = fcntl(descriptor, F_SETFL, O_NONBLOCK) }

  /// Sets the timeout for each call that sends or receives.
  package func setTimeout(seconds: Int) {
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] { setOption(option, timeval(tv_sec: seconds, tv_usec: 0)) }
  }

  private func setOption(_ name: Int32, _ value: some BitwiseCopyable, level: Int32 = SOL_SOCKET) {
    withUnsafeBytes(of: value) { _ = setsockopt(descriptor, level, name, $0.baseAddress, socklen_t($0.count)) }
  }

  // MARK: Connections

  package func bind(to address: SocketAddress) throws(SystemError) {
    try systemCall("bind") { address.withSockAddr { Calls.bind(descriptor, $0, socklen_t($1)) } }
  }

  package func listen(backlog: Int32) throws(SystemError) {
    try systemCall("listen") { Calls.listen(descriptor, backlog) }
  }

  package func accept() throws(SystemError) -> Socket {
    let peer = Socket(descriptor: try systemCall("accept") { Calls.accept(descriptor, nil, nil) })
    peer.closeOnExec()
    return peer
  }

  package func connect(to address: SocketAddress) throws(SystemError) {
    guard address.withSockAddr({ Calls.connect(descriptor, $0, socklen_t($1)) }) == 0 else { throw .last("connect") }
  }

  package func finishSending() { shutdown(descriptor, Int32(SHUT_WR)) }

  // MARK: Data

  /// - Returns: whether there is data, or a connection to accept.
  package func waitUntilReadable(deadline: ContinuousClock.Instant) -> Bool { wait(for: POLLIN, until: deadline) }

  private func wait(for event: Int32, until deadline: ContinuousClock.Instant) -> Bool {
    var poller = pollfd(fd: descriptor, events: Int16(event), revents: 0)
    let ready = try? systemCall("poll") {
      let milliseconds = Int32(clamping: Int(ContinuousClock.now.duration(to: deadline) / .milliseconds(1)))
      return milliseconds > 0 ? poll(&poller, 1, milliseconds) : 0
    }
    return ready == 1
  }

  /// Sends all of the bytes.
  package func send(_ bytes: [UInt8]) throws(SystemError) {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = try systemCall("send") {
        rest.withUnsafeBytes { Calls.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
      }
      rest = rest.dropFirst(count)
    }
  }

  /// - Returns: the bytes received; empty at the end of the stream.
  package func receive(upTo limit: Int) throws(SystemError) -> [UInt8] {
    var buffer = [UInt8](repeating: 0, count: limit)
    let count = try systemCall("receive") { recv(descriptor, &buffer, limit, 0) }
    return Array(buffer[..<count])
  }

  /// Sends one datagram to a Unix socket.
  ///
  /// - Parameter name: a path, or on Linux `@name` for an abstract socket, whose length is part of its name.
  package static func send(_ bytes: [UInt8], toUnixSocket name: String) throws(SystemError) {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    var path = Array(name.utf8)
    if path.first == UInt8(ascii: "@") { path[0] = 0 }
    guard path.count < MemoryLayout.size(ofValue: address.sun_path) else {
      throw SystemError("send", name, code: .fileNameTooLong)
    }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
    let length = socklen_t((MemoryLayout.offset(of: \sockaddr_un.sun_path) ?? 0) + path.count)
    let socket = try Socket(.datagram, family: .unix)
    defer { socket.close() }
    try systemCall("send", name) {
      withUnsafePointer(to: address) { address in
        address.withMemoryRebound(to: sockaddr.self, capacity: 1) {
          sendto(socket.descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL), $0, length)
        }
      }
    }
  }
}

extension Socket.Kind {
  var number: Int32 {
    let type =
      switch self {
      case .stream: SOCK_STREAM
      case .datagram: SOCK_DGRAM
      case .raw: SOCK_RAW
      case .sequencedPackets: SOCK_SEQPACKET
      }
    #if canImport(Darwin)
      return type
    #else
      return Int32(type.rawValue)
    #endif
  }
}

/// Wrappers for system calls whose names are shadowed by the methods of `Socket`.
private enum Calls {
  #if canImport(Darwin)
    static let close = Darwin.close
    static let bind = Darwin.bind
    static let listen = Darwin.listen
    static let accept = Darwin.accept
    static let connect = Darwin.connect
    static let send = Darwin.send
  #else
    static let close = Glibc.close
    static let bind = Glibc.bind
    static let listen = Glibc.listen
    static let accept = Glibc.accept
    static let connect = Glibc.connect
    static let send = Glibc.send
  #endif
}
