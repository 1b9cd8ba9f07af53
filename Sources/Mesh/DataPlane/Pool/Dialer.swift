import NIOCore
import NIOPosix
import ProconsulProxySpec
import ProconsulSystem

/// Opens plaintext connections to upstreams.
protocol Dialer {
  /// - Returns: an active channel on `loop`.
  func dial(_ endpoint: ProxyEndpoint, timeout: TimeAmount, on loop: any EventLoop) -> EventLoopFuture<any Channel>
}

struct SocketDialer: Dialer {
  func dial(_ endpoint: ProxyEndpoint, timeout: TimeAmount, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
    guard let plain = ClientBootstrap(validatingGroup: loop), (0...65535).contains(endpoint.port) else {
      return loop.makeFailedFuture(SocketAddressError.unsupported)
    }
    let bootstrap = plain.keepingAlive(if: endpoint.socketPath.isEmpty).connectTimeout(timeout)
      .channelOption(.allowRemoteHalfClosure, value: true)
      .channelOption(.recvAllocator, value: SocketBuffers.receiveAllocator)
      .channelOption(.maxMessagesPerRead, value: 1)
      .channelOption(.writeBufferWaterMark, value: SocketBuffers.writeWaterMark)
    if !endpoint.socketPath.isEmpty { return bootstrap.connect(unixDomainSocketPath: endpoint.socketPath) }
    if let address = try? SocketAddress(ipAddress: endpoint.address, port: endpoint.port) {
      let channel = bootstrap.connect(to: address)
      guard !endpoint.fallbackAddress.isEmpty else { return channel }
      return channel.flatMapError { _ in
        dial(ProxyEndpoint(endpoint.fallbackAddress, endpoint.port), timeout: timeout, on: loop)
      }
    }
    return bootstrap.connect(host: endpoint.address, port: endpoint.port)
  }
}
