import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// Writes or deletes a resource (wire/protobuf.md, `storage.raft`).
struct ResourceCommand: LogCommand {
  static let type = CommandType(42, feature: .resources)
  static let commandTypes = [type]
  var commandType: CommandType { Self.type }

  /// The protobuf message in the log entry.
  private let body: [UInt8]
  private let change: Change

  private struct Change: Equatable {
    var key: Key
    /// The version that the stored resource must have; "" for any.
    var version: String
    /// Nil to delete it.
    var resource: ProtobufFields?
  }

  init(type: UInt8, _ body: inout CommandBody) throws(CommandError) {
    let found: Change?
    do throws(ProtobufError) {
      found = try Self.change(ProtobufFields(body.bytes))
    } catch {
      throw .malformedMessage(type: type, error)
    }
    guard let found else { throw .commandWithoutChange(type: type) }
    self.body = Array(body.bytes)
    change = found
  }

  private static func change(_ request: ProtobufFields) throws(ProtobufError) -> Change? {
    if let write = try request.message(2) {
      guard let resource = try write.message(1) else { return nil }
      let row = try ResourceRow(resource)
      return Change(key: row.key, version: row.version, resource: resource)
    }
    guard let deletion = try request.message(3), let id = try deletion.message(1) else { return nil }
    return Change(key: try ResourceRow.key(of: id), version: try deletion.text(2))
  }

  func encodeBody(_ writer: inout MessagePackWriter) { writer.raw(body) }

  func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    guard change.version.isEmpty || transaction.tables.resources[change.key]?.version == change.version else {
      return .done
    }
    if var resource = change.resource {
      // Each write assigns a new version, which shows that the resource has changed.
      resource.set(ResourceRow.versionField, String(transaction.index))
      transaction.tables.resources.put(try ResourceRow(resource), owner: transaction.owner)
    } else {
      transaction.tables.resources.remove(change.key, owner: transaction.owner)
    }
    return .done
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.operatorWrite)] }
}
