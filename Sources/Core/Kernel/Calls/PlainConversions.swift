import Model

// Default conversions between results and RPC responses: unchanged, or wrapped with query metadata.

/// A response that holds one value.
package protocol SingleValueReply: RPCReply {
  associatedtype Value
  init(_ value: Value)
  var value: Value { get }
}

extension IndexedReply: SingleValueReply {}

extension ReadQuery where Response: SingleValueReply, Response.Value == Reply {
  package static func response(_ reply: Reply) throws(ServerError) -> Response { Response(reply) }
  package static func reply(_ response: Response) -> Reply { response.value }
}

extension ReadQuery where Response == Reply {
  package static func response(_ reply: Reply) throws(ServerError) -> Response { reply }
  package static func reply(_ response: Response) -> Reply { response }
}

extension WriteRequest where Response == Reply {
  package func response(_ reply: Reply) throws(ServerError) -> Response { reply }
  package func reply(_ response: Response) -> Reply { response }
}

/// Writes with an empty response.
extension WriteRequest where Response == RPCEmpty, Reply == Bool {
  package func response(_ reply: Bool) throws(ServerError) -> RPCEmpty { RPCEmpty() }
  package func reply(_ response: RPCEmpty) -> Bool { true }
}

extension WriteRequest where Response == RPCEmpty, Reply == Void {
  package func response(_ reply: Void) throws(ServerError) -> RPCEmpty { RPCEmpty() }
  package func reply(_ response: RPCEmpty) {}
}
