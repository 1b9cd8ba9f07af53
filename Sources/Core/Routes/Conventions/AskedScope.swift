import Model

/// The namespace and the partition that a request names, in lower case.
package struct AskedScope: Sendable {
  /// The requested namespace, which may be `*`.
  package var namespace: String?
  package var partition: String?

  package init() {}

  init(namespace: String? = nil, partition: String? = nil) throws(HTTPError) {
    _ = try Namespaces.valid(Scope(namespace: namespace == "*" ? "" : namespace ?? "", partition: partition ?? ""))
    self.namespace = namespace?.folded
    self.partition = partition?.folded
  }

  /// - Throws: 400 if the two contradict each other.
  mutating func add(_ other: AskedScope) throws(HTTPError) {
    for (kind, path) in [("namespaces", \Self.namespace), ("partitions", \Self.partition)] {
      guard let new = other[keyPath: path] else { continue }
      if let old = self[keyPath: path], old != new {
        throw .badRequest(
          "The body names the \(kind) \([old, new].sorted().joined(separator: " and ")); write to one at a time")
      }
      self[keyPath: path] = new
    }
  }

  /// Fills in the names that this scope lacks from `other`.
  package func completed(by other: AskedScope) -> AskedScope {
    var both = self
    both.namespace = namespace ?? other.namespace
    both.partition = partition ?? other.partition
    return both
  }
}
