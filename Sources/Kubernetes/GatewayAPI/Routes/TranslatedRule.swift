import ProconsulSystem
import Model
import ProconsulMeshRules

/// A rule of a config entry, plus the details that Consul's fields cannot express.
struct TranslatedRule {
  var entry = HTTPRouteRule()
  var details = RouteDetails.Rule()

  /// A rule with the same matches that answers with status 500.
  var failing: TranslatedRule {
    var rule = TranslatedRule()
    rule.entry.matches = entry.matches
    rule.details.standsForPrefixes = details.standsForPrefixes
    rule.add(.invalid)
    return rule
  }

  /// - Parameter filters: a rule that holds the filters that apply only to this backend.
  mutating func add(_ backend: ResolvedBackend, weight: Int = 1, filters: HTTPRouteRule = HTTPRouteRule()) {
    var service = HTTPService()
    service.name = backend.service.name
    service.namespace = backend.namespace
    service.weight = weight
    service.filters = filters.filters
    service.responseFilters = filters.responseFilters
    entry.services.append(service)
    details.backends.append(backend.details)
    checkInvariant(entry.services.count == details.backends.count)
  }
}

extension TranslatedRule {
  /// A rule without matches and backends.
  init(filters: [Dynamic]) throws(Condition) {
    for filter in filters {
      switch filter.text("type") {
      case "RequestHeaderModifier":
        var headers = try HTTPHeaderFilter(filter.member("requestHeaderModifier"))
        // Proxies do not treat the host as a header.
        for header in headers.set where header.key == "host" {
          details.hostname = header.value
          headers.set[header.key] = nil
        }
        entry.filters.headers.append(headers)
      case "ResponseHeaderModifier":
        entry.responseFilters.headers.append(try HTTPHeaderFilter(filter.member("responseHeaderModifier")))
      case "URLRewrite": try rewrite(filter.member("urlRewrite"))
      case "RequestRedirect": try redirect(filter.member("requestRedirect"))
      case "ExtensionRef":
        let reference = filter.member("extensionRef")
        throw .unresolved(
          "InvalidKind",
          "the filter \(reference.text("kind")) \(reference.text("name")) is not supported, so its rule answers with "
            + "status 500")
      case let other: throw .unsupported("the filter \(other)")
      }
    }
  }

  private mutating func redirect(_ json: Dynamic) throws(Condition) {
    var redirect = RouteRedirect()
    redirect.status = json.integer("statusCode") ?? redirect.status
    redirect.scheme = json.text("scheme")
    redirect.port = json.integer("port") ?? 0
    guard [301, 302, 303, 307, 308].contains(redirect.status) else {
      throw .unsupported("a redirect with status \(redirect.status)")
    }
    guard ["", "http", "https"].contains(redirect.scheme) else { throw .unsupported("the scheme \(redirect.scheme)") }
    details.redirect = redirect
    try rewrite(json)
  }

  private mutating func rewrite(_ json: Dynamic) throws(Condition) {
    details.hostname = json["hostname"]?.string ?? details.hostname
    guard let path = json["path"] else { return }
    var rewrite = URLRewrite()
    switch path.text("type") {
    case "ReplaceFullPath":
      details.replacesFullPath = true
      rewrite.path = path.text("replaceFullPath")
    case "ReplacePrefixMatch": rewrite.path = path.text("replacePrefixMatch")
    case let other: throw .unsupported("the path modifier \(other)")
    }
    if rewrite.path.isEmpty { rewrite.path = "/" }
    guard rewrite.path.hasPrefix("/"), rewrite.path.utf8.allSatisfy({ $0 > 32 && $0 != 127 && $0 != UInt8(ascii: "#") })
    else { throw .unsupported("the new path \(rewrite.path.goQuoted), without a leading slash or with a space or #,") }
    entry.filters.urlRewrite = rewrite
  }
}

extension HTTPHeaderFilter {
  /// If there are several entries for one name, only the first is used.
  fileprivate init(_ json: Dynamic) throws(Condition) {
    self.init()
    for header in json.items("add") + json.items("set")
    where header.text("value").utf8.contains(where: { $0 == 127 || ($0 < 32 && $0 != UInt8(ascii: "\t")) }) {
      throw .unsupported("a line break or control character in the header \(header.text("name"))")
    }
    for header in json.items("add").reversed() { add[header.text("name").lowercased()] = header.text("value") }
    for header in json.items("set").reversed() { set[header.text("name").lowercased()] = header.text("value") }
    remove = json.items("remove").compactMap(\.string)
  }
}
