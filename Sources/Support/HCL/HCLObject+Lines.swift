extension HCLObject {
  /// Adds the line to a message whose first quoted text is a path in this document: `'service.checks[1].ttl' (line 7) …`.
  package func addingLine(to message: String) -> String {
    let parts = message.split(separator: "'", maxSplits: 2, omittingEmptySubsequences: false)
    guard parts.count == 3, let line = line(of: parts[1].split { ".[]".contains($0) }[...]) else { return message }
    return "\(parts[0])'\(parts[1])' (line \(line))\(parts[2])"
  }

  /// Of the longest part of the path that can be found. The document may lack the outer blocks.
  private func line(of path: ArraySlice<Substring>) -> Int? {
    guard let name = path.first else { return nil }
    var rest = path.dropFirst()
    let named = entries.filter { Self.letters($0.key) == Self.letters(name) }
    guard let first = named.first else { return line(of: rest) }
    var values = named.map(\.value)
    if named.count == 1, case .list(let elements) = first.value.kind, !rest.isEmpty { values = elements }
    var line = first.position.line
    if let index = rest.first.flatMap({ Int($0) }), values.indices.contains(index) {
      values = [values[index]]
      line = values[0].position.line
      rest = rest.dropFirst()
    }
    for value in values {
      if case .object(let inner) = value.kind, let found = inner.line(of: rest) { return found }
    }
    return line
  }

  private static func letters(_ name: some StringProtocol) -> String { name.lowercased().filter { $0 != "_" } }
}
