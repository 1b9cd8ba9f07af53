import Model
import NIOCore
package import ProconsulKernel
import ProconsulRPCFraming

/// The MessagePack argument of an RPC.
///
/// It always names a datacenter: Consul's servers do not default an empty one and would find no path to it.
package struct RPCArgument: Sendable {
  /// The largest argument that a server reads; large ones are transactions with large values.
  static let bytesMax = 64 << 20

  let body: ByteBuffer
  /// The call's namespace, if the call involves namespaces. It becomes part of the method name (`ScopedMethod`).
  private(set) var scope: Scope?

  /// - Parameters:
  ///   - own: the datacenter to use if the request names none.
  ///   - omitsUnsetFields: see `MessagePackWriter.omitsUnsetFields`.
  package init<Request: RPCRequest>(_ request: consuming Request, in own: String, omitsUnsetFields: Bool = false) {
    request.complete(in: own)
    let encoded = ByteBuffer.encoding(request, omitsUnsetFields: omitsUnsetFields)
    body = encoded.bytes
    scope = encoded.hasOptInField ? .default : nil
  }

  /// This argument, for a call in the given namespace.
  func `in`(_ scope: Scope) -> RPCArgument { scope.isDefault ? self : keeping(scope) }

  /// This argument, for a forwarded call that keeps the namespace it arrived with.
  func keeping(_ received: Scope?) -> RPCArgument {
    var argument = self
    argument.scope = received ?? scope
    return argument
  }

  package init(_ question: some RPCGeneralRequest) { body = .messagePack(question) }

  /// - Parameter body: the received bytes of a request that names a datacenter, forwarded unchanged.
  init(received body: ByteBuffer) { self.body = body }
}

extension ClusterBackend {
  /// The argument for another server. A request without a datacenter is for this one.
  func argument(_ request: some RPCRequest) -> RPCArgument { RPCArgument(request, in: datacenter) }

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
