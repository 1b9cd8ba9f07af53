import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore

/// `/v1/acl/token…`
enum ACLTokens {
  static let nothingToDelete = HTTPError.notFound("Cannot find token to delete")
  private static let missing = HTTPError(.forbidden, MatchedPhrase.tokenDoesNotExist)

  // MARK: reading

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let options = request.readOptions(exchange)
    let selection = try selection(request)
    let filter = try FilterParameter<TokenList.Reply.Element>(request)
    let methodScope = request.query["authmethod-ns"].flatMap { $0.isEmpty ? nil : exchange.scope.with(namespace: $0) }
    exchange.read(TokenList(selection), options) { answer in
      let tokens = methodScope.map { scope in answer.value.filter { $0.authMethodScope == scope } } ?? answer.value
      filter.select(from: tokens, for: exchange) { found in
        exchange.list(exchange.head(answer, options), found) { $1.encodeJSON(&$0) }
      }
    }
  }

  private static func selection(_ request: borrowing Request) throws(HTTPError) -> StateSnapshot.TokenSelection {
    if request.query.isEmpty { return .all }
    let given = ["policy", "role", "servicename", "authmethod"].compactMap { name -> (String, String)? in
      request.query[name].flatMap { $0.isEmpty ? nil : (name, $0) }
    }
    guard given.count <= 1 else {
      throw failedRead("Token filters cannot be combined; keep one of ?policy, ?role, ?servicename and ?authmethod")
    }
    guard let (name, value) = given.first else { return .all }
    switch name {
    case "policy":
      if let problem = ACLIdentifiers.problem(value, table: "token") { throw failedRead(problem) }
      return .policy(id: value)
    case "role":
      if let problem = ACLIdentifiers.problem(value, table: "token") { throw failedRead(problem) }
      return .role(id: value)
    case "servicename": return .service(value)
    default: return .authMethod(value)
    }
  }

  private static func failedRead(_ text: String) -> HTTPError {
    var error = HTTPError.server(text)
    error.isFromRead = true
    return error
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let id = try accessor(request)
    if let problem = ACLIdentifiers.problem(id, table: "token") { throw failedRead(problem) }
    let options = request.readOptions(exchange)
    let isExpanded = request.query.has("expanded")
    exchange.read(TokenRead(.accessor(id), datacenter: api.backend.datacenter), options) { answer in
      guard let found = answer.value else { return exchange.failRead(missing) }
      let token = found.token
      exchange.json(exchange.head(answer, options)) { writer in
        if isExpanded {
          ExpandedToken(
            token: token, policies: found.policies + found.defaults, roles: found.roles, defaults: found.defaultLinks
          ).encodeJSON(&writer, api)
        } else {
          token.encodeJSON(&writer)
        }
      }
    }
  }

  /// The request's own token. No permission is needed, since the caller already has its secret.
  static func readSelf(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let options = request.readOptions(exchange)
    let query = TokenRead(.secret(Secret(exchange.token)), datacenter: api.backend.datacenter)
    let datacenter = options.datacenter.isEmpty ? api.backend.datacenter : options.datacenter
    exchange.read(query, options) { answer in
      guard let found = answer.value, found.isValid(in: datacenter) else { return exchange.failRead(missing) }
      exchange.json(exchange.head(answer, options)) { found.token.encodeJSON(&$0) }
    }
  }

  private static func accessor(_ request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("Missing token AccessorID") }
    return request.suffix
  }

  // MARK: writing

  static func create(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let token = try ACL.decode(ACLToken.self, request, what: "Token")
    exchange.write(TokenSet(token, creates: true), datacenter: request.datacenter) { token in
      exchange.json { token.encodeJSON(&$0) }
    }
  }

  static func update(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let suffix = try accessor(request)
    if suffix.hasSuffix("/clone") {
      return try clone(String(suffix.dropLast("/clone".count)), request, exchange)
    }
    var token = try ACL.decode(ACLToken.self, request, what: "Token")
    if !token.accessorID.isEmpty, token.accessorID != suffix {
      throw .badRequest("The body's AccessorID differs from the one in the path; omit it from the body")
    }
    token.accessorID = suffix
    ACL.write(TokenSet(token, creates: false), request, exchange) { token in
      exchange.json { token.encodeJSON(&$0) }
    }
  }

  private static func clone(
    _ accessor: String, _ request: borrowing Request, _ exchange: Exchange
  ) throws(HTTPError) {
    let body = try ACL.decode(ACLToken.self, request, what: "Token")
    let copy = TokenClone(accessor: accessor, description: body.description)
    exchange.write(copy, datacenter: request.datacenter) { token in
      guard let token else { return exchange.fail(missing) }
      exchange.json { token.encodeJSON(&$0) }
    }
  }

  /// PUT starts a recording, and DELETE stops it.
  static func record(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    var change = TokenRecord()
    change.accessor = try accessor(request)
    change.ends = request.method == .delete
    exchange.write(change, datacenter: request.datacenter) { found in
      guard found else { return exchange.fail(missing) }
      exchange.bool(true)
    }
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let removal = TokenDelete(accessor: try accessor(request), requester: Secret(exchange.token))
    ACL.write(removal, request, exchange) { found in
      guard found else { return exchange.fail(nothingToDelete) }
      exchange.bool(true)
    }
  }
}

/// A token with its effective policies and roles, and the agent's ACL defaults.
private struct ExpandedToken {
  let token: ACLToken
  let policies: [ACLPolicy]
  let roles: [ACLRole]
  let defaults: Namespace.Defaults

  func encodeJSON(_ writer: inout JSONWriter, _ api: API) {
    writer.beginObject()
    token.encodeJSONMembers(&writer)
    writer.member("ExpandedPolicies")
    policies.encodeJSON(&writer, .nullWhenEmpty)
    writer.member("ExpandedRoles")
    roles.encodeJSON(&writer, .nullWhenEmpty)
    for (name, links) in [
      ("NamespaceDefaultPolicyIDs", defaults.policies), ("NamespaceDefaultRoleIDs", defaults.roles),
    ] {
      writer.member(name)
      links.map(\.id).encodeJSON(&writer, .nullWhenEmpty)
    }
    for (name, value) in [
      ("AgentACLDefaultPolicy", api.settings.defaultPolicy), ("AgentACLDownPolicy", api.settings.downPolicy),
      ("ResolvedByAgent", api.nodeName),
    ] {
      writer.member(name)
      writer.string(value)
    }
    writer.endObject()
  }
}
