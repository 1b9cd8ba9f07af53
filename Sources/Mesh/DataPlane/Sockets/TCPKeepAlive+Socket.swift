import NIOCore
import ProconsulProxySpec
import ProconsulSystem

extension TCPKeepAlive {
  /// A value that the kernel refuses leaves the value of `KeepAlive` in force.
  func apply(to channel: any Channel) {
    let given = [(KeepAlive.idleOption, time), (KeepAlive.intervalOption, interval), (KeepAlive.countOption, probes)]
    for (option, value) in given where value > 0 {
      try? channel.syncOptions?.setOption(option, value: min(value, Int(CInt.max)))
    }
  }
}
