import NIOCore
package import ProconsulGRPC
import ProconsulKernel
import ProconsulPeering
import ProconsulServer
package import ProconsulTelemetry

/// The gRPC service that dialers call, on the ports for proxies (wire/peering.md).
package struct PeerStreamService: Sendable {
  static let streamPath = "/hashicorp.consul.internal.peerstream.PeerStreamService/StreamResources"
  /// How long a connection stays open after its stream has ended, for the last messages to arrive.
  static let closingTime = TimeAmount.seconds(5)

  private let manager: PeeringManager
  private let methods: GRPCMethods

  /// Nil on client agents, and if peering is disabled.
  package init?(_ backend: ClusterBackend, audit: AuditLog?) {
    guard let manager = backend.server?.peerings else { return nil }
    self.manager = manager
    methods = GRPCMethods(backend, audit: audit)
  }

  package func register(in grpc: inout GRPCServer) {
    methods.register(write: SecretExchange.self, in: &grpc)
    grpc.register(Self.streamPath) { [manager, methods] _, call in
      let audited = methods.audited("PeerStreamService.StreamResources", call, token: nil)
      let events = manager.accept(AcceptedLink(call: call)) { decision in
        switch decision {
        case .success: audited?.ended(.allowed, answer: [])
        case .failure(let status):
          audited?.ended(status.code == .permissionDenied ? .denied : .failed, answer: Array(status.message.utf8))
        }
      }
      return AcceptedStream(events)
    }
  }
}

private struct AcceptedLink: PeerLink {
  let call: GRPCServerCall

  func send(_ message: [UInt8], written: @escaping @Sendable () -> Void) {
    let framed = ByteBuffer(grpcMessage: message)
    call.loop.execute {
      let promise = call.loop.makePromise(of: Void.self)
      promise.futureResult.whenComplete { _ in written() }
      call.send(framed, written: promise)
    }
  }

  func setReading(_ isReading: Bool) { call.loop.execute { call.setReading(isReading) } }

  func close(_ status: GRPCStatus) {
    call.loop.execute { call.finishAndClose(status, grace: PeerStreamService.closingTime) }
  }
}

private final class AcceptedStream: GRPCCallHandler {
  private let events: PeerEvents

  init(_ events: @escaping PeerEvents) { self.events = events }

  func received(_ message: ByteBuffer) { events(.message(Array(message.readableBytesView))) }
  func receivedEnd() { events(.closed(.ok)) }
  func ended() { events(.closed(GRPCStatus(.unavailable, "the connection from the peer was closed"))) }
}
