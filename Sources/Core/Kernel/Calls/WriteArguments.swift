import Model

/// A write whose RPC arguments are its own fields plus the datacenter and the token.
///
///     public static let arguments = describe("structs.ACLRoleSetRequest") { $0.field("Role", \.write.role) }
package protocol DescribedWrite: WriteRequest, Equatable where Request == WriteArguments<Self> {
  init()
  static var arguments: Schema<WriteArguments<Self>> { get }
}

/// The RPC arguments of a write.
package struct WriteArguments<Write: DescribedWrite>: RPCWriteRequest {
  package var write = Write()
  package var datacenter = ""
  package var token = ""

  package init() {}

  package static var schema: Schema<Self> { Write.arguments }
}

extension DescribedWrite {
  /// - Parameter name: the type name in error messages.
  package static func describe(
    _ name: String, _ fields: (inout SchemaBuilder<WriteArguments<Self>>) -> Void
  ) -> Schema<WriteArguments<Self>> {
    Schema(name) {
      fields(&$0)
      $0.field("Datacenter", \.datacenter)
      $0.field("Token", \.token)
    }
  }

  package var request: WriteArguments<Self> {
    var arguments = WriteArguments<Self>()
    arguments.write = self
    return arguments
  }

  package init(request: WriteArguments<Self>) throws(ServerError) { self = request.write }
}
