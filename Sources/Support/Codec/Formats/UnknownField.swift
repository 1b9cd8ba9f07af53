/// A field that a record does not have, with a value that says something. Another release wrote it, and the record may mean
/// something else without it (wire/messagepack.md, "Unknown fields").
public struct UnknownField: Sendable, Equatable, CustomStringConvertible {
  /// The name of the record's schema.
  public let record: String
  public let name: String

  public init(_ name: String, of record: String) {
    self.record = record
    self.name = name
  }

  public var description: String {
    "unknown field \(name.goQuoted) in \(record.split(separator: ".").last ?? "a record")"
  }

  /// Names come from outside and end up in messages.
  static let nameBytesMax = 64

  /// Fields of other releases that only name or repeat what the known fields say.
  private static let redundant: [String: Set<String>] = [
    "structs.ACLToken": ["Type", "Name"],
    "structs.ACLAuthMethod": ["TokenNameFormat"],
    "structs.NodeService": ["ProxyDestination"],
  ]

  /// Whether the record means the same without this field.
  ///
  /// - Parameter value: a reader that stands before the field's value.
  func isDispensable(_ value: MessagePackReader) -> Bool {
    if Self.redundant[record]?.contains(name) == true { return true }
    // Consul Enterprise spells out the only namespace and partition that there is here.
    guard name == "Namespace" || name == "Partition" else { return false }
    var value = value
    return (try? value.string()) == "default"
  }
}
