import Model

/// Turns the rules of one route into those of a config entry. Pure.
struct RouteTranslation {
  /// A service without instances. The requests for a backend that is missing go there, and not on to another rule.
  static let deadEnd = "unresolved-backend"

  let route: KubernetesObject
  let kind: RouteKind
  let backends: BackendResolver
  /// The first backend that leads nowhere.
  private(set) var unresolved: Condition?

  init(_ route: KubernetesObject, _ kind: RouteKind, _ backends: BackendResolver) {
    self.route = route
    self.kind = kind
    self.backends = backends
  }

  private static func unsupported(_ what: String) -> Condition {
    .failed("Accepted", "UnsupportedValue", "\(what) is not supported")
  }

  private mutating func resolve(_ reference: Dynamic) -> ServiceName? {
    do {
      return try backends.service(reference, of: kind, in: route.namespace)
    } catch {
      unresolved = unresolved ?? error
      return nil
    }
  }

  /// Empty if its backend leads nowhere.
  mutating func tcpServices() throws(Condition) -> [TCPService] {
    let references = route.spec.items("rules").flatMap { $0.items("backendRefs") }.filter { $0.integer("weight") != 0 }
    guard references.count <= 1 else { throw Self.unsupported("more than one backend") }
    guard let name = references.first.flatMap({ resolve($0) }) else { return [] }
    var service = TCPService()
    service.name = name.name
    service.namespace = name.scope.isDefaultNamespace ? "" : name.namespace
    return [service]
  }

  mutating func httpRules() throws(Condition) -> [HTTPRouteRule] {
    var exact: [HTTPRouteRule] = []
    var others: [HTTPRouteRule] = []
    for json in route.spec.items("rules") {
      if let other = json.firstMember(besides: ["name", "matches", "filters", "backendRefs", "timeouts"]) {
        throw Self.unsupported("a rule's \(other)")
      }
      var rule = HTTPRouteRule()
      let rewrite = try Self.read(json.items("filters"), into: &rule.filters, &rule.responseFilters)
      rule.filters.timeoutFilter = try Self.timeout(json.member("timeouts"))
      rule.services = try services(json.items("backendRefs"))
      for match in json.items("matches").isEmpty ? [[:]] : json.items("matches") {
        let made = try Self.rules(rule, match, rewrite: rewrite)
        // Of two equal matches the first applies, and a prefix may have become an exact one.
        if match.member("path").text("type") == "Exact" { exact += made } else { others += made }
      }
    }
    return exact + others
  }

  private mutating func services(_ references: [Dynamic]) throws(Condition) -> [HTTPService] {
    var services: [HTTPService] = []
    for reference in references where reference.integer("weight") != 0 {
      var service = HTTPService()
      let name = resolve(reference)
      service.name = name?.name ?? Self.deadEnd
      if let name, !name.scope.isDefaultNamespace { service.namespace = name.namespace }
      service.weight = reference.integer("weight") ?? 1
      guard try Self.read(reference.items("filters"), into: &service.filters, &service.responseFilters) == nil else {
        throw Self.unsupported("URLRewrite at a backend")
      }
      services.append(service)
    }
    var nowhere = HTTPService()
    nowhere.name = Self.deadEnd
    return services.isEmpty ? [nowhere] : services
  }

  /// - Returns: the `path` of a URLRewrite.
  private static func read(
    _ filters: [Dynamic], into requests: inout HTTPFilters, _ responses: inout HTTPResponseFilters
  ) throws(Condition) -> Dynamic? {
    func headers(_ json: Dynamic) -> HTTPHeaderFilter {
      var filter = HTTPHeaderFilter()
      for header in json.items("add") { filter.add[header.text("name")] = header.text("value") }
      for header in json.items("set") { filter.set[header.text("name")] = header.text("value") }
      filter.remove = json.items("remove").compactMap(\.string)
      return filter
    }
    var rewrite: Dynamic?
    for filter in filters {
      switch filter.text("type") {
      case "RequestHeaderModifier": requests.headers.append(headers(filter.member("requestHeaderModifier")))
      case "ResponseHeaderModifier": responses.headers.append(headers(filter.member("responseHeaderModifier")))
      case "URLRewrite":
        guard filter.member("urlRewrite").text("hostname").isEmpty else { throw unsupported("rewriting the host name") }
        rewrite = filter.member("urlRewrite")["path"]
      case let other: throw unsupported("the filter \(other)")
      }
    }
    return rewrite
  }

  /// There are no retries, so a request is one request to a backend.
  private static func timeout(_ json: Dynamic) throws(Condition) -> TimeoutFilter? {
    let given = ["request", "backendRequest"].compactMap { json[$0]?.string }
    if given.isEmpty { return nil }
    guard let shortest = given.compactMap({ GoDuration($0) }).filter({ $0 > .zero }).min() else {
      throw unsupported("a timeout of zero")
    }
    var filter = TimeoutFilter()
    filter.requestTimeout = shortest
    return filter
  }

  /// A prefix of the Gateway API matches whole segments, and that of an entry any text. So `/a` becomes `/a` itself and `/a/`.
  private static func rules(_ rule: HTTPRouteRule, _ json: Dynamic, rewrite: Dynamic?) throws(Condition)
    -> [HTTPRouteRule]
  {
    func kind(_ condition: Dynamic) -> String { condition.text("type") == "RegularExpression" ? "regex" : "exact" }
    var match = HTTPMatch()
    match.method = json.text("method")
    match.headers = json.items("headers").map { condition in
      var header = HTTPHeaderMatch()
      header.match = kind(condition)
      header.name = condition.text("name")
      header.value = condition.text("value")
      return header
    }
    match.query = json.items("queryParams").map { condition in
      var query = HTTPQueryMatch()
      query.match = kind(condition)
      query.name = condition.text("name")
      query.value = condition.text("value")
      return query
    }
    func variant(_ kind: String, _ path: String, becoming replacement: String?) -> HTTPRouteRule {
      var rule = rule
      rule.matches = [match]
      rule.matches[0].path.match = kind
      rule.matches[0].path.value = path
      if let replacement {
        rule.filters.urlRewrite = URLRewrite()
        rule.filters.urlRewrite?.path = replacement.isEmpty ? "/" : replacement
      }
      return rule
    }
    let path = json.member("path")["value"]?.string ?? "/"
    switch (json.member("path")["type"]?.string ?? "PathPrefix", rewrite?.text("type")) {
    case ("Exact", nil), ("Exact", "ReplaceFullPath"):
      return [variant("exact", path, becoming: rewrite?.text("replaceFullPath"))]
    case ("RegularExpression", nil): return [variant("regex", path, becoming: nil)]
    case ("PathPrefix", nil), ("PathPrefix", "ReplacePrefixMatch"):
      let stem = path.withoutFinalSlash
      let replacement = rewrite?.text("replacePrefixMatch").withoutFinalSlash
      let below = variant("prefix", stem + "/", becoming: replacement.map { $0 + "/" })
      if stem.isEmpty { return [below] }
      if replacement != nil { return [variant("exact", stem, becoming: replacement), below] }
      // A pattern ranks below the exact matches of other routes, as a prefix must.
      return [
        variant("regex", stem.map { #"\.+*?()|[]{}^$"#.contains($0) ? "\\\($0)" : "\($0)" }.joined(), becoming: nil),
        below,
      ]
    case (let type, let replaced): throw unsupported("\(replaced ?? "a match") with a path of the type \(type)")
    }
  }
}

extension String {
  fileprivate var withoutFinalSlash: String { hasSuffix("/") ? String(dropLast()) : self }
}
