import Basics
import NIOCore

/// An address as the definition of a check has it. It is parsed once, not for every run.
struct CheckAddress: Sendable {
  let text: String
  /// Nil if the port is a name, or the text is malformed.
  fileprivate let hostPort: HostPort?

  init(_ text: String) {
    self.text = text
    hostPort = try? HostPort(text)
  }
}

extension Dialer {
  /// Like `open`, but the port may be a name.
  func reach(
    _ address: CheckAddress, tls: TLSOptions?, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    if let hostPort = address.hostPort {
      return reach(.tcp(hostPort), tls: tls, on: loop, timeout: timeout, handlers: handlers)
    }
    return HostPort.resolvingPort(of: address.text, "tcp", on: loop).flatMap {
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
