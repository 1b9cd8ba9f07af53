public import ProconsulCodec

/// Where a record lives: its namespace. Names are case-insensitive, and kept in lower case.
public struct Scope: Hashable, Sendable, CustomStringConvertible {
  /// A reference, so that a record grows by one word, and the default allocates nothing.
  private final class Name: Sendable {
    let text: String

    init(_ text: String) { self.text = text }
  }

  /// The namespace that every datacenter has.
  public static var `default`: Scope { Scope(name: nil) }
  /// Selects all namespaces in a list, and in an intention.
  public static let allNamespaces = Scope(namespace: "*")
  /// The name of the default namespace, and of the only partition.
  public static let defaultName = "default"

  private let name: Name?

  private init(name: Name?) { self.name = name }

  /// - Parameter namespace: "" is the default.
  public init(namespace: String) {
    let folded = namespace.folded
    name = folded.isEmpty || folded == Self.defaultName ? nil : Name(folded)
  }

  public var namespace: String { name?.text ?? Self.defaultName }
  public var isDefault: Bool { name == nil }
  public var description: String { namespace }

  public static func == (a: Scope, b: Scope) -> Bool { a.name === b.name || a.name?.text == b.name?.text }

  public func hash(into hasher: inout Hasher) {
    if let name { hasher.combine(name.text) }
  }

  /// Why no namespace can have this name; nil if one can. It becomes a label of DNS names (RFC 1035, section 2.3.4).
  public var nameProblem: String? {
    func isAlphanumeric(_ byte: UInt8?) -> Bool {
      byte.map { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) } ?? false
    }
    let bytes = namespace.utf8
    if bytes.count <= 63, isAlphanumeric(bytes.first), isAlphanumeric(bytes.last),
      bytes.allSatisfy({ isAlphanumeric($0) || $0 == UInt8(ascii: "-") })
    {
      return nil
    }
    return
      "\(namespace.shortened(to: 80).goQuoted) cannot name a namespace: use up to 63 letters and digits, with '-' between them"
  }
}

extension Scope: Comparable {
  /// The default comes first.
  public static func < (a: Scope, b: Scope) -> Bool { bytewiseLess(a.name?.text ?? "", b.name?.text ?? "") }
}

extension Scope: FieldValue {
  public var isEmptyValue: Bool { isDefault }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.string(namespace) }
  public func encode(_ writer: inout MessagePackWriter) { writer.string(namespace) }
  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    self.init(namespace: try reader.string())
  }
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    self.init(namespace: try String(from: value, context))
  }
  public var selected: Selected { .string(namespace) }
  public static var shape: Shape { .string }
}

/// The partition of every record.
private struct DefaultPartition: FieldValue {
  var isEmptyValue: Bool { true }
  func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.string(Scope.defaultName) }
  func encode(_ writer: inout MessagePackWriter) { writer.string(Scope.defaultName) }
  init(from reader: inout MessagePackReader) throws(MessagePackError) { try reader.skip() }
  init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    let name = try String(from: value, context)
    // The library reads the answers of Consul Enterprise, too.
    guard context.refusesUnknown || context.style == .configuration, !name.isEmpty,
      !name.isSameName(as: Scope.defaultName)
    else { return }
    throw .invalid(path: context.path, reason: "partitions are not supported: use \"default\", or name none")
  }
  var selected: Selected { .string(Scope.defaultName) }
  static var shape: Shape { .string }
}

extension SchemaBuilder {
  /// Adds the fields `Namespace` and `Partition`.
  package mutating func scope(_ path: WritableKeyPath<Root, Scope>) {
    field("Namespace", path, .optInShown)
    partition(beside: path)
  }

  /// Adds the fields `Namespace` and `Partition` of a `NamespaceReference`.
  package mutating func reference(_ path: WritableKeyPath<Root, String>) {
    field("Namespace", path, .optIn)
    constant("Partition", DefaultPartition.self, beside: path, [.optIn, .notOnWire])
  }

  mutating func partition(beside neighbour: PartialKeyPath<Root>) {
    constant("Partition", DefaultPartition.self, beside: neighbour, [.optInShown, .notOnWire])
  }
}
