/// A query whose answer is one value that travels as it is, beside where it comes from. The query describes that answer:
///
///     public typealias Value = [GatewayService]
///     public typealias Response = IndexedReply<Self>
///     public static let schema = describe("structs.IndexedGatewayServices", "Services", .neverNil)
package protocol IndexedQuery: ReadQuery, IndexedContent where Value == Reply, Response == IndexedReply<Self> {}
