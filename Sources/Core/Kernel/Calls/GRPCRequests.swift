import Model

// Consul offers a few calls over gRPC only (wire/rpc.md, section 10). Such a request is its own protobuf message, and its
// result is the response message. The token and the options of a read travel as metadata. These calls never leave the datacenter.

/// A query or write that travels over gRPC.
package protocol GRPCMethod: ProtobufMessage, Sendable {
  /// The protobuf package of the service.
  static var protobufPackage: String { get }
  /// `Service.Method`.
  static var method: String { get }
}

extension GRPCMethod {
  /// `/package.Service/Method`.
  package static var path: String { "/\(protobufPackage).\(method.split(separator: ".").joined(separator: "/"))" }

  fileprivate static var wrongProtocol: ServerError { .invalid("\(method) is a gRPC method") }
}

package protocol GRPCQuery: ReadQuery, GRPCMethod
where Reply: ProtobufMessage, Request == DCSpecificRequest, Response == RPCEmpty {
  /// The result if the servers are too old to know the method; nil if that is an error.
  static var replyOfOlderServers: Reply? { get }
}

extension GRPCQuery {
  package static var usesGRPC: Bool { true }
  package static var replyOfOlderServers: Reply? { nil }
  package var request: DCSpecificRequest { DCSpecificRequest() }
  package init(request: DCSpecificRequest) throws(ServerError) { throw Self.wrongProtocol }
  package static func response(_ reply: Reply) throws(ServerError) -> RPCEmpty { throw wrongProtocol }
  package static func reply(_ response: RPCEmpty) -> Reply { Reply() }
}

package protocol GRPCWrite: WriteRequest, GRPCMethod
where Reply: ProtobufMessage, Request == NoWriteArguments, Response == RPCEmpty {}

extension GRPCWrite {
  package static var usesGRPC: Bool { true }
  package var request: NoWriteArguments { NoWriteArguments() }
  package init(request: NoWriteArguments) throws(ServerError) { throw Self.wrongProtocol }
  package func response(_ reply: Reply) throws(ServerError) -> RPCEmpty { throw Self.wrongProtocol }
  package func reply(_ response: RPCEmpty) -> Reply { Reply() }
}

/// Stands in for the net/rpc arguments of a `GRPCWrite`.
package struct NoWriteArguments: RPCWriteRequest {
  package var datacenter = ""
  package var token = ""

  package init() {}

  package static let schema = Schema<Self>("structs.WriteRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Token", \.token)
  }
}

/// A message without fields.
package struct EmptyMessage: ProtobufMessage, Sendable, Equatable {
  package init() {}

  package static let layout = ProtobufLayout<Self> { _ in }
}
