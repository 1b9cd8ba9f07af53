import ProconsulDialing
import NIOCore
import ProconsulProxySpec

/// Opens plaintext connections to upstreams.
protocol Dialer {
  /// - Returns: an active channel on `loop`.
  func dial(_ endpoint: ProxyEndpoint, timeout: TimeAmount, on loop: any EventLoop) -> EventLoopFuture<any Channel>
}

struct SocketDialer: Dialer {
  func dial(_ endpoint: ProxyEndpoint, timeout: TimeAmount, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
    let connector = Connector(on: loop, timeout: timeout)
      .relaying(into: SocketBuffers.receiveAllocator, waterMark: SocketBuffers.writeWaterMark)
    if !endpoint.socketPath.isEmpty { return connector.connect(path: endpoint.socketPath) }
    let channel = connector.connect(host: endpoint.address, port: endpoint.port)
    guard !endpoint.fallbackAddress.isEmpty else { return channel }
    return channel.flatMapError { _ in
      dial(ProxyEndpoint(endpoint.fallbackAddress, endpoint.port), timeout: timeout, on: loop)
    }
  }
}
