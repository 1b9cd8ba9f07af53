import Model

/// A query whose RPC arguments are its own fields plus the common read options.
///
///     public static let arguments = describe("structs.KeyRequest") { $0.field("Key", \.query.key) }
package protocol DescribedQuery: ReadQuery, Equatable where Request == ReadArguments<Self> {
  init()
  static var arguments: Schema<ReadArguments<Self>> { get }
}

/// The RPC arguments of a read.
package struct ReadArguments<Query: DescribedQuery>: RPCReadRequest {
  package var datacenter = ""
  package var query = Query()
  package var options = RPCQueryOptions()

  package init() {}

  package static var schema: Schema<Self> { Query.arguments }
}

extension DescribedQuery {
  /// - Parameter name: the type name in error messages.
  package static func describe(
    _ name: String, _ fields: (inout SchemaBuilder<ReadArguments<Self>>) -> Void
  ) -> Schema<ReadArguments<Self>> {
    Schema(name) {
      $0.field("Datacenter", \.datacenter)
      fields(&$0)
      $0.embed(\.options)
    }
  }

  package var request: ReadArguments<Self> {
    var arguments = ReadArguments<Self>()
    arguments.query = self
    return arguments
  }

  package init(request: ReadArguments<Self>) throws(ServerError) { self = request.query }
}

/// A query without parameters besides the datacenter.
package protocol PlainQuery: ReadQuery where Request == DCSpecificRequest {
  init()
}

extension PlainQuery {
  package var request: DCSpecificRequest { DCSpecificRequest() }
  package init(request: DCSpecificRequest) throws(ServerError) { self.init() }
}
