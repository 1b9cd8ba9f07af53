import Model

/// A condition on a text. The first of its kinds that is given counts; without any, every text meets it.
struct TextMatch {
  private enum Kind {
    case any, exact, prefix, suffix, contains
    case regex(Pattern)
  }

  private var kind = Kind.any
  private var text = ""
  private let ignoresCase: Bool

  init(
    exact: String = "", prefix: String = "", suffix: String = "", contains: String = "", regex: String = "",
    ignoresCase: Bool = false
  ) throws(Pattern.Invalid) {
    self.ignoresCase = ignoresCase && regex.isEmpty
    let plain = [(Kind.exact, exact), (.prefix, prefix), (.suffix, suffix), (.contains, contains)]
    if !regex.isEmpty {
      kind = .regex(try Pattern("^(?:\(regex))$"))
    } else if let given = plain.first(where: { !$0.1.isEmpty }) {
      (kind, text) = (given.0, ignoresCase ? given.1.asciiLowercased : given.1)
    }
  }

  func holds(_ value: String) -> Bool {
    let value = ignoresCase ? value.asciiLowercased : value
    return switch kind {
    case .any: true
    case .exact: value.isExactly(text)
    case .prefix: value.begins(with: text)
    case .suffix: value.ends(with: text)
    case .contains: Array(value.utf8).firstRange(of: text.utf8) != nil
    case .regex(let pattern): pattern.matches(value)
    }
  }

  var isAny: Bool { if case .any = kind { true } else { false } }
}

/// The conditions of a route or a permission, all of which a request has to meet.
struct RequestMatch {
  private var conditions: [(Head) -> Bool] = []

  func holds(_ request: Head) -> Bool { conditions.allSatisfy { $0(request) } }

  private mutating func require(path: TextMatch, methods: [String]) {
    if !path.isAny { conditions.append { path.holds($0.path) } }
    if !methods.isEmpty { conditions.append { methods.contains($0.method) } }
  }

  init(_ match: ServiceRouteHTTPMatch?) throws(Pattern.Invalid) {
    guard let match else { return }
    let path = try TextMatch(
      exact: match.pathExact, prefix: match.pathPrefix, regex: match.pathRegex, ignoresCase: match.caseInsensitive)
    require(path: path, methods: match.methods)
    for header in match.header {
      let name = header.name.asciiLowercased
      let text = try TextMatch(exact: header.exact, prefix: header.prefix, suffix: header.suffix, regex: header.regex)
      conditions.append { $0.value(name).map { text.holds($0) != header.invert } ?? (header.invert && text.isAny) }
    }
    for parameter in match.queryParam {
      let text = try TextMatch(exact: parameter.exact, regex: parameter.regex)
      conditions.append { $0.parameter(parameter.name).map(text.holds) ?? false }
    }
  }

  /// A caller gains nothing by repeating a header or by leaving it out (CVE-2024-10006).
  init(_ permission: IntentionHTTPPermission?, isDenial: Bool) throws(Pattern.Invalid) {
    guard let permission else { return }
    let path = try TextMatch(exact: permission.pathExact, prefix: permission.pathPrefix, regex: permission.pathRegex)
    require(path: path, methods: permission.methods)
    for header in permission.header {
      let name = header.name.asciiLowercased
      let text = try TextMatch(
        exact: header.exact, prefix: header.prefix, suffix: header.suffix, contains: header.contains,
        regex: header.regex, ignoresCase: header.ignoreCase)
      let isForbidden = isDenial != header.invert
      conditions.append { request in
        guard let value = request.value(name) else { return header.invert && (isDenial || text.isAny) }
        return (text.holds(value) || (isForbidden && value.elements().contains(where: text.holds))) != header.invert
      }
    }
  }
}

/// How closely a pattern such as `*.example.com` or `web.ingress.*` fits a host: the more, the better; nil if it does not.
func closeness(of pattern: String, to host: String) -> Int? {
  let length = pattern.utf8.count
  if pattern == "*" { return 0 }
  if pattern.isExactly(host) { return .max }
  guard host.utf8.count >= length else { return nil }
  if pattern.begins(with: "*"), host.ends(with: pattern.dropping(bytes: 1)) { return 1 << 16 + length }
  return pattern.ends(with: "*") && host.utf8.starts(with: pattern.utf8.dropLast()) ? length : nil
}
