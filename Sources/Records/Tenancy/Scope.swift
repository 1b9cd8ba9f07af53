import ProconsulCodec

/// Where a record lives: a namespace of an admin partition. Names are case-insensitive, and kept in lower case.
public struct Scope: Hashable, Sendable, CustomStringConvertible {
  /// A reference, so that a record grows by one word, and the default allocates nothing.
  private final class Names: Sendable {
    /// Each name is "" for the default.
    let partition: String
    let namespace: String

    init(partition: String, namespace: String) {
      self.partition = partition
      self.namespace = namespace
    }
  }

  /// The default namespace of the default partition, which also holds what belongs to the whole datacenter.
  public static var `default`: Scope { Scope(names: nil) }
  /// The name of the partition that every datacenter has, and of the namespace that every partition has.
  public static let defaultName = "default"

  private let names: Names?

  private init(names: Names?) { self.names = names }

  /// For both names, "" means the default.
  public init(namespace: String, partition: String) {
    func stored(_ name: String) -> String {
      let folded = name.folded
      return folded == Self.defaultName ? "" : folded
    }
    let namespace = stored(namespace)
    let partition = stored(partition)
    names = namespace.isEmpty && partition.isEmpty ? nil : Names(partition: partition, namespace: namespace)
  }

  /// The default namespace of a partition, which also holds what belongs to the whole partition.
  public init(partition: String) { self.init(namespace: "", partition: partition) }

  /// Parses the format of `description`.
  package init(described text: String) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    self.init(namespace: parts.last ?? "", partition: parts.count == 2 ? parts[0] : "")
  }

  public var namespace: String { isDefaultNamespace ? Self.defaultName : names?.namespace ?? "" }
  public var partition: String { isDefaultPartition ? Self.defaultName : partitionOrEmpty }
  /// The partition's name; "" for the default partition. Used for fields that omit the default.
  package var partitionOrEmpty: String { names?.partition ?? "" }

  /// Whether both names are the default.
  public var isDefault: Bool { names == nil }
  public var isDefaultNamespace: Bool { names?.namespace.isEmpty ?? true }
  public var isDefaultPartition: Bool { names?.partition.isEmpty ?? true }
  public var isAllNamespaces: Bool { names?.namespace == "*" }

  /// The default namespace of the same partition.
  public var defaultNamespace: Scope { isDefaultPartition ? .default : isDefaultNamespace ? self : with(namespace: "") }
  /// Selects all namespaces of the same partition in a list, and in an intention.
  public var allNamespaces: Scope { with(namespace: "*") }

  public func with(namespace: String) -> Scope { Scope(namespace: namespace, partition: partitionOrEmpty) }
  public func with(partition: String) -> Scope { Scope(namespace: names?.namespace ?? "", partition: partition) }

  /// The scope that a reference points to. An empty name keeps this scope's namespace or partition.
  package func changed(namespace: String, partition: String) -> Scope {
    if namespace.isEmpty, partition.isEmpty { return self }
    return Scope(
      namespace: namespace.isEmpty ? self.namespace : namespace,
      partition: partition.isEmpty ? self.partition : partition)
  }

  package func isInSamePartition(as other: Scope) -> Bool { partitionOrEmpty == other.partitionOrEmpty }

  /// `PARTITION/NAMESPACE`, or the namespace alone in the default partition.
  public var description: String { isDefaultPartition ? namespace : "\(partition)/\(namespace)" }

  /// A key that sorts by partition, with each default first. The key of a partition's default namespace is a prefix of
  /// the keys of its other namespaces.
  package var key: String { "\(partitionOrEmpty)/\(names?.namespace ?? "")" }

  public static func == (a: Scope, b: Scope) -> Bool {
    a.names === b.names || (a.names?.namespace == b.names?.namespace && a.names?.partition == b.names?.partition)
  }

  public func hash(into hasher: inout Hasher) {
    guard let names else { return }
    hasher.combine(names.namespace)
    hasher.combine(names.partition)
  }

  /// Why the namespace or partition name is invalid; nil if both are valid. Both become labels of DNS names.
  public var nameProblem: String? {
    guard partition.isLowercaseLabel, partition.first?.isLetter == true else {
      return "\(partition.shortened(to: 80).goQuoted) cannot name a partition: "
        + "use up to 63 letters and digits, with a letter first and '-' only between them"
    }
    if namespace.isLowercaseLabel { return nil }
    return
      "\(namespace.shortened(to: 80).goQuoted) cannot name a namespace: use up to 63 letters and digits, with '-' between them"
  }
}

extension Scope: Comparable {
  /// Orders by partition, then by namespace. Each default comes first.
  public static func < (a: Scope, b: Scope) -> Bool {
    guard a.isInSamePartition(as: b) else { return bytewiseLess(a.partitionOrEmpty, b.partitionOrEmpty) }
    return bytewiseLess(a.names?.namespace ?? "", b.names?.namespace ?? "")
  }
}

extension Scope {
  /// The scope of a request. Names that the request omits come from its token. If the token is in the default
  /// partition, the partition comes from the agent instead.
  package init(namespace: String?, partition: String?, token: Scope, agent: Scope) {
    let home = partition.map(Scope.init(partition:)) ?? (token.isDefaultPartition ? agent : token)
    self = home.with(namespace: namespace ?? (home.isInSamePartition(as: token) ? token.namespace : ""))
  }
}
