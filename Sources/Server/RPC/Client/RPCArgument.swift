import Model
import NIOCore
package import ProconsulKernel
import ProconsulRPCFraming

/// The MessagePack argument of an RPC.
///
/// It always names a datacenter: Consul's servers do not default an empty one and would find no path to it.
package struct RPCArgument: Sendable {
  let body: ByteBuffer

  /// - Parameter own: the datacenter to use if the request names none.
  package init<Request: RPCRequest>(_ request: Request, in own: String) {
    var request = request
    request.complete(in: own)
    body = .messagePack(request)
  }

  package init(_ question: some RPCGeneralRequest) { body = .messagePack(question) }

  /// - Parameter body: the received bytes of a request that names a datacenter, forwarded unchanged.
  init(received body: ByteBuffer) { self.body = body }
}

extension ClusterBackend {
  /// The argument for another server. A request without a datacenter is for this one.
  func argument(_ request: some RPCRequest) -> RPCArgument { RPCArgument(request, in: datacenter) }

  /// Makes the argument of a blocking query with another wait.
  func shortening(_ request: some RPCReadRequest) -> @Sendable (GoDuration) -> RPCArgument {
    { [self] wait in
      var request = request
      request.options.maxTime = wait
      return argument(request)
    }
  }

  /// The argument for forwarding a received request: the received bytes, unless the request `isChanged`. Also sets the
  /// datacenter of `request` if it is missing.
  func forwarded<Request: RPCRequest>(
    _ request: inout Request, _ body: ByteBuffer, isChanged: Bool = false
  ) -> RPCArgument {
    if !isChanged, !request.datacenter.isEmpty { return RPCArgument(received: body) }
    request.complete(in: datacenter)
    return argument(request)
  }
}
