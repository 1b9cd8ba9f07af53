import Model

/// A request addressed to a datacenter.
package protocol RPCRequest: Record {
  /// Never "" when sent to another server (`RPCArgument`).
  var datacenter: String { get set }
  /// Sets all empty datacenter fields to `own`.
  mutating func complete(in own: String)
}

extension RPCRequest {
  package mutating func complete(in own: String) {
    if datacenter.isEmpty { datacenter = own }
  }
}

/// A request without a datacenter.
package protocol RPCGeneralRequest: Record {}

/// A read request.
package protocol RPCReadRequest: RPCRequest {
  var options: RPCQueryOptions { get set }
}

/// A read request whose result may be sorted by distance from its source.
package protocol RPCSourcedRequest: RPCReadRequest {
  var source: QuerySource { get set }
}

extension RPCSourcedRequest {
  /// The source defaults to the target datacenter: distances are only known within one, and Consul's agents always set
  /// it.
  package mutating func complete(in own: String) {
    if datacenter.isEmpty { datacenter = own }
    if source.datacenter.isEmpty, !(source.node.isEmpty && source.ip.isEmpty) { source.datacenter = datacenter }
  }
}

/// A write request. Often the log command doubles as one.
package protocol RPCWriteRequest: RPCRequest {
  var token: String { get set }
}

/// A response with query metadata.
package protocol RPCReply: Record {
  var meta: RPCQueryMeta { get set }
  /// Removes the elements that do not match.
  mutating func filter(_ expression: String) throws(FilterError)
}

extension RPCReply {
  package mutating func filter(_ expression: String) throws(FilterError) {}
}

extension Array {
  /// Removes the elements that do not match.
  package mutating func filter<Root: Filterable>(
    _ expression: String, _ root: (Element) -> Root
  ) throws(FilterError) {
    self = try Filter<Root>(expression).select(from: self, root)
  }
}

/// An empty request or response, encoded as an empty map.
package struct RPCEmpty: RPCGeneralRequest {
  package init() {}
  package static let schema = Schema<RPCEmpty>("struct{}") { _ in }
}
