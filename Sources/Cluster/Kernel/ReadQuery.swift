import Model
import NIOCore
import ProconsulAuthorization
import ProconsulStore
import ProconsulTelemetry

/// A read of the replicated state, under the name and with the fields of Consul's RPC method.
///
/// It is carried out where the state is, by `evaluate`; on the way there it travels as `request`, and the answer travels back
/// as `Response` (`Calls`).
package protocol ReadQuery: Sendable {
  associatedtype Reply: Sendable
  associatedtype Request: RPCReadRequest
  associatedtype Response: FieldValue
  /// The RPC method, such as `KVS.Get`.
  static var method: String { get }
  /// Where the time is recorded that such reads take, unless they block; nil where nobody wants to know.
  static var duration: MetricSample? { get }
  /// The answer in one version of the state. Pure; runs where the request arrived.
  func evaluate(_ state: StateSnapshot) -> QueryResult<Reply>
  /// Whether the answer of `evaluate` is only a first selection, because the rest is work that the caller can scale.
  var needsRefining: Bool { get }
  /// That rest. It runs off the event loops, on what the reader may see.
  func refine(_ reply: Reply, in state: StateSnapshot) throws(ServerError) -> Reply
  /// Whether everyone may ask, with a token that nobody knows, too.
  var isOpen: Bool { get }
  /// The right without which there is no answer; nil where only parts of it need rights, or none does.
  func permission(_ reader: Reader) -> Permission?
  /// Takes out of an answer what the reader may not see (`Authorization/ReadAuthorization.swift`).
  ///
  /// - Returns: whether there was anything.
  /// - Throws: `ServerError.permissionDenied`, if the answer as a whole is not for them.
  func limit(_ reply: inout Reply, to reader: Reader) throws(ServerError) -> Bool
  /// The answer with `limit`, for queries that need more than that.
  func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<Reply>
  /// Whether an answer tells where it comes from: what was refused by its looks comes from nowhere.
  func includesMetadata(_ reply: Reply) -> Bool
  /// The query with what only servers know; before it is carried out.
  func with(_ server: ServerContext) -> Self
  /// Counts what was asked and found, once per read.
  func count(_ answer: Reply)

  /// The query as it travels, without what `QueryOptions` says.
  var request: Request { get }
  init(request: Request) throws(ServerError)
  /// The answer as it travels, without where it comes from.
  static func response(_ reply: Reply) throws(ServerError) -> Response
  static func reply(_ response: Response) -> Reply
  /// Whether encoding the answer takes long.
  static func isLong(_ reply: Reply) -> Bool
  /// The answer that the servers give in the form of this error; nil for real errors.
  static func reply(error: String) -> Reply?
  /// Where an answer comes from, for those that tell.
  static func meta(of response: Response) -> RPCQueryMeta?
  static func setMeta(_ meta: RPCQueryMeta, of response: inout Response)
  /// Whether it is refused where there is no service mesh (`connect.enabled`).
  static var needsMesh: Bool { get }
  /// Whether it is refused where there can be no tokens of one datacenter alone.
  static var needsLocalTokens: Bool { get }
  /// Whether secondary datacenters store the answer, so that none of its fields may be lost.
  static var isReplicated: Bool { get }
  /// In a secondary datacenter, what to ask the primary instead of this one; nil for what is answered here.
  func forPrimary(_ here: ForwardingContext) -> Self?
  /// Leaves only the elements that match, where an answer has elements.
  static func filter(_ response: inout Response, by expression: String) throws(FilterError)
}

extension ReadQuery {
  package static var duration: MetricSample? { nil }
  package var isOpen: Bool { false }
  package var needsRefining: Bool { false }
  package func refine(_ reply: Reply, in state: StateSnapshot) throws(ServerError) -> Reply { reply }
  package func with(_ server: ServerContext) -> Self { self }
  package func includesMetadata(_ reply: Reply) -> Bool { true }
  package static func isLong(_ reply: Reply) -> Bool { false }
  package static var needsMesh: Bool { false }
  package static var needsLocalTokens: Bool { false }
  package static var isReplicated: Bool { false }
  package func forPrimary(_ here: ForwardingContext) -> Self? { nil }
  package func count(_ answer: Reply) {}
  package static func reply(error: String) -> Reply? { nil }
  package static func meta(of response: Response) -> RPCQueryMeta? { nil }
  package static func setMeta(_ meta: RPCQueryMeta, of response: inout Response) {}
  package static func filter(_ response: inout Response, by expression: String) throws(FilterError) {}
}

extension ReadQuery where Response: RPCReply {
  package static func meta(of response: Response) -> RPCQueryMeta? { response.meta }
  package static func setMeta(_ meta: RPCQueryMeta, of response: inout Response) { response.meta = meta }
  package static func filter(_ response: inout Response, by expression: String) throws(FilterError) {
    try response.filter(expression)
  }
}

/// What queries may have to know of the servers beside the state.
package struct ServerContext: Sendable {
  package var datacenter: String
  /// Whether services may connect where no intention says otherwise.
  package var allowsByDefault: Bool

  package init(datacenter: String, allowsByDefault: Bool) {
    self.datacenter = datacenter
    self.allowsByDefault = allowsByDefault
  }
}
