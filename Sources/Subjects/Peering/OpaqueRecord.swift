import Model
import ProconsulStore

/// A record that this program does not use, but keeps for servers that do.
struct OpaqueRecord: Sendable, Equatable {
  /// The types of such records, as in snapshots.
  enum Kind: UInt8, Sendable, CaseIterable {
    case peering = 35
    case trustBundle = 38
    case peeringSecrets = 40
    case resource = 42

    /// The common prefix of the keys of this kind.
    var prefix: Key { [rawValue] }

    /// The field number of the create index; the modify index follows.
    var createIndex: UInt32 { self == .peering ? 11 : 6 }
  }

  let kind: Kind
  let key: Key
  var message: ProtobufFields

  /// - Throws: also for fields of a wrong type that later commands use.
  init(_ kind: Kind, _ message: ProtobufFields) throws(ProtobufError) {
    self.kind = kind
    self.message = message
    switch kind {
    case .peering:
      key = Self.key(kind, try message.text(1))
      _ = try (message.text(2), message.number(kind.createIndex))
    case .trustBundle:
      key = Self.key(kind, try message.text(2))
      _ = try message.number(kind.createIndex)
    case .peeringSecrets:
      key = Self.key(kind, try message.text(1))
      _ = try message.message(3)
    case .resource:
      key = try Self.key(ofResource: message.message(1) ?? ProtobufFields())
      _ = try message.text(3)
    }
  }

  /// Nil without a message.
  init?(_ kind: Kind, ifAny message: ProtobufFields?) throws(ProtobufError) {
    guard let message else { return nil }
    try self.init(kind, message)
  }

  static func key(_ kind: Kind, _ id: String) -> Key { kind.prefix + Key.of(id) }

  /// A resource is identified by its type, regardless of the type's version, by its tenancy and by its name.
  static func key(ofResource id: ProtobufFields) throws(ProtobufError) -> Key {
    let type = try id.message(3) ?? ProtobufFields()
    let tenancy = try id.message(4) ?? ProtobufFields()
    return Kind.resource.prefix + Key.of(try type.text(1), try type.text(3), closed: true)
      + Key.of(try tenancy.text(1), try tenancy.text(2), try id.text(2))
  }
}

/// A table row with such a record.
final class OpaqueRow: Sendable {
  let record: OpaqueRecord

  init(_ record: OpaqueRecord) { self.record = record }
}
