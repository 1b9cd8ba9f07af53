import Model
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectAPI

/// Consul's generic resources. Proconsul does not use them, but keeps them current for the servers of its cluster that do.
enum ResourceSubject: Subject {
  static let commands: [any LogCommand.Type] = [ResourceCommand.self]
  static let snapshotSections = [section]

  /// Each record is a protobuf message within MessagePack. One that does not decode is kept as it is.
  private static var section: SnapshotSection {
    var section = SnapshotSection(ResourceCommand.type.number, feature: .resources, indexes: []) { tables, writer in
      for row in tables.resources.rows.values { try writer.add { $0.binary(row.message.bytes) } }
    } read: { reader, transaction in
      guard let message = try? reader.binary(), let row = try? ResourceRow(ProtobufFields(message)) else {
        return false
      }
      transaction.tables.resources.put(row, owner: transaction.owner)
      return true
    }
    section.followsIndexes = true
    return section
  }
}

/// A resource, of which only the id and the version are read.
final class ResourceRow: Sendable {
  static let versionField: UInt32 = 3

  let key: Key
  let version: String
  let message: ProtobufFields

  init(_ message: ProtobufFields) throws(ProtobufError) {
    key = try Self.key(of: message.message(1) ?? ProtobufFields())
    version = try message.text(Self.versionField)
    self.message = message
  }

  /// A resource is identified by its type, regardless of the type's version, by its tenancy and by its name.
  static func key(of id: ProtobufFields) throws(ProtobufError) -> Key {
    let type = try id.message(3) ?? ProtobufFields()
    let tenancy = try id.message(4) ?? ProtobufFields()
    return Key.of(try type.text(1), try type.text(3), closed: true)
      + Key.of(try tenancy.text(1), try tenancy.text(2), try id.text(2))
  }
}

extension Tables {
  var resources: Table<ResourceRow> {
    _read { yield self[Schemas.resources] }
    _modify { yield &self[Schemas.resources] }
  }
}

extension Schemas {
  static let resources = TableKey<ResourceRow>(primary: { $0.key })
}

extension LogFeature {
  static let resources = LogFeature(name: "a resource", consul: ReleaseNumber(1, 16))
}
