/// A query whose response is one value plus query metadata. The query describes that response:
///
///     public typealias Value = [GatewayService]
///     public typealias Response = IndexedReply<Self>
///     public static let schema = describe("structs.IndexedGatewayServices", "Services", .neverNil)
package protocol IndexedQuery: ReadQuery, IndexedContent where Value == Reply, Response == IndexedReply<Self> {}
