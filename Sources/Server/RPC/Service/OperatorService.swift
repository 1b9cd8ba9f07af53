import Model
package import NIOCore
import NIOHPACK
import ProconsulAuthorization
package import ProconsulGRPC
package import ProconsulKernel
import ProconsulServer

/// The service `hashicorp.consul.internal.operator.OperatorService`, which transfers leadership (wire/rpc.md, section 10).
/// Server and client in one: a server that is not the leader forwards the request.
package struct OperatorService: Sendable {
  static let path = "/hashicorp.consul.internal.operator.OperatorService/TransferLeader"
  private static let tokenHeader = "x-consul-token"

  private let backend: ClusterBackend
  private let connections: StreamConnections

  /// - Parameter connections: connections to other servers.
  package init(_ backend: ClusterBackend, connections: StreamConnections) {
    self.backend = backend
    self.connections = connections
  }

  package func register(in grpc: inout GRPCServer) {
    grpc.unary(Self.path) { [self] request, message, loop, completion in
      guard let wanted = try? TransferLeaderRequest(message) else {
        return completion(.failure(GRPCStatus(.internal, "grpc: error unmarshalling request")))
      }
      let token = request.metadata.first(name: Self.tokenHeader) ?? ""
      transferLeadership(to: wanted.id, token: token, on: loop) { result in
        completion(
          result.map { TransferLeaderResponse(success: true).protobuf() }.mapError { Self.status(of: $0) })
      }
    }
  }

  /// Asks the leader to transfer leadership.
  ///
  /// - Parameter id: the new leader; "" for the server with the most complete log.
  package func transferLeadership(
    to id: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    _ = backend.route(
      RouteRequirements(write: "OperatorService.TransferLeader", datacenter: ""), on: loop,
      { (result: Result<Void, RouteError>) in completion(result.mapError(\.serverError)) },
      local: { [server = backend.server] done in
        guard let server else {
          done(.failure(.noServers))
          return nil
        }
        do throws(ServerError) {
          try server.require(.operatorWrite, token: token)
          server.transferLeadership(to: id) { result in loop.execute { done(result) } }
        } catch {
          done(.failure(error))
        }
        return nil
      },
      remote: { address, done in
        forward(id, token, to: address) { result in loop.execute { done(result) } }
        return nil
      })
  }

  private func forward(
    _ id: String, _ token: String, to address: String, _ done: @escaping @Sendable (Result<Void, RPCError>) -> Void
  ) {
    connections.connection(to: address) { result in
      switch result {
      case .failure(let status): done(.failure(.connecting(status.failure)))
      case .success(let connection):
        var metadata = HPACKHeaders()
        if !token.isEmpty { metadata.add(name: Self.tokenHeader, value: token) }
        // The other server also waits for a leader.
        metadata.add(name: "grpc-timeout", value: "30S")
        let message = TransferLeaderRequest(id: id).protobuf()
        connection.loop.execute { [metadata] in
          connection.call(
            Self.path, message, metadata: metadata,
            StatusReceiver { status in
              done(status.code == .ok ? .success(()) : .failure(.remote(RemoteError(status.message))))
            })
        }
      }
    }
  }

  private static func status(of error: ServerError) -> GRPCStatus {
    switch error {
    case .permissionDenied, .denied, .tokenNotFound, .notBootstrapped: GRPCStatus(.permissionDenied, error.description)
    case .noLeader, .noServers: GRPCStatus(.unavailable, error.description)
    default: GRPCStatus(.unknown, error.description)
    }
  }
}

struct TransferLeaderRequest: ProtobufMessage, Equatable {
  var id = ""

  init() {}
  init(id: String) { self.id = id }

  init(_ message: ByteBuffer) throws(ProtobufError) { self = try Self(protobuf: Array(message.readableBytesView)) }

  static let layout = ProtobufLayout<TransferLeaderRequest> { $0.field(1, \.id) }
}

struct TransferLeaderResponse: ProtobufMessage, Equatable {
  var success = false

  init() {}
  init(success: Bool) { self.success = success }

  static let layout = ProtobufLayout<TransferLeaderResponse> { $0.field(1, \.success) }
}

/// Reports only the status of a call.
private final class StatusReceiver: GRPCResponses {
  private let done: @Sendable (GRPCStatus) -> Void

  init(_ done: @escaping @Sendable (GRPCStatus) -> Void) { self.done = done }

  func received(_ message: ByteBuffer) {}
  func ended(_ status: GRPCStatus) { done(status) }
}
