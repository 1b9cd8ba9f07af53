import Basics
import Model
import ProconsulMeshRules

/// The matches of one rule of an HTTPRoute.
///
/// A Gateway API prefix matches whole path segments, but a config entry's prefix matches any text. So `/a` becomes the
/// prefix `/a/` plus its *stem*, the exact path `/a`.
struct RuleMatches {
  /// The reason why a condition cannot be checked. The matches are then wider than written, so the rule has to fail.
  private(set) var problem: Condition?
  private var stems: [HTTPMatch] = []
  private var others: [HTTPMatch] = []

  init(_ matches: [Dynamic]) {
    for json in matches.isEmpty ? [[:]] : matches { add(json) }
  }

  /// One rule for the stems and one for the other matches, since they rank and rewrite differently.
  func applied(to rule: TranslatedRule) -> [TranslatedRule] {
    var (ofStems, ofOthers) = (rule, rule)
    ofStems.entry.matches = stems
    ofStems.details.standsForPrefixes = true
    ofOthers.entry.matches = others
    if let replacement = rule.entry.filters.urlRewrite?.path.withoutFinalSlash, !rule.details.replacesFullPath {
      ofStems.entry.filters.urlRewrite?.path = replacement.isEmpty ? "/" : replacement
      ofOthers.entry.filters.urlRewrite?.path = replacement + "/"
    }
    // In an entry, a rule without matches would match everything.
    return [ofStems, ofOthers].filter { !$0.entry.matches.isEmpty }
  }

  private mutating func add(_ json: Dynamic) {
    if let other = json.members(besides: ["path", "method", "headers", "queryParams"]).first {
      problem = .unsupported("a match by \(other)")
    }
    var match = HTTPMatch()
    match.method = json.text("method")
    match.headers = conditions(json.items("headers"), key: { $0.lowercased() }).map { condition in
      var header = HTTPHeaderMatch()
      (header.match, header.name, header.value) = condition
      return header
    }
    match.query = conditions(json.items("queryParams"), key: { $0 }).map { condition in
      var query = HTTPQueryMatch()
      (query.match, query.name, query.value) = condition
      return query
    }
    func matching(_ kind: String, _ value: String) -> HTTPMatch {
      var match = match
      match.path.match = kind
      match.path.value = kind == "regex" ? value : value.withoutNeedlessEscapes
      return match
    }
    let path = json.member("path")["value"]?.string ?? "/"
    let type = json.member("path")["type"]?.string ?? "PathPrefix"
    if type == "PathPrefix" {
      let stem = path.withoutFinalSlash
      if !stem.isEmpty { stems.append(matching("exact", stem)) }
      others.append(matching("prefix", stem + "/"))
    } else if let kind = kind(type, of: path) {
      others.append(matching(kind, path))
    } else {
      // Only the expression's literal prefix is known about the intended paths. Closing `/` instead would break every
      // other rule.
      let start = path.trimmingPrefix("^").prefix { $0.isLetter || $0.isNumber || "/-_".contains($0) }
      if start.hasPrefix("/"), start.count > 1 { others.append(matching("prefix", String(start))) }
    }
  }

  /// If several conditions have names with the same `key`, only the first is used.
  private mutating func conditions(_ all: [Dynamic], key: (String) -> String) -> [(String, String, String)] {
    var seen: Set<String> = []
    return all.filter { seen.insert(key($0.text("name"))).inserted }.map { json in
      let value = json.text("value")
      return (kind(json["type"]?.string ?? "Exact", of: value) ?? "present", json.text("name"), value)
    }
  }

  /// The entry's name for a type of match; nil if the match cannot be checked.
  private mutating func kind(_ type: String, of value: String) -> String? {
    if type == "Exact" { return "exact" }
    guard type == "RegularExpression", !value.isEmpty else {
      problem = .unsupported("the match \(type) \(value.goQuoted)")
      return nil
    }
    do {
      try checkPattern(value, value.goQuoted)
      return "regex"
    } catch {
      problem = .failed("Accepted", "UnsupportedValue", "\(error)")
      return nil
    }
  }
}

extension String {
  /// The path without escapes that gateways decode in a request's path before matching it (RFC 3986 section 6.2.2.2).
  fileprivate var withoutNeedlessEscapes: String {
    guard contains("%") else { return self }
    return replacing(#/%([0-9A-Fa-f]{2})/#) { escape in
      guard let byte = UInt8(escape.1, radix: 16), PercentEncoding.isUnreserved(byte) else { return String(escape.0) }
      return String(Unicode.Scalar(byte))
    }
  }
}
