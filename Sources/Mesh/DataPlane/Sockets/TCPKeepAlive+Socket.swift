import NIOCore
import ProconsulProxySpec
import ProconsulSystem

extension TCPKeepAlive {
  /// A value that the kernel refuses leaves its default in force.
  func apply(to channel: any Channel) {
    guard let options = SocketOptions.keepalive else { return }
    for (option, value) in [(options.idle, time), (options.interval, interval), (options.count, probes)] where value > 0
    {
      try? channel.syncOptions?.setOption(.tcpOption(option), value: min(value, Int(CInt.max)))
    }
  }
}
