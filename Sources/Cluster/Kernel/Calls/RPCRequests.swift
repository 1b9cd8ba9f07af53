import Model

/// A request that says which datacenter it is for.
package protocol RPCRequest: Record {
  /// On its way to another server never "" (`RPCArgument`).
  var datacenter: String { get set }
  /// Names a datacenter wherever the request leaves that open.
  mutating func complete(in own: String)
}

extension RPCRequest {
  package mutating func complete(in own: String) {
    if datacenter.isEmpty { datacenter = own }
  }
}

/// A request that is about no datacenter.
package protocol RPCGeneralRequest: Record {}

/// A request that reads.
package protocol RPCReadRequest: RPCRequest {
  var options: RPCQueryOptions { get set }
}

/// A request whose answer may depend on where somebody is.
package protocol RPCSourcedRequest: RPCReadRequest {
  var source: QuerySource { get set }
}

extension RPCSourcedRequest {
  /// A node from which distances count is in the datacenter that is asked: they are known within one only, and
  /// Consul's agents always name it.
  package mutating func complete(in own: String) {
    if datacenter.isEmpty { datacenter = own }
    if source.datacenter.isEmpty, !(source.node.isEmpty && source.ip.isEmpty) { source.datacenter = datacenter }
  }
}

/// A request that changes something.
package protocol RPCWriteRequest: RPCRequest {
  var token: String { get set }
}

// What is logged is also what travels to the leader.
extension AutopilotSetConfigRequest: RPCWriteRequest {}
extension ConfigEntryRequest: RPCWriteRequest {}
extension DeregisterRequest: RPCWriteRequest {}
extension FederationStateRequest: RPCWriteRequest {}
extension IntentionRequest: RPCWriteRequest {}
extension KVSRequest: RPCWriteRequest {}
extension PreparedQueryRequest: RPCWriteRequest {}
extension RegisterRequest: RPCWriteRequest {}
extension SessionRequest: RPCWriteRequest {}
extension TxnRequest: RPCWriteRequest {}

/// An answer that tells where it comes from.
package protocol RPCReply: Record {
  var meta: RPCQueryMeta { get set }
  /// Leaves only the elements that match.
  mutating func filter(_ expression: String) throws(FilterError)
}

extension RPCReply {
  package mutating func filter(_ expression: String) throws(FilterError) {}
}

extension Array {
  /// Leaves only the elements that match.
  package mutating func filter<Root: Filterable>(
    _ expression: String, _ root: (Element) -> Root
  ) throws(FilterError) {
    self = try Filter<Root>(expression).select(from: self, root)
  }
}

/// What is sent where there is nothing to say: an empty map.
package struct RPCEmpty: RPCGeneralRequest {
  package init() {}
  package static let schema = Schema<RPCEmpty>("struct{}") { _ in }
}
