package import NIOCore
import SystemPackage

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The socket options that differ between systems. An option is nil if this system does not have it.
package enum SocketOptions {
  /// Lets several UDP sockets share a port, among which the kernel distributes the clients. On other systems, one of the sockets
  /// would get all datagrams.
  package static var sharedPort: NIOBSDSocket.Option? { SystemInterface.isLinux ? .init(rawValue: SO_REUSEPORT) : nil }
}

extension Channel {
  /// The connection's destination before netfilter redirected it, or its local address if it was not redirected. Only
  /// available on Linux. Must be called on the event loop.
  package var originalAddress: SocketAddress? {
    guard SystemInterface.isLinux else { return nil }
    return originalAddress(level: .ip) { (address: sockaddr_in) in SocketAddress(address) }
      ?? originalAddress(level: .ipv6) { (address: sockaddr_in6) in SocketAddress(address) }
  }

  private func originalAddress<Raw: Sendable>(
    level: NIOBSDSocket.OptionLevel, convert: @escaping (Raw) -> SocketAddress
  ) -> SocketAddress? {
    eventLoop.assertInEventLoop()
    let soOriginalDst = NIOBSDSocket.Option(rawValue: 80)
    let result: EventLoopFuture<Raw>? = (self as? any SocketOptionProvider)?.unsafeGetSocketOption(
      level: level, name: soOriginalDst)
    // On the event loop, the future is already complete.
    var address: SocketAddress?
    result?.assumeIsolated().whenSuccess { address = convert($0) }
    return address
  }
}

/// The system's message for a failed system call, whether NIO or this module made the call. For other errors, their
/// description.
package func systemMessage(of error: any Error) -> String {
  if let error = error as? IOError { return Errno(rawValue: error.errnoCode).description }
  return (error as? SystemError)?.message ?? "\(error)"
}
