/// An unknown field with a non-zero value. Another release wrote it, and dropping it may change the record's meaning
/// (wire/messagepack.md, "Unknown fields").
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

  /// Names are untrusted input and appear in messages.
  static let nameBytesMax = 64

  /// Fields of other releases that only repeat information from known fields.
  private static let redundant: [String: Set<String>] = [
    "structs.ACLToken": ["Type"],
    "structs.NodeService": ["ProxyDestination"],
  ]

  /// Whether the record means the same without this field.
  ///
  /// - Parameter value: a reader positioned at the field's value.
  func isDispensable(_ value: MessagePackReader) -> Bool {
    if Self.redundant[record]?.contains(name) == true { return true }
    // Consul Enterprise names the default namespace and partition explicitly.
    guard name == "Namespace" || name == "Partition" else { return false }
    var value = value
    return (try? value.string()) == "default"
  }
}
