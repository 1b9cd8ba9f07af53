package import ProconsulCodec

/// One of the two names of a scope, as a field of a record.
private protocol ScopeField: FieldPart where Whole == Scope {
  var name: String { get }

  init(name: String)
}

extension ScopeField {
  func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.string(name) }
  func encode(_ writer: inout MessagePackWriter) { writer.string(name) }

  init(from reader: inout MessagePackReader) throws(MessagePackError) { self.init(name: try reader.string()) }

  init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    self.init(name: try String(from: value, context))
  }

  var selected: Selected { .string(name) }
  static var shape: Shape { .string }
}

private struct NamespaceField: ScopeField {
  let scope: Scope

  init(of scope: Scope) { self.scope = scope }
  init(name: String) { scope = Scope.default.with(namespace: name) }

  var name: String { scope.namespace }
  var isEmptyValue: Bool { scope.isDefaultNamespace }

  func store(in whole: inout Scope) { whole = whole.with(namespace: name) }
}

private struct PartitionField: ScopeField {
  let scope: Scope

  init(of scope: Scope) { self.scope = scope }
  init(name: String) { scope = Scope(partition: name) }

  var name: String { scope.partition }
  var isEmptyValue: Bool { scope.isDefaultPartition }

  func store(in whole: inout Scope) { whole = whole.with(partition: name) }
}

extension SchemaBuilder {
  /// Adds the fields `Namespace` and `Partition`.
  package mutating func scope(_ path: WritableKeyPath<Root, Scope>, _ options: FieldOptions = .optInShown) {
    part("Namespace", NamespaceField.self, of: path, options)
    partition(of: path, options)
  }

  /// Adds only the field `Partition`.
  package mutating func partition(of path: WritableKeyPath<Root, Scope>, _ options: FieldOptions = .optInShown) {
    part("Partition", PartitionField.self, of: path, options)
  }

  /// Adds the fields `Namespace` and `Partition` of a `NamespaceReference`.
  package mutating func reference(
    _ namespace: WritableKeyPath<Root, String>, _ partition: WritableKeyPath<Root, String>
  ) {
    field("Namespace", namespace, .optIn)
    field("Partition", partition, .optIn)
  }
}
