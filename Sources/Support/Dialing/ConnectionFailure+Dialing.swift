package import Basics
package import NIOCore
import NIOPosix
import ProconsulSystem

extension ConnectionFailure {
  /// A failed attempt to connect, in the words of Go's `net` package.
  ///
  /// - Parameters:
  ///   - network: `tcp`, `udp` or `unix`.
  ///   - place: `host:port`, or a path.
  package init(dialing network: String, _ place: String, from source: SocketAddress? = nil, _ error: any Error) {
    let dial = "dial \(network) \(source.map { "\($0.place)->" } ?? "")\(place)"
    switch error {
    case let failure as ConnectionFailure: self = failure
    case is LookupFailure: self.init(.unreachable, "dial \(network): \(error)")
    case let error as NIOConnectionError:
      let last = error.connectionErrors.last
      self.init(
        dialing: network, last?.target.place ?? place, from: source, last?.error ?? LookupFailure(host: error.host))
    case let error as IOError: self.init(.unreachable, "\(dial): connect: \(errnoText(error.errnoCode))")
    case ChannelError.connectTimeout: self.init(.unreachable, "\(dial): i/o timeout")
    case SocketAddressError.unixDomainSocketPathTooLong: self.init(.unreachable, "\(dial): the path is too long")
    default: self.init(.unreachable, "\(dial): \(error)")
    }
  }
}

extension SocketAddress {
  /// `1.2.3.4:80`, `[::1]:80`, or a path.
  package var place: String { pathname ?? HostAndPort.join(ipAddress ?? "", port ?? 0) }
}
