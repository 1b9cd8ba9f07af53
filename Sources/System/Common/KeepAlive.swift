package import NIOCore

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The TCP keepalive of every connection, accepted or dialled.
///
/// Firewalls and NAT gateways forget a silent connection, some after less than a minute, and then drop its packets. The
/// probes keep the connection known, and end it if the other machine is gone. The kernel would send the first probe
/// only after two hours. The numbers are the defaults of Go's `net` package, and so what Consul's users rely on.
package enum KeepAlive {
  #if canImport(Darwin)
    private static let idleName = TCP_KEEPALIVE
  #else
    private static let idleName = TCP_KEEPIDLE
  #endif

  /// The seconds of silence before the first probe.
  package static let idleOption = ChannelOptions.tcpOption(.init(rawValue: idleName))
  /// The seconds between probes.
  package static let intervalOption = ChannelOptions.tcpOption(.init(rawValue: TCP_KEEPINTVL))
  /// The number of unanswered probes that end the connection.
  package static let countOption = ChannelOptions.tcpOption(.init(rawValue: TCP_KEEPCNT))

  static let settings: [(option: ChannelOptions.Types.SocketOption, value: SocketOptionValue)] = [
    (.socketOption(.so_keepalive), 1), (idleOption, 15), (intervalOption, 15), (countOption, 9),
  ]
}

extension NIOClientTCPBootstrapProtocol {
  /// Gives the dialled connections their keepalive.
  ///
  /// - Parameter isTCP: false for a Unix socket, which would refuse the options.
  package func keepingAlive(if isTCP: Bool = true) -> Self {
    isTCP ? KeepAlive.settings.reduce(self) { $0.channelOption($1.option, value: $1.value) } : self
  }
}

extension Channel {
  /// Gives a TCP socket its keepalive; a Unix socket ignores it. The connections of a listener inherit the listener's
  /// keepalive. Must be called on the event loop.
  package func keepAlive() {
    for (option, value) in KeepAlive.settings { try? syncOptions?.setOption(option, value: value) }
  }
}
