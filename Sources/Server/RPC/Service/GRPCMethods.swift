import Model
import NIOCore
import NIOHPACK
package import ProconsulGRPC
import ProconsulKernel
import ProconsulServer
import ProconsulSubjectAPI
import ProconsulSubjects
package import ProconsulTelemetry

/// Serves the queries and writes of all subjects that travel over gRPC. A follower forwards them like any other.
package struct GRPCMethods: Sendable {
  private let backend: ClusterBackend
  private let audit: AuditLog?

  /// - Parameter audit: nil if calls are not audited.
  package init(_ backend: ClusterBackend, audit: AuditLog? = nil) {
    self.backend = backend
    self.audit = audit
  }

  package func register(in grpc: inout GRPCServer) {
    for subject in Subjects.all {
      for case let query as any GRPCQuery.Type in subject.queries { register(read: query, in: &grpc) }
      for case let write as any GRPCWrite.Type in subject.writes { register(write: write, in: &grpc) }
    }
  }

  private func register<Query: GRPCQuery>(read query: Query.Type, in grpc: inout GRPCServer) {
    serve(query, in: &grpc) { [backend] query, options, call, done in
      backend.query(query, options, on: call.loop) { result in
        if case .success(let answer) = result { call.sendHead(HPACKHeaders(answer)) }
        done(result.map { $0.value.protobuf() })
      }
    }
  }

  func register<Request: GRPCWrite>(write request: Request.Type, in grpc: inout GRPCServer) {
    serve(request, in: &grpc) { [backend] request, options, call, done in
      backend.write(request, in: options.scope, datacenter: "", token: options.token, on: call.loop) {
        done($0.map { $0.protobuf() })
      }
      return nil
    }
  }

  private func serve<Method: GRPCMethod>(
    _ method: Method.Type, in grpc: inout GRPCServer,
    _ execute:
      @escaping @Sendable (Method, QueryOptions, GRPCServerCall, @escaping RPCAnswer<[UInt8]>) -> (any PendingQuery)?
  ) {
    grpc.serverStreaming(Method.path) { [self] request, message, call in
      guard let argument = try? Method(protobuf: Array(message.readableBytesView)) else {
        call.finish(GRPCStatus(.internal, "grpc: error unmarshalling request"))
        return nil
      }
      let options = QueryOptions(request.metadata)
      let audited = audited(Method.method, call, token: options.token)
      let pending = execute(argument, options, call) { result in
        switch result {
        case .success(let reply):
          audited?.ended(.allowed, answer: [])
          call.send(ByteBuffer(grpcMessage: reply))
          call.finish(.ok)
        case .failure(let error):
          audited?.ended(error.isRefusal ? .denied : .failed, answer: Array(error.description.utf8))
          call.finish(GRPCStatus(error))
        }
      }
      return pending.map { Cancellation($0) }
    }
  }

  /// The event has no body, since these messages carry secrets.
  ///
  /// - Parameter token: nil for callers that have none.
  func audited(_ method: String, _ call: GRPCServerCall, token: String?) -> AuditedRequest? {
    audit.map { log in
      let event = AuditEvent(.rpc, method, from: call.remoteAddress?.ipAddress ?? "")
      return AuditedRequest(event, token: token ?? "", token == nil ? nil : backend.server?.access, to: log)
    }
  }
}

/// Cancels a blocking query when its caller goes away.
private final class Cancellation: GRPCCallHandler {
  private let pending: any PendingQuery

  init(_ pending: any PendingQuery) { self.pending = pending }

  func received(_ message: ByteBuffer) {}
  func ended() { pending.cancel() }
}
