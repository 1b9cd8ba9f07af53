import Model
import NIOCore
import ProconsulAuthorization
import ProconsulStore
import ProconsulTelemetry

/// A read of the replicated state, with the name and fields of Consul's RPC method.
///
/// A server executes it with `evaluate`. Over RPC, the query is sent as `request` and its result returned as `Response`
/// (see `Calls/`). Every requirement after the first section has a default implementation.
package protocol ReadQuery: Sendable {
  associatedtype Reply: Sendable
  associatedtype Request: RPCReadRequest
  associatedtype Response: FieldValue
  /// The RPC method, such as `KVS.Get`.
  static var method: String { get }
  /// The result in one version of the state. Pure; runs on the thread that received the request.
  func evaluate(_ state: StateSnapshot) -> QueryResult<Reply>
  /// The RPC request, without the `QueryOptions`.
  var request: Request { get }
  init(request: Request) throws(ServerError)
  /// The RPC response, without query metadata.
  static func response(_ reply: Reply) throws(ServerError) -> Response
  static func reply(_ response: Response) -> Reply

  // MARK: Evaluation on a server

  /// Evaluates, filters and counts a read that does not block. No query implements this itself: it is a protocol
  /// requirement so that it is specialised for each query.
  func immediateAnswer(_ state: StateSnapshot, in scope: Scope, for reader: Reader?) throws(ServerError) -> Answer<
    Reply
  >
  /// Whether `evaluate` only preselects, because the cost of the remaining work depends on the caller's input.
  var needsRefining: Bool { get }
  /// The remaining work. Runs off the event loops, after ACL filtering.
  func refine(_ reply: Reply, in state: StateSnapshot) throws(ServerError) -> Reply
  /// Adds what only servers know, before the query is executed.
  func with(_ server: ServerContext) -> Self
  /// An index that the caller claims this cluster has reached; nil unless the query needs to verify such a claim.
  var claimedIndex: UInt64? { get }
  /// The metric for the duration of non-blocking reads; nil if there is none.
  static var duration: MetricSample? { get }
  /// Updates the query's counters, once per read.
  func count(_ answer: Reply)

  // MARK: What a token may see

  /// Whether anyone may run the query, even with an unknown token.
  var isOpen: Bool { get }
  /// The permission that the whole query requires; nil if results are only filtered, or not restricted at all.
  func permission(_ reader: Reader) -> Permission?
  /// Removes from a result what the reader may not see (`Authorization/ReadAuthorization.swift`).
  ///
  /// - Returns: whether anything was removed.
  /// - Throws: `ServerError.permissionDenied` if the reader may not see the result at all.
  func limit(_ reply: inout Reply, to reader: Reader) throws(ServerError) -> Bool
  /// Evaluates the query and applies `limit`. Queries override it if they need the reader during evaluation.
  func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<Reply>
  /// Whether the response includes query metadata. One for a request that was rejected as malformed does not.
  func includesMetadata(_ reply: Reply) -> Bool

  // MARK: Namespaces and partitions

  /// Whether it is a `NamespacedQuery`. Other queries are rejected outside the default namespace.
  static var isNamespaced: Bool { get }
  /// Whether it is a `PartitionedQuery`.
  static var isPartitioned: Bool { get }
  /// Whether the partition of `state` exports the result to `partition`; nil if exports do not affect this query.
  func isExported(to partition: String, by state: StateSnapshot) -> Bool?
  /// The importing partition, if any. The result is then empty unless it is exported to that partition, regardless of
  /// the token's permissions.
  var importer: String? { get }
  /// The peer whose catalog the query reads; "" for the local catalog.
  var peerOfCatalog: String { get }
  /// Combines the results of individual namespaces into the result for all namespaces; nil if the query does not
  /// support that.
  static func joined(_ parts: [Reply]) -> Reply?
  /// The query without the part that reads nodes, so that a result for all namespaces contains each node only once.
  var withoutNodes: Self { get }

  // MARK: Which servers execute it

  /// Why a server with these settings does not answer the query; nil if it does.
  func refusal(by server: ServerContext) -> ServerError?
  /// Whether the query is rejected if the service mesh is disabled (`connect.enabled`).
  static var needsMesh: Bool { get }
  /// Whether the query is rejected if local tokens are disabled.
  static var needsLocalTokens: Bool { get }
  /// In a secondary datacenter, the query to send to the primary instead; nil if it is executed locally.
  func forPrimary(_ here: ForwardingContext) -> Self?

  // MARK: Reuse of results

  /// The query itself if it is a `LastGoodQuery`. Reading this property is cheaper than a cast.
  var cacheQuery: (any CacheQuery)? { get }
  /// Whether both queries have the same request. Always false unless the query is a `LastGoodQuery`.
  func isKnownToEqual(_ other: Self) -> Bool
  /// Whether the result is expensive to encode.
  static func isLong(_ reply: Reply) -> Bool
  /// Under which a server keeps the encoding of a result; nil if it keeps none.
  static func key(of reply: Reply) -> RecentResults.Key?
  /// A received result, made of the rows that the agent already holds wherever those are equal.
  static func sharingRows(_ reply: Reply, in pool: RowPool, on loop: any EventLoop) -> Reply

  // MARK: What a call carries besides the query and its result

  /// Whether this is a `GRPCQuery`. Reading this property is cheaper than a cast.
  static var usesGRPC: Bool { get }
  /// The result that servers report as `ServerError.objectNotFound`; nil if that is a real error.
  static var replyIfNotFound: Reply? { get }
  /// The query metadata of a response that has any.
  static func meta(of response: Response) -> RPCQueryMeta?
  static func setMeta(_ meta: RPCQueryMeta, of response: inout Response)
  /// Whether secondary datacenters store the result, so that none of its fields may be lost.
  static var isReplicated: Bool { get }
  /// Whether a known leader answers another agent even if it allows a stale result. A secondary datacenter of Consul before
  /// 1.22 learns of a change from one server, fetches the object from any other, and keeps an old version for good.
  static var prefersLeader: Bool { get }
  /// Applies a filter expression, if the response is a collection.
  static func filter(_ response: inout Response, by expression: String) throws(FilterError)
}

extension ReadQuery {
  package static var duration: MetricSample? { nil }
  package var isOpen: Bool { false }
  package var needsRefining: Bool { false }
  package func refine(_ reply: Reply, in state: StateSnapshot) throws(ServerError) -> Reply { reply }
  package func with(_ server: ServerContext) -> Self { self }
  package var claimedIndex: UInt64? { nil }
  package func refusal(by server: ServerContext) -> ServerError? { nil }
  package static var usesGRPC: Bool { false }
  package func includesMetadata(_ reply: Reply) -> Bool { true }
  package static func isLong(_ reply: Reply) -> Bool { false }
  package static var needsMesh: Bool { false }
  package static var isNamespaced: Bool { false }
  package static var isPartitioned: Bool { false }
  package func isExported(to partition: String, by state: StateSnapshot) -> Bool? { nil }
  package var importer: String? { nil }
  package var peerOfCatalog: String { "" }
  package static func joined(_ parts: [Reply]) -> Reply? { nil }
  package var withoutNodes: Self { self }
  package static var needsLocalTokens: Bool { false }
  package static var isReplicated: Bool { false }
  package static var prefersLeader: Bool { false }
  package func forPrimary(_ here: ForwardingContext) -> Self? { nil }
  package func count(_ answer: Reply) {}
  package static var replyIfNotFound: Reply? { nil }
  package static func meta(of response: Response) -> RPCQueryMeta? { nil }
  package static func setMeta(_ meta: RPCQueryMeta, of response: inout Response) {}
  package static func filter(_ response: inout Response, by expression: String) throws(FilterError) {}
  package var cacheQuery: (any CacheQuery)? { nil }
  package func isKnownToEqual(_ other: Self) -> Bool { false }
  package static func key(of reply: Reply) -> RecentResults.Key? { nil }
  package static func sharingRows(_ reply: Reply, in pool: RowPool, on loop: any EventLoop) -> Reply { reply }
}

extension ReadQuery where Response: RPCReply {
  package static func meta(of response: Response) -> RPCQueryMeta? { response.meta }
  package static func setMeta(_ meta: RPCQueryMeta, of response: inout Response) { response.meta = meta }
  package static func filter(_ response: inout Response, by expression: String) throws(FilterError) {
    try response.filter(expression)
  }
}

/// The server settings that some queries need besides the state.
package struct ServerContext: Sendable {
  package var datacenter: String
  /// The settings, services and leader tasks of the subjects.
  package var components: Components
  /// Whether an index is known to be beyond the end of the leader's log, and therefore comes from another cluster.
  package var isBeyondLog: @Sendable (_ index: UInt64) -> Bool = { _ in false }

  package init(datacenter: String, components: Components = Components()) {
    self.components = components
    self.datacenter = datacenter
  }
}
