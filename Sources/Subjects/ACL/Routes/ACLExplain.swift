import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHCL
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/acl/explain`: why a token may or may not do something.
enum ACLExplain {
  static func explain(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let question = try ACL.decode(ExplainRequest.self, request, what: "Request")
    let asked = Question(
      permissions: try permissions(question, api, exchange),
      scope: try RequestPermissions.scope(in: question.request, beside: request.scope, api)
        ?? (request.namesScope ? request.scope : nil))
    if !question.secretID.isEmpty {
      _ = exchange.permissions
      return find(question.secretID.revealed, asked, exchange)
    }
    if question.accessorID.isEmpty {
      // Any token may ask about itself.
      _ = exchange.permissions
      return find(exchange.token, asked, exchange)
    }
    // The question may be about another namespace, while the token is in the default namespace.
    let places =
      [request.scope]
      + (request.scope.isDefaultNamespace || !exchange.permissions.in(request.scope.defaultNamespace).allows(.aclRead)
        ? [] : [request.scope.defaultNamespace])
    try exchange.permissions.require(.aclRead)
    find(accessor: question.accessorID, in: places[...], asked, exchange)
  }

  private struct Question {
    var permissions: [Permission]
    /// The scope that the question is about; nil for the token's namespace.
    var scope: Scope?
  }

  private static func find(accessor: String, in places: ArraySlice<Scope>, _ asked: Question, _ exchange: Exchange) {
    guard let scope = places.first else { return exchange.fail(HTTPError(.forbidden, MatchedPhrase.tokenDoesNotExist)) }
    let api = exchange.api
    var options = QueryOptions(in: scope)
    options.token = exchange.token
    exchange.read(TokenRead(.accessor(accessor), datacenter: api.backend.datacenter), options) { answer in
      guard let found = answer.value else { return find(accessor: accessor, in: places.dropFirst(), asked, exchange) }
      // The caller may not see the token's secret, but may see its permissions.
      let fallback: CompiledRules.Fallback = api.settings.defaultPolicy == "allow" ? .allow : .deny
      show(found.authorizer(fallback: fallback, in: api.backend.datacenter), asked, exchange)
    }
  }

  private static func permissions(
    _ question: ExplainRequest, _ api: API, _ exchange: Exchange
  ) throws(HTTPError) -> [Permission] {
    if !question.request.isEmpty { return try RequestPermissions.of(question.request, api) }
    do throws(PermissionError) {
      return [
        try Permission(resource: question.resource, access: question.access, name: question.segment)
      ]
    } catch {
      throw .badRequest(error.description)
    }
  }

  /// Responds once the token is resolved.
  private static func find(_ token: String, _ asked: Question, _ exchange: Exchange) {
    let resolver = exchange.api.resolver
    if resolver.knows(token) { return answer(token, asked, exchange) }
    resolver.find(token) { exchange.loop.execute { answer(token, asked, exchange) } }
  }

  private static func answer(_ token: String, _ asked: Question, _ exchange: Exchange) {
    let resolver = exchange.api.resolver
    let found: any Authorizer
    do throws(AccessControlError) {
      if let lenient = resolver as? DryRunResolver {
        found = try lenient.strictAuthorizer(for: token)
      } else {
        found = try resolver.authorizer(for: token)
      }
    } catch {
      return exchange.fail(HTTPError(error, accessor: "", isAnonymous: ACLToken.isAnonymous(secret: token)))
    }
    guard let authorizer = found as? PolicyAuthorizer else {
      return exchange.fail(.server("this token's permissions do not come from policy rules"))
    }
    // Only the stand-in for a token that could not be fetched has no accessor.
    if authorizer.accessorID.isEmpty {
      let text = "no server has answered, so the token's rules are unknown and acl.down_policy decides"
      return exchange.fail(HTTPError(.serviceUnavailable, text))
    }
    show(authorizer, asked, exchange)
  }

  private static func show(_ authorizer: PolicyAuthorizer, _ asked: Question, _ exchange: Exchange) {
    let scope = asked.scope ?? authorizer.ownScope
    let explanations = asked.permissions.map { Explanation($0, authorizer, in: scope) }
    exchange.json { writer in
      writer.beginObject()
      writer.member("AccessorID")
      writer.string(authorizer.accessorID)
      if exchange.api.hasTenancy {
        writer.member("Namespace")
        writer.string(scope.namespace)
      }
      writer.member("Allow")
      writer.bool(explanations.allSatisfy(\.isAllowed))
      writer.member("DefaultPolicy")
      writer.string(authorizer.rules.fallback.rawValue)
      writer.member("Checks")
      writer.array(explanations) { $1.encodeJSON(&$0) }
      writer.endObject()
    }
  }
}

/// The body of an explain request.
private struct ExplainRequest: Record {
  /// The token, by accessor or by secret. If both are empty, the request's own token.
  var accessorID = ""
  var secretID = Secret()
  /// A request line such as `GET /v1/kv/a`. If empty, the following fields name a permission.
  var request = ""
  var resource = ""
  var access = ""
  var segment = ""

  static let schema = Schema<ExplainRequest>("api.ExplainRequest") {
    $0.field("AccessorID", \.accessorID)
    $0.field("SecretID", \.secretID)
    $0.field("Request", \.request)
    $0.field("Resource", \.resource)
    $0.field("Access", \.access)
    $0.field("Segment", \.segment)
  }
}

extension Explanation {
  fileprivate func encodeJSON(_ writer: inout JSONWriter) {
    let target = permission.target
    writer.beginObject()
    for (name, value) in [
      ("Resource", target.resource.rawValue), ("Access", target.access.rawValue), ("Segment", target.name ?? ""),
    ] {
      writer.member(name)
      writer.string(value)
    }
    writer.member("Allow")
    writer.bool(isAllowed)
    writer.member("DecidedBy")
    switch reason {
    case .fallback: writer.string("default_policy")
    case .rule(let origin):
      writer.string("rule")
      for (name, value) in [
        ("PolicyID", origin.policyID), ("PolicyName", origin.policyName),
        ("Rule", origin.rule.keyword),
        ("RuleSegment", origin.rule.name), ("RulePolicy", origin.rule.level.rawValue),
      ] {
        writer.member(name)
        writer.string(value)
      }
      writer.member("Line")
      writer.integer(origin.rule.position.line)
      writer.member("Column")
      writer.integer(origin.rule.position.column)
    }
    writer.member("Remedy")
    writer.string(remedy)
    writer.endObject()
  }
}

/// The permissions that a request needs, as far as its request line determines them.
enum RequestPermissions {
  /// - Parameter line: `GET /v1/kv/a?recurse`
  static func of(_ line: String, _ api: API) throws(HTTPError) -> [Permission] {
    let words = line.split(separator: " ", maxSplits: 1)
    let target = words.count == 2 ? String(words[1]) : line
    let name = words.count == 2 ? String(words[0]).uppercased() : "GET"
    guard let incoming = IncomingRequest("\(name) \(target) HTTP/1.1\r\nHost: localhost\r\n\r\n") else {
      throw .badRequest("not a request: \(line.goQuoted)")
    }
    let head = incoming.head
    let found = incoming.bytes.withUnsafeReadableBytes { memory -> (Router.Match, String, QueryParameters?) in
      let path = head.path.bytes(in: memory)
      let match = api.router.match(path)
      var suffix = ""
      if case .endpoint(_, let start) = match {
        suffix = PercentEncoding.decode(UnsafeRawBufferPointer(rebasing: path[start...])) ?? ""
      }
      return (match, suffix, head.hasQuery ? QueryParameters(head.query.bytes(in: memory)) : QueryParameters())
    }
    guard case .endpoint(let index, _) = found.0, let query = found.2,
      let route = api.router.endpoints[index].route(head.method)
    else { throw .badRequest("no such endpoint: \(line.goQuoted)") }
    let request = Request(incoming: incoming, query: query, options: QueryOptions(in: .default), suffix: found.1)
    switch route.authorization {
    case .open: return [.open]
    case .requires(let permission), .servers(let permission):
      if let needed = permission(api, request) { return [needed] }
    case .handler: break
    }
    let path = api.router.endpoints[index].path
    if let permissions = usual(head.method, path, found.1, node: api.nodeName) { return permissions }
    throw .badRequest(
      "what \(name) \(path) needs depends on more than the request line: ask about a resource and an access level instead"
    )
  }

  /// The scope that a request line names. It is in the question's partition unless the line names another partition.
  static func scope(in line: String, beside question: Scope, _ api: API) throws(HTTPError) -> Scope? {
    guard api.hasTenancy, let mark = line.firstIndex(of: "?") else { return nil }
    let query = Array(line[mark...].dropFirst().utf8).withUnsafeBytes { QueryParameters($0) }
    let (namespace, partition) = (query?["ns"] ?? "", query?["partition"] ?? "")
    if namespace.isEmpty, partition.isEmpty { return nil }
    return try Namespaces.valid(question.defaultNamespace.changed(namespace: namespace, partition: partition))
  }

  /// The usual permissions of routes that check each element, or what their body names.
  private static func usual(_ method: HTTPMethod, _ path: String, _ name: String, node: String) -> [Permission]? {
    switch path {
    case "/v1/kv/", "/v1/kv-changes/", "/v1/kv-history/", "/v1/kv-list/": [.keyRead(name)]
    case "/v1/session/create": [.sessionWrite(node)]
    case "/v1/session/node/": [.sessionRead(name)]
    case "/v1/event/fire/": [.eventWrite(name)]
    case "/v1/catalog/service/", "/v1/catalog/connect/", "/v1/health/service/", "/v1/health/connect/",
      "/v1/health/checks/":
      [.serviceRead(name), .nodeReadAll]
    case "/v1/catalog/node/", "/v1/catalog/node-services/", "/v1/health/node/", "/v1/internal/ui/node/",
      "/v1/coordinate/node/":
      [.nodeRead(name)]
    case "/v1/catalog/nodes", "/v1/agent/members", "/v1/coordinate/nodes": [.nodeReadAll]
    case "/v1/catalog/services", "/v1/agent/services": [.serviceReadAll]
    case "/v1/agent/service/", "/v1/agent/health/service/name/", "/v1/agent/health/service/id/": [.serviceRead(name)]
    case "/v1/agent/service/deregister/", "/v1/agent/service/maintenance/": [.serviceWrite(name)]
    case "/v1/query/": [.queryRead(name.split(separator: "/").first.map(String.init) ?? name)]
    default: nil
    }
  }
}

/// `/v1/acl/dry-run`: the requests that would have been denied.
enum ACLDryRun {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let counts = api.dryRun?.counts ?? (total: 0, dropped: 0)
    let denials = api.dryRun?.denials ?? []
    exchange.json { writer in
      writer.beginObject()
      writer.member("Enabled")
      writer.bool(api.dryRun != nil)
      writer.member("Total")
      writer.integer(counts.total)
      writer.member("NotListed")
      writer.integer(counts.dropped)
      writer.member("Denials")
      writer.array(denials) { $1.encodeJSON(&$0) }
      writer.endObject()
    }
  }
}

extension DryRunLedger.Denial {
  fileprivate func encodeJSON(_ writer: inout JSONWriter) {
    writer.beginObject()
    for (name, value) in [
      ("AccessorID", accessor), ("Permission", access), ("Resource", resource), ("First", first.description),
      ("Last", last.description),
    ] {
      writer.member(name)
      writer.string(value)
    }
    if !scope.isDefault {
      writer.member("Namespace")
      writer.string(scope.namespace)
    }
    writer.member("Count")
    writer.integer(count)
    writer.endObject()
  }
}
