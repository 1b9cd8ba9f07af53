import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC
import ProconsulKernel
import ProconsulServer

/// The read methods of `hashicorp.consul.internal.peering.PeeringService` (wire/rpc.md, section 10). They report that there are
/// no peers: Consul's agents do not configure a mesh proxy before they know the trust bundles.
package struct PeeringService: Sendable {
  static let path = "/hashicorp.consul.internal.peering.PeeringService/"
  /// An empty list never changes.
  static let index: UInt64 = 1

  private let server: ServerNode

  package init(_ server: ServerNode) { self.server = server }

  package func register(in grpc: inout GRPCServer) {
    offer("TrustBundleListByService", TrustBundles(index: Self.index), in: &grpc)
    offer("PeeringList", Peerings(index: Self.index), in: &grpc)
  }

  private func offer(_ method: String, _ list: some ProtobufMessage, in grpc: inout GRPCServer) {
    let message = ByteBuffer(grpcMessage: list.protobuf())
    grpc.serverStreaming(Self.path + method) { [self] request, _, call in
      let seen = request.metadata.first(name: "min-query-index").flatMap { UInt64($0) } ?? 0
      let asked = request.metadata.first(name: "max-query-time").flatMap { GoDuration($0) } ?? .zero
      return DelayedAnswer(call, after: seen < Self.index ? nil : BlockingTime.timeout(asked)) {
        call.sendHead(metadata)
        call.send(message)
        call.finish(.ok)
      }
    }
  }

  /// The metadata of every response.
  private var metadata: HPACKHeaders {
    let contact = GoDuration(server.raft.currentStatus.lastContact ?? .zero)
    return [
      "index": String(Self.index), "lastcontact": contact.description,
      "knownleader": String(!server.leaderAddress.isEmpty), "consistencylevel": "", "notmodified": "false",
      "backend": "blocking-query", "resultsfilteredbyacls": "false",
    ]
  }
}

/// `TrustBundleListByServiceResponse` without bundles.
struct TrustBundles: ProtobufMessage, Equatable {
  var index: UInt64 = 0

  init() {}
  init(index: UInt64) { self.index = index }

  static let layout = ProtobufLayout<TrustBundles> { $0.field(1, \.index) }
}

/// `PeeringListResponse` without peerings.
struct Peerings: ProtobufMessage, Equatable {
  var index: UInt64 = 0

  init() {}
  init(index: UInt64) { self.index = index }

  static let layout = ProtobufLayout<Peerings> { $0.field(2, \.index) }
}

/// Responds immediately, or for a blocking query, which never sees a change, after its timeout.
private final class DelayedAnswer: GRPCCallHandler {
  private var timer: Scheduled<Void>?

  init(_ call: GRPCServerCall, after delay: TimeAmount?, _ answer: @escaping @Sendable () -> Void) {
    if let delay {
      timer = call.loop.scheduleTask(in: delay, answer)
    } else {
      answer()
    }
  }

  func received(_ message: ByteBuffer) {}
  func ended() { timer?.cancel() }
}
