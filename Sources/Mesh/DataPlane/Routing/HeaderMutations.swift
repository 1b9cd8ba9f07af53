import Model

/// The changes that a route makes to the headers of a request or a response, in order.
struct HeaderMutations {
  private var steps: [(name: String, value: String?, replaces: Bool)] = []

  /// - Parameter onProblem: told about changes that are ignored or only partly applied.
  init(_ layers: [HTTPHeaderModifiers?], onProblem: (String) -> Void) {
    func addStep(_ name: String, _ value: String?, replaces: Bool) {
      let name = name.asciiLowercased
      guard name.isToken, !Headers.isCodecField(name), value?.isFieldValue != false else {
        onProblem("header \(name.goQuoted) is not modified: its name is reserved or invalid, or its value is invalid")
        return
      }
      if let value, FormatString(value).hasOperators { onProblem("header \(name): Envoy's variables are not replaced") }
      steps.append((name, value, replaces))
    }
    for case let layer? in layers {
      for name in layer.remove { addStep(name, nil, replaces: true) }
      for entry in layer.set { addStep(entry.key, entry.value, replaces: true) }
      for entry in layer.add { addStep(entry.key, entry.value, replaces: false) }
    }
  }

  func apply(to head: Head) {
    for (name, value, replaces) in steps {
      if replaces { head.headers[name] = nil }
      if let value { head.headers.add(name, value) }
    }
  }
}
