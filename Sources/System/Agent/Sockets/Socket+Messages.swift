package import NIOCore

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

// Messages with control data (cmsg(3)).

extension Socket {
  /// The kind of Unix socket over which sockets are passed.
  package static var kindForPassing: Kind { SystemInterface.isLinux ? .sequencedPackets : .stream }
  /// The maximum size of a name in bytes. A stream has no message boundaries, so each name on a stream is padded to
  /// this size.
  private static let nameSize = 1024

  /// Gives the peer a copy of a socket.
  package func pass(_ socket: Socket, named name: String) throws(SystemError) {
    var payload = Array(name.utf8.prefix(Self.nameSize))
    if Self.kindForPassing == .stream { payload += repeatElement(0, count: Self.nameSize - payload.count) }
    try systemCall("send") {
      payload.withUnsafeMutableBytes { payload in
        withMessage(payload, level: SOL_SOCKET, type: Int32(SCM_RIGHTS), data: socket.descriptor) {
          sendmsg(descriptor, &$0, Int32(MSG_NOSIGNAL))
        }.result
      }
    }
  }

  /// The next socket that the peer has passed; nil if there is none, or after an error.
  package func receivePassedSocket() -> (socket: Socket, name: String)? {
    var flags = Int32(MSG_WAITALL)
    #if os(Linux)
      if SystemInterface.isLinux { flags = Int32(MSG_CMSG_CLOEXEC) }
    #endif
    return withUnsafeTemporaryAllocation(byteCount: Self.nameSize, alignment: 1) { payload in
      let (count, passed) = withMessage(payload, level: 0, type: 0, data: Int32(-1)) { recvmsg(descriptor, &$0, flags) }
      guard count > 0, passed >= 0 else { return nil }
      let socket = Socket(descriptor: passed)
      socket.closeOnExec()
      return (socket, String(nullTerminated: UnsafeRawBufferPointer(rebasing: payload[..<count])))
    }
  }

  /// Sends a datagram from a specific local address on a socket that is bound to a wildcard (ip(7), `IP_PKTINFO`; RFC
  /// 3542, section 6.1). The datagram is either sent immediately or dropped.
  package func send(
    _ bytes: UnsafeRawBufferPointer, to client: SocketAddress, from source: SocketAddress, interface: Int
  ) {
    let payload = UnsafeMutableRawBufferPointer(mutating: bytes)
    func send(_ message: inout msghdr) -> Int {
      client.withSockAddr { name, length in
        message.msg_name = UnsafeMutableRawPointer(mutating: name)
        message.msg_namelen = socklen_t(length)
        return sendmsg(descriptor, &message, Int32(MSG_DONTWAIT))
      }
    }
    switch source {
    case .v4(let source):
      // The route determines the interface.
      let information = in_pktinfo(ipi_ifindex: 0, ipi_spec_dst: source.address.sin_addr, ipi_addr: in_addr())
      _ = withMessage(payload, level: Int32(IPPROTO_IP), type: IP_PKTINFO, data: information, send)
    case .v6(let source):
      let address = source.address.sin6_addr
      // Link-local addresses are only valid on their link.
      let isLinkLocal = withUnsafeBytes(of: address) { $0[0] == 0xFE && $0[1] & 0xC0 == 0x80 }
      let information = IPv6PacketInfo(
        address: unsafeBitCast(address, to: (UInt32, UInt32, UInt32, UInt32).self),
        interface: isLinkLocal ? UInt32(truncatingIfNeeded: interface) : 0)
      _ = withMessage(payload, level: Int32(IPPROTO_IPV6), type: IPv6PacketInfo.type, data: information, send)
    case .unixDomainSocket: break
    }
  }
}

/// The layout of `in6_pktinfo`, which the C headers do not declare by default.
private struct IPv6PacketInfo {
  /// `IPV6_PKTINFO`
  #if canImport(Darwin)
    static let type: Int32 = 46
  #else
    static let type = IPV6_PKTINFO
  #endif

  /// An `in6_addr`.
  var address: (UInt32, UInt32, UInt32, UInt32)
  var interface: UInt32
}

/// Makes a system call with a message that has one item of control data.
///
/// - Returns: the result of the call, and the control data after the call.
private func withMessage<Data: BitwiseCopyable>(
  _ payload: UnsafeMutableRawBufferPointer, level: Int32, type: Int32, data: Data, _ call: (inout msghdr) -> Int
) -> (result: Int, data: Data) {
  // On both systems, the header's size is a multiple of the alignment of control data.
  let headerSize = MemoryLayout<cmsghdr>.size
  let size = headerSize + MemoryLayout<Data>.size
  return withUnsafeTemporaryAllocation(byteCount: size, alignment: MemoryLayout<cmsghdr>.alignment) { control in
    var header = cmsghdr()
    header.cmsg_len = numericCast(size)
    header.cmsg_level = level
    header.cmsg_type = type
    control.storeBytes(of: header, as: cmsghdr.self)
    control.storeBytes(of: data, toByteOffset: headerSize, as: Data.self)
    var part = iovec(iov_base: payload.baseAddress, iov_len: payload.count)
    let result = withUnsafeMutablePointer(to: &part) { part in
      var message = msghdr()
      message.msg_iov = part
      message.msg_iovlen = 1
      message.msg_control = control.baseAddress
      message.msg_controllen = numericCast(size)
      return call(&message)
    }
    return (result, control.loadUnaligned(fromByteOffset: headerSize, as: Data.self))
  }
}
