import Model
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import ProconsulDialing
package import ProconsulProxySpec
import TransportSecurity

extension Tap {
  /// Reads the events of one sidecar until it closes the connection or the task is cancelled.
  ///
  /// - Parameter onEvent: receives nil once the sidecar has accepted the subscription.
  package static func follow(host: String, port: Int, as identity: ProxyIdentity, _ onEvent: (TapEvent?) -> Void)
    async throws
  {
    guard (1...65535).contains(port) else { throw ProxyError("it has no port") }
    var parameters = TLSParameters(identity, isServer: false)
    parameters.protocols = [applicationProtocol]
    let context = try parameters.makeContext()
    let ownURIs = try NIOSSLCertificate.fromPEMBytes(Array(identity.certificate.utf8)).first?.uris
    let connector = Connector(on: MultiThreadedEventLoopGroup.singleton.any(), timeout: .seconds(10))
    let stream = try await connector.connect(host: host, port: port).flatMapThrowing { channel in
      try ClientTLS.add(to: channel, context, .any, timeout: .seconds(10))
      try channel.pipeline.syncOperations.addHandler(verifier(of: channel, expecting: ownURIs))
      return try NIOAsyncChannel<ByteBuffer, Never>(wrappingChannelSynchronously: channel)
    }.get()
    try await stream.executeThenClose { input, _ in
      var partialLine: [UInt8] = []
      for try await bytes in input {
        let received = partialLine + bytes.readableBytesView
        var lines = received.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        partialLine = Array(lines.removeLast())
        for line in lines { onEvent(line.isEmpty ? nil : try TapEvent(json: line)) }
      }
    }
  }

  /// Fails the channel unless the server is a built-in proxy of the expected service.
  private static func verifier(of channel: any Channel, expecting uris: [String]?)
    -> ApplicationProtocolNegotiationHandler
  {
    ApplicationProtocolNegotiationHandler { result in
      let certificate = try? channel.pipeline.syncOperations.nioSSL_peerCertificate()
      if certificate?.uris != uris {
        channel.pipeline.fireErrorCaught(ProxyError("it belongs to another service"))
      } else if result != .negotiated(applicationProtocol) {
        channel.pipeline.fireErrorCaught(ProxyError("it is not the built-in proxy"))
      }
      return channel.eventLoop.makeSucceededVoidFuture()
    }
  }
}
