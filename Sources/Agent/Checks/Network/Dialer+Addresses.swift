import Basics
import NIOCore

extension Dialer {
  /// Like `open`, for an address as the definition of a check has it.
  func reach(
    _ address: String, tls: TLSOptions?, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    if let hostPort = try? HostPort(address) {
      return reach(.tcp(hostPort), tls: tls, on: loop, timeout: timeout, handlers: handlers)
    }
    return HostPort.resolvingPort(of: address, "tcp", on: loop).flatMap {
      reach(.tcp($0), tls: tls, on: loop, timeout: timeout, handlers: handlers)
    }
  }

  /// Like `open`, but `[::]` means this machine in either version of IP, as it does for the listener whose address was copied.
  func reach(
    _ endpoint: Endpoint, tls: TLSOptions?, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    let opened = open(endpoint, tls: tls, on: loop, timeout: timeout, handlers: handlers)
    guard case .tcp(let hostPort) = endpoint, hostPort.isUnspecifiedIPv6 else { return opened }
    return opened.flatMapError { first in
      guard (first as? NetworkFailure)?.stage == .dialing else { return opened }
      let other = Endpoint.tcp(HostPort(host: "0.0.0.0", port: hostPort.port))
      return open(other, tls: tls, on: loop, timeout: timeout, handlers: handlers).flatMapErrorThrowing { second in
        throw (second as? NetworkFailure)?.stage == .dialing ? first : second
      }
    }
  }
}
