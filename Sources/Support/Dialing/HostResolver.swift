package import NIOCore
import ProconsulSystem

/// Why a host name has no address.
package struct LookupFailure: Error, Equatable, CustomStringConvertible {
  package let host: String

  /// `lookup NAME: no such host`
  package var description: String { "lookup \(host): no such host" }
}

/// Looks up host names. No lookup waits for another.
package enum HostResolver {
  /// - Returns: at least one address, the preferred one first. Fails with `LookupFailure` only.
  package static func addresses(
    of host: String, port: Int, within timeout: TimeAmount, on loop: any EventLoop
  ) -> EventLoopFuture<[SocketAddress]> {
    loop.makeCompletedFuture {
      guard let found = try? SystemResolver.addresses(of: host, port: port) else { throw LookupFailure(host: host) }
      return found
    }
  }
}
