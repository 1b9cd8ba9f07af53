import ProconsulCodec

extension HCLObject {
  /// Adds the line to a message whose first quoted text is a path in this document: `'service.checks[1].ttl' (line 7) …`.
  package func addingLine(to message: String) -> String {
    let parts = message.split(separator: "'", maxSplits: 2, omittingEmptySubsequences: false)
    guard parts.count == 3, let line = line(of: parts[1].split { ".[]".contains($0) }[...]) else { return message }
    return "\(parts[0])'\(parts[1])' (line \(line))\(parts[2])"
  }

  /// The line that a message is most likely about: that of a path or a field that it names, or else of a value that it quotes.
  ///
  /// - Parameter ignored: a quoted value that says nothing about the place, such as the name of the whole record.
  package func line(about message: String, ignoring ignored: String = "") -> Int? {
    // The text after the semicolon is advice, which names other fields and values.
    let message = message.prefix { $0 != ";" }
    let quoted = message.split(omittingEmptySubsequences: false) { "\"'".contains($0) }.enumerated()
      .filter { !$0.offset.isMultiple(of: 2) && $0.element != ignored }.map(\.element)
    let fields = message.split { " \t\n\"',;:()".contains($0) }.filter { $0.first?.isUppercase == true }
    for text in quoted + fields where text != ignored {
      var path = text.split { ".[]".contains($0) }
      // Some messages name an element of a list in the singular.
      if path.count > 1, Int(path[1]) != nil, !path[0].hasSuffix("s"), line(of: path[...0]) == nil { path[0] += "s" }
      if let line = line(of: path[...]) { return line }
    }
    for text in quoted {
      if let line = firstLine(where: { $0.key == text || $0.value.plain.string == String(text) }) { return line }
    }
    return fields.lazy.compactMap { field in firstLine { Self.letters($0.key) == Self.letters(field) } }.first
  }

  private func firstLine(where isWanted: (HCLEntry) -> Bool) -> Int? {
    for entry in entries {
      if isWanted(entry) { return entry.position.line }
      var values = [entry.value]
      if case .list(let elements) = entry.value.kind { values = elements }
      for case .object(let inner) in values.map(\.kind) {
        if let line = inner.firstLine(where: isWanted) { return line }
      }
    }
    return nil
  }

  /// The line of the longest part of the path that the document contains. The document may lack the outer blocks.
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
