import Model

/// Some records of one namespace (wire/snapshot.md, "Namespaces"). They are wrapped, so that a program without namespaces cannot
/// take them for those of the default.
///
/// One for the default namespace has no records. It says that other programs would misread records outside.
package struct NamespaceContents: Record {
  package var scope = Scope.default
  /// Each is a type and a value, as in the snapshot itself.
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
