import Model

/// How namespaces and partitions are printed.
enum NamespaceFormat {
  static func text(_ namespace: Namespace, showsIndexes: Bool) -> String {
    Lines.join(["Name: \(namespace.name)"] + details(namespace, showsIndexes: showsIndexes))
  }

  static func text(_ namespaces: [Namespace], showsIndexes: Bool) -> String {
    Lines.join(namespaces.flatMap { ["\($0.name):"] + indented(details($0, showsIndexes: showsIndexes)) })
  }

  static func text(_ partition: Partition, showsIndexes: Bool) -> String {
    Lines.join(["Name: \(partition.name)"] + details(partition, showsIndexes: showsIndexes))
  }

  static func text(_ partitions: [Partition], showsIndexes: Bool) -> String {
    Lines.join(partitions.flatMap { ["\($0.name):"] + indented(details($0, showsIndexes: showsIndexes)) })
  }

  private static func details(_ partition: Partition, showsIndexes: Bool) -> [String] {
    var common = Namespace(partition.scope)
    common.take(from: partition)
    common.name = Scope.defaultName
    return (partition.disableGossip ? ["Gossip: disabled"] : []) + details(common, showsIndexes: showsIndexes)
  }

  private static func details(_ namespace: Namespace, showsIndexes: Bool) -> [String] {
    var lines = section("Description", namespace.description.split(separator: "\n").map(String.init))
    if let time = namespace.deletedAt { lines.append("Deleted At: \(time)") }
    lines += section("Metadata", namespace.meta.map { "\($0.key) = \($0.value)" })
    let links = [("Default Policies", namespace.defaults.policies), ("Default Roles", namespace.defaults.roles)]
    lines += section("ACLs", links.flatMap { section($0, $1.map { "\($0.id) / \($0.name)" }) })
    lines += section("Usage", usage(of: namespace))
    if showsIndexes { lines += ["Create Index: \(namespace.createIndex)", "Modify Index: \(namespace.modifyIndex)"] }
    return lines
  }

  private static func usage(of namespace: Namespace) -> [String] {
    guard !namespace.scope.isDefault else { return [] }
    let usage = namespace.usage ?? NamespaceUsage()
    let budget = namespace.budget ?? NamespaceBudget()
    let counts = NamespaceUsage.counts.map { name, count in
      let limit = budget.limits[keyPath: count]
      return "\(usage[keyPath: count])\(limit > 0 ? " of \(limit)" : "") \(name)"
    }
    return counts + (budget.writesPerSecond > 0 ? ["at most \(budget.writesPerSecond) writes per second"] : [])
  }

  private static func section(_ title: String, _ lines: [String]) -> [String] {
    lines.isEmpty ? [] : ["\(title):"] + indented(lines)
  }

  private static func indented(_ lines: [String]) -> [String] { lines.map { "   " + $0 } }
}
