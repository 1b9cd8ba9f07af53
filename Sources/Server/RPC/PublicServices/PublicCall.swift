import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC
import ProconsulKernel

/// A call of a public service. Used on the event loop of its connection.
struct PublicCall: Sendable {
  /// Anybody may send a request, and the longest one, a login, needs a few KiB.
  static let requestBytesMax = 128 << 10

  /// The secret ID; "" for the anonymous token.
  let token: String
  /// The value of the gRPC metadata `x-consul-namespace`.
  let namespace: String
  /// The value of the gRPC metadata `x-consul-partition`.
  let partition: String
  let stream: GRPCServerCall

  var loop: any EventLoop { stream.loop }

  /// Ends a unary call with its response.
  func answer(_ response: some ProtobufMessage) {
    stream.send(ByteBuffer(grpcMessage: response.protobuf()))
    stream.finish(.ok)
  }

  func fail(_ status: GRPCStatus) { stream.finish(status) }
}

extension GRPCServer {
  /// Registers a method with one request.
  ///
  /// - Parameters:
  ///   - method: the path below the package `hashicorp.consul`.
  ///   - begin: returns the handler of a stream; nil for a unary call.
  mutating func publicMethod<Request: ProtobufMessage & Sendable>(
    _ method: String, _ type: Request.Type,
    _ begin: @escaping @Sendable (Request, PublicCall) throws -> (any GRPCCallHandler)?
  ) {
    serverStreaming("/hashicorp.consul.\(method)") { head, message, stream in
      let call = PublicCall(
        token: head.metadata.first(name: "x-consul-token") ?? "",
        namespace: head.metadata.first(name: "x-consul-namespace") ?? "",
        partition: head.metadata.first(name: "x-consul-partition") ?? "", stream: stream)
      do {
        guard message.readableBytes <= PublicCall.requestBytesMax else {
          throw GRPCStatus(.resourceExhausted, "the request is larger than \(PublicCall.requestBytesMax) bytes")
        }
        return try begin(try Request(protobuf: Array(message.readableBytesView)), call)
      } catch {
        call.fail(error as? GRPCStatus ?? GRPCStatus(.internal, "the request cannot be decoded: \(error)"))
        return nil
      }
    }
  }
}

extension Scope {
  /// The scope that a call names; nil if it names none.
  init?(namespace: String, partition: String, hasTenancy: Bool) throws(GRPCStatus) {
    for (kind, value) in [("namespace", namespace), ("partition", partition)]
    where !hasTenancy && !value.isEmpty && value != Self.defaultName {
      throw GRPCStatus(.invalidArgument, "there is no \(kind) \(value.goQuoted); leave it empty, or use \"default\"")
    }
    if namespace.isEmpty, Scope(partition: partition).isDefault { return nil }
    self.init(namespace: namespace, partition: partition)
    if let nameProblem { throw GRPCStatus(.invalidArgument, nameProblem) }
  }
}
