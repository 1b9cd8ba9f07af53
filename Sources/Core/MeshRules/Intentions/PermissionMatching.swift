package import Model

/// An HTTP request whose fate under an intention's permissions is asked for.
package struct SampleRequest: Record {
  package var method = ""
  /// As it is after the proxy has normalized it. A query does not count.
  package var path = ""
  package var headers = StringMap()

  package init() {}

  /// The position of the first permission that applies; nil if the default policy decides.
  package func firstMatch(among permissions: [IntentionPermission]) -> Int? {
    permissions.firstIndex { permission in
      permission.http.map { matches($0, isDenial: permission.action == "deny") } ?? true
    }
  }

  func matches(_ conditions: IntentionHTTPPermission, isDenial: Bool) -> Bool {
    let path = String(path.prefix { $0 != "?" && $0 != "#" })
    return (conditions.methods.isEmpty || conditions.methods.contains(method))
      && (conditions.pathExact.isEmpty || path.utf8.elementsEqual(conditions.pathExact.utf8))
      && path.utf8.starts(with: conditions.pathPrefix.utf8)
      && Self.matches(path, regex: conditions.pathRegex)
      && conditions.header.allSatisfy { matches($0, isDenial: isDenial) }
  }

  /// Matches a header condition. As in the proxies, an ambiguous case is decided against the caller.
  private func matches(_ condition: IntentionHTTPHeaderPermission, isDenial: Bool) -> Bool {
    guard let value = headers.first(where: { $0.key.isSameName(as: condition.name) })?.value else {
      return condition.invert && (isDenial || condition.present)
    }
    func compared(_ text: String) -> String { condition.ignoreCase ? text.folded : text }
    func isMatch(_ value: String) -> Bool {
      (condition.exact.isEmpty || compared(value) == compared(condition.exact))
        && compared(value).hasPrefix(compared(condition.prefix))
        && compared(value).hasSuffix(compared(condition.suffix))
        && (condition.contains.isEmpty || compared(value).contains(compared(condition.contains)))
        && Self.matches(value, regex: condition.regex)
    }
    let elements = value.split(separator: ",").map(\.trimmed)
    return (isMatch(value) || (isDenial != condition.invert && elements.contains(where: isMatch))) != condition.invert
  }

  private static func matches(_ text: String, regex: String) -> Bool {
    regex.isEmpty || (try? Pattern(regex))?.matchesWhole(text) == true
  }

  package static let schema = Schema<SampleRequest>("SampleRequest") {
    $0.field("Method", \.method)
    $0.field("Path", \.path)
    $0.field("Headers", \.headers)
  }
}
