import Model

// How namespaces and partitions are printed.
extension ManagedTenant {
  func text(showsIndexes: Bool) -> String { Lines.join(["Name: \(name)"] + details(showsIndexes: showsIndexes)) }

  static func text(of all: [Self], showsIndexes: Bool) -> String {
    Lines.join(all.flatMap { ["\($0.name):"] + indented($0.details(showsIndexes: showsIndexes)) })
  }

  private func details(showsIndexes: Bool) -> [String] {
    var lines = Self.section("Description", description.split(separator: "\n").map(String.init))
    if let deletedAt { lines.append("Deleted At: \(deletedAt)") }
    lines += ownDetails + Self.section("Usage", scope.isDefault ? [] : usageLines)
    return lines + (showsIndexes ? ["Create Index: \(createIndex)", "Modify Index: \(modifyIndex)"] : [])
  }

  private var usageLines: [String] {
    let usage = usage ?? NamespaceUsage()
    let budget = budget ?? NamespaceBudget()
    let counts = NamespaceUsage.counts.map { name, count in
      let limit = budget.limits[keyPath: count]
      return "\(usage[keyPath: count])\(limit > 0 ? " of \(limit)" : "") \(name)"
    }
    return counts + (budget.writesPerSecond > 0 ? ["at most \(budget.writesPerSecond) writes per second"] : [])
  }

  static func section(_ title: String, _ lines: [String]) -> [String] {
    lines.isEmpty ? [] : ["\(title):"] + indented(lines)
  }

  private static func indented(_ lines: [String]) -> [String] { lines.map { "   " + $0 } }
}
