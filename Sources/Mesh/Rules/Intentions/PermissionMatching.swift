import Model

/// An HTTP request whose fate under an intention's permissions is asked for.
package struct SampleRequest: Record {
  package var method = ""
  /// As it is after the proxy has normalized it. A query does not count.
  package var path = ""
  package var headers = StringMap()

  package init() {}

  /// The position of the first permission that applies; nil if the default policy decides.
  package func firstMatch(among permissions: [IntentionPermission]) -> Int? {
    permissions.firstIndex { $0.http.map(matches) ?? true }
  }

  private func matches(_ conditions: IntentionHTTPPermission) -> Bool {
    let path = String(path.prefix { $0 != "?" && $0 != "#" })
    return (conditions.methods.isEmpty || conditions.methods.contains(method))
      && (conditions.pathExact.isEmpty || path.utf8.elementsEqual(conditions.pathExact.utf8))
      && path.utf8.starts(with: conditions.pathPrefix.utf8)
      && Self.matches(path, regex: conditions.pathRegex)
      && conditions.header.allSatisfy(matches)
  }

  private func matches(_ condition: IntentionHTTPHeaderPermission) -> Bool {
    // As in Envoy, an absent header satisfies no condition on its value, inverted or not.
    guard let value = headers.first(where: { $0.key.isSameName(as: condition.name) })?.value else {
      return condition.present && condition.invert
    }
    func compared(_ text: String) -> String { condition.ignoreCase ? text.folded : text }
    let isMatch =
      (condition.exact.isEmpty || compared(value) == compared(condition.exact))
      && compared(value).hasPrefix(compared(condition.prefix)) && compared(value).hasSuffix(compared(condition.suffix))
      && (condition.contains.isEmpty || compared(value).contains(compared(condition.contains)))
      && Self.matches(value, regex: condition.regex)
    return isMatch != condition.invert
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
