import ProconsulDialing
import NIOCore

/// Tells whether the service accepts connections. With its traffic redirected, a probe from outside reaches only the proxy.
enum PortProbe {
  static func path(_ port: Int) -> String { "/probe/\(port)" }

  static func isOpen(_ port: Int, on loop: any EventLoop) -> EventLoopFuture<Bool> {
    Connector(on: loop, timeout: .seconds(5)).connect(host: "127.0.0.1", port: port)
      .map { channel in
        channel.close(promise: nil)
        return true
      }
      .recover { _ in false }
  }
}
