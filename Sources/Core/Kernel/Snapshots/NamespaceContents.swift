import Model

/// A batch of snapshot records of one namespace (wire/snapshot.md, "Namespaces"). The wrapper keeps software without
/// namespace support from mistaking them for records of the default namespace.
///
/// A wrapper for the default namespace has no records. It marks a snapshot whose unwrapped records other software would
/// misread.
package struct NamespaceContents: Record {
  package var scope = Scope.default
  /// The records, each encoded as a type and a value, as in the snapshot itself.
  package var records = Bytes()

  package init() {}

  package static let schema = Schema<NamespaceContents>("NamespaceContents") {
    $0.scope(\.scope, .omitEmptyOnWire)
    $0.field("Records", \.records)
  }
}

extension SnapshotRecord {
  package static let namespaceContents: UInt8 = 59
}
