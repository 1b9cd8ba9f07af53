import Basics
import Glibc
import NIOCore

extension Channel {
  /// Where the connection was going before netfilter redirected it; nil if it was not redirected.
  var originalDestination: (address: IPAddress, port: Int)? {
    let original =
      originalAddress(level: SOL_IP) { (address: sockaddr_in) in SocketAddress(address) }
      ?? originalAddress(level: SOL_IPV6) { (address: sockaddr_in6) in SocketAddress(address) }
    guard let original, original != localAddress, let port = original.port else { return nil }
    guard let address = original.ipAddress.flatMap({ IPAddress($0) }) else { return nil }
    return (address, port)
  }

  private func originalAddress<Raw: Sendable>(level: CInt, convert: @escaping (Raw) -> SocketAddress) -> SocketAddress?
  {
    eventLoop.assertInEventLoop()
    let soOriginalDst = NIOBSDSocket.Option(rawValue: 80)
    let result: EventLoopFuture<Raw>? = (self as? any SocketOptionProvider)?.unsafeGetSocketOption(
      level: NIOBSDSocket.OptionLevel(rawValue: level), name: soOriginalDst)
    // On the event loop, the future is already complete.
    var address: SocketAddress?
    result?.assumeIsolated().whenSuccess { address = convert($0) }
    return address
  }
}
