import Model

extension Dynamic {
  /// A string matcher for the first condition that is set; nil if none is.
  static func textMatch(
    exact: String = "", prefix: String = "", suffix: String = "", contains: String = "", regex: String = "",
    ignoresCase: Bool = false
  ) -> Dynamic? {
    if !regex.isEmpty { return ["safeRegex": ["regex": .string(regex)]] }
    let kinds = [("exact", exact), ("prefix", prefix), ("suffix", suffix), ("contains", contains)]
    guard let (kind, text) = kinds.first(where: { !$0.1.isEmpty }) else { return nil }
    return .message([kind: .string(text), "ignoreCase": .flag(ignoresCase)])
  }

  /// A header matcher. Without a value, it checks for presence.
  static func header(_ name: String, _ value: Dynamic?, isInverted: Bool = false) -> Dynamic {
    .message([
      "name": .string(name),
      "stringMatch": value,
      "presentMatch": .flag(value == nil),
      "invertMatch": .flag(isInverted),
    ])
  }

  static func method(_ methods: [String]) -> Dynamic {
    .header(":method", .textMatch(regex: methods.joined(separator: "|")))
  }
}

extension ServiceRouteHTTPMatch {
  var message: Dynamic {
    let hasPath = !(pathExact.isEmpty && pathRegex.isEmpty)
    let headers = header.map { header in
      Dynamic.header(
        header.name,
        .textMatch(exact: header.exact, prefix: header.prefix, suffix: header.suffix, regex: header.regex),
        isInverted: header.invert)
    }
    return .message([
      "path": .text(pathExact),
      "safeRegex": pathRegex.isEmpty ? nil : ["regex": .string(pathRegex)],
      "prefix": hasPath ? nil : .string(pathPrefix.isEmpty ? "/" : pathPrefix),
      "caseSensitive": caseInsensitive ? false : nil,
      "headers": .list(headers + (methods.isEmpty ? [] : [.method(methods)])),
      "queryParameters": .list(queryParam.map(\.message)),
    ])
  }
}

extension ServiceRouteHTTPMatchQueryParam {
  fileprivate var message: Dynamic {
    let value: Dynamic? = .textMatch(exact: exact, regex: regex)
    return .message(["name": .string(name), "stringMatch": value, "presentMatch": .flag(value == nil)])
  }
}
