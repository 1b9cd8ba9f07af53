import Model
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import ProconsulCertificates
import ProconsulTestIsolation
import Testing
import TransportSecurity

@testable import ProconsulAgent
@testable import ProconsulCA
@testable import ProconsulServer
@testable import ProconsulStore

/// What Envoys find at the port for gRPC over TLS.
@Suite(.exclusive) struct GRPCCertificateTests {
  /// The certificate that an agent shows to those who trust one root and expect a server.
  private func certificate(at address: String, trusting root: String) async throws -> SignedCertificate {
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.trustRoots = .certificates([try NIOSSLCertificate(bytes: Array(root.utf8), format: .pem)])
    configuration.applicationProtocols = ["h2"]
    let context = try NIOSSLContext(configuration: configuration)
    let group = MultiThreadedEventLoopGroup.singleton
    let shown = group.any().makePromise(of: [UInt8].self)
    ClientBootstrap(group: group).channelInitializer { channel in
      channel.eventLoop.makeCompletedFuture {
        let tls = try NIOSSLClientHandler(context: context, serverHostname: "server.dc1.consul")
        try channel.pipeline.syncOperations.addHandlers([tls, Handshake(tls, shown)])
      }
    }.connect(host: address, port: 8503).cascadeFailure(to: shown)
    return try SignedCertificate(pem: SignedCertificate.pem(der: try await shown.futureResult.get()))
  }

  @Test(.timeLimit(.minutes(1))) func serversHaveACertificateOfTheMeshWithoutAnyFiles() async throws {
    let address = Loopback.address()
    let running = try await RunningAgent(at: address)
    while running.agent.security.serverContext(.grpc) == nil { await Task.yield() }
    let root = try #require(running.agent.server?.store.current.activeCARoot?.rootCert)
    let shown = try await certificate(at: address, trusting: root)
    #expect(shown.isSigned(by: try SignedCertificate(pem: root)))
    #expect(shown.names.uris.first?.hasSuffix("/agent/server/dc/dc1") == true)
    await running.agent.stop()
  }
}

/// Reports the certificate of the other side, in DER, once it is accepted, and closes the connection.
private final class Handshake: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let tls: NIOSSLClientHandler
  private let shown: EventLoopPromise<[UInt8]>

  init(_ tls: NIOSSLClientHandler, _ shown: EventLoopPromise<[UInt8]>) {
    self.tls = tls
    self.shown = shown
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .handshakeCompleted? = event as? TLSUserEvent else { return }
    shown.completeWith(Result { try tls.peerCertificate?.toDERBytes() ?? [] })
    context.close(promise: nil)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    shown.fail(error)
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) { shown.fail(ChannelError.eof) }
}
