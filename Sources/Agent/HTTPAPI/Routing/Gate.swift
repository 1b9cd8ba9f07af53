import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// A response that needs no endpoint.
struct DirectResponse {
  var head: ResponseHead
  var body: String

  init(head: ResponseHead, body: String) {
    self.head = head
    self.body = body
  }

  init(_ error: HTTPError) {
    var head = ResponseHead(error.status, .text, meta: error.isFromRead ? QueryMeta() : nil)
    if let denied = error.denied { head.headers.append(("X-Consul-Denied", denied)) }
    self.init(head: head, body: error.text)
  }
}

/// A request that passed the gate. Its body may not have arrived yet.
struct AdmittedRequest {
  var request: Request
  /// The index of its endpoint.
  let endpoint: Int
  let route: Route
  var observer: RequestObserver?
  /// The namespace and partition that the request's parameters or headers specify.
  var askedScope = AskedScope()
}

/// Routes each request and enforces the rules that apply to all endpoints.
final class Gate: Sendable {
  enum Decision {
    case handle(AdmittedRequest)
    case respond(DirectResponse)
    /// The path is malformed: nothing that follows on the connection can be trusted.
    case malformed
  }

  private static let parametersMax = 256
  /// For endpoints with `takesManyNames`, which set a lower limit on the names themselves.
  private static let namesAndParametersMax = 2048

  let api: API
  let router: Router
  private let unlisted = UnlistedParameters()
  /// By the index of the endpoint.
  private let calls: [CallCounters?]

  /// - Parameter router: nil routes the whole API and the web interface.
  init(api: API, router: Router? = nil) {
    self.api = api
    let router = router ?? Router(Endpoints.all + Endpoints.userInterface(api.settings.values))
    self.router = router
    calls = router.endpoints.map { CallCounters($0, node: api.nodeName) }
  }

  // MARK: before the body

  func decide(_ request: IncomingRequest) -> Decision {
    request.bytes.withUnsafeReadableBytes { memory in
      let head = request.head
      let path = head.path.bytes(in: memory)
      let shape = PathShape(path)
      if shape.isMalformed { return .malformed }
      if shape.needsDecoding, !isReadable(path), !isRemoval(head.method, path) { return .respond(Self.unreadable) }
      if shape.needsCleaning {
        let cleaned = RequestPath.clean(PercentEncoding.asciiPath(path))
        return .respond(redirect(head, memory, to: cleaned))
      }
      switch router.match(path) {
      case .endpoint(let index, _)
      where !api.hasTenancy && router.endpoints[index].traits.contains(.needsTenancy):
        return .respond(StartPage(api).respond(head, memory))
      case .endpoint(let index, let suffix):
        let rest = UnsafeRawBufferPointer(rebasing: path[suffix...])
        return admit(request, memory, index, path: path, suffix: rest)
      case .needsSlash:
        let target = Redirect.location(PercentEncoding.asciiPath(path) + "/", from: head, memory)
        return .respond(redirect(head, memory, to: target))
      case .none: return .respond(StartPage(api).respond(head, memory))
      }
    }
  }

  /// Whether the decoded path is printable.
  private func isReadable(_ path: UnsafeRawBufferPointer) -> Bool {
    api.settings.allowsUnprintablePaths || PercentEncoding.decode(path).map(RequestPath.isPrintable) ?? false
  }

  /// Whether the request deletes what its path names. Any name is accepted then: a request body can create an object
  /// with an unprintable name, and it must be possible to delete it.
  private func isRemoval(_ method: HTTPMethod, _ path: UnsafeRawBufferPointer) -> Bool {
    guard case .endpoint(let index, _) = router.match(path) else { return false }
    return method == .delete || router.endpoints[index].traits.contains(.removes)
  }

  /// The response to paths that are not printable.
  private static let unreadable: DirectResponse = {
    var head = ResponseHead(.badRequest, .none)
    head.isFromAPI = false
    head.hasConfiguredHeaders = false
    return DirectResponse(head: head, body: "")
  }()

  private func redirect(_ head: RequestHead, _ memory: UnsafeRawBufferPointer, to path: String) -> DirectResponse {
    Redirect.respond(
      head.method, .temporaryRedirect, to: path + (head.hasQuery ? "?" + head.query.text(in: memory) : ""))
  }

  private func admit(
    _ request: IncomingRequest, _ memory: UnsafeRawBufferPointer, _ index: Int, path: UnsafeRawBufferPointer,
    suffix: UnsafeRawBufferPointer
  ) -> Decision {
    let head = request.head
    let endpoint = router.endpoints[index]
    if !api.settings.blockedEndpoints.isEmpty, !endpoint.traits.contains(.outsideAPI), isBlocked(path) {
      return .respond(DirectResponse(HTTPError(.forbidden, "Endpoint is blocked by agent configuration")))
    }
    // Each `tag` and `node-meta` is compared with each instance.
    if head.hasQuery {
      let limit = endpoint.traits.contains(.takesManyNames) ? Self.namesAndParametersMax : Self.parametersMax
      if head.query.bytes(in: memory).count(where: { $0 == UInt8(ascii: "&") }) >= limit {
        return .respond(DirectResponse(.badRequest("Too many query parameters, max: \(limit)")))
      }
    }
    guard let query = head.hasQuery ? QueryParameters(head.query.bytes(in: memory)) : QueryParameters() else {
      let isAddition = endpoint.route(head.method)?.documentation.isAddition == true
      return .respond(DirectResponse(isAddition ? .badRequest("The query is not validly encoded") : .server("")))
    }
    guard let route = endpoint.route(head.method) else {
      return .respond(head.method == .options ? allowed(endpoint) : notAllowed(head.method, endpoint))
    }
    if !head.method.isSafe, !api.settings.allowWriteFrom.isEmpty, !isAllowedToWrite(request.client.address) {
      return .respond(DirectResponse(HTTPError(.forbidden, "Access is restricted")))
    }
    var options = QueryOptions(in: .default)
    var askedScope = AskedScope()
    if !endpoint.traits.contains(.outsideAPI) {
      if !api.hasTenancy,
        let refusal = Namespaces.refusal(
          query, head, memory, acceptsDefault: endpoint.traits.contains(.acceptsDefaultScope))
      {
        return .respond(DirectResponse(refusal))
      }
      if !query.isEmpty, !endpoint.traits.contains(.passesQueryOn),
        let refusal = unlisted.refusal(query, on: route, of: endpoint)
      {
        return .respond(DirectResponse(refusal))
      }
      do throws(HTTPError) {
        if api.hasTenancy { askedScope = try Namespaces.asked(query, head, memory) }
        options = try QueryOptions(
          query, cacheControl: head.header("cache-control", in: memory)?.text(in: memory),
          allowsDiscoveryStale: endpoint.traits.contains(.consistency), api.settings)
      } catch {
        return .respond(DirectResponse(error))
      }
    }
    return .handle(
      AdmittedRequest(
        request: Request(
          incoming: request, query: query, options: options, suffix: PercentEncoding.decode(suffix) ?? ""),
        endpoint: index, route: route, askedScope: askedScope))
  }

  private func isAllowedToWrite(_ client: String) -> Bool {
    guard let address = IPAddress(client) else { return false }
    return api.settings.allowWriteFrom.contains { $0.contains(address) }
  }

  private func isBlocked(_ path: UnsafeRawBufferPointer) -> Bool {
    let text = PercentEncoding.decode(path) ?? ""
    return api.settings.blockedEndpoints.contains { text.hasPrefix($0) }
  }

  private func allowed(_ endpoint: Endpoint) -> DirectResponse {
    var head = ResponseHead()
    head.headers = [("Allow", endpoint.allow)]
    return DirectResponse(head: head, body: "")
  }

  private func notAllowed(_ method: HTTPMethod, _ endpoint: Endpoint) -> DirectResponse {
    var head = ResponseHead(.methodNotAllowed, .text)
    head.headers = [("Allow", endpoint.allow)]
    return DirectResponse(head: head, body: "method \(method.name) not allowed")
  }

  /// The maximum size of the request body, in bytes.
  func bodyLimit(_ route: Route) -> Int {
    switch route.bodyLimit {
    case .standard: api.settings.bodyLimit
    case .value: api.settings.kvValueLimit
    case .transaction: api.settings.transactionLimit
    case .snapshot: api.settings.snapshotLimit
    }
  }

  func tooLarge(_ route: Route, size: Int) -> DirectResponse {
    let help =
      switch route.bodyLimit {
      case .standard: " See limits.http_max_request_body_size."
      case .snapshot: ""
      case .value: MatchedPhrase.Recorded.bodyLimitHint(option: "kv_max_value_size")
      case .transaction: MatchedPhrase.Recorded.bodyLimitHint(option: "txn_max_req_len")
      }
    let text = "Request body(\(size) bytes) too large, max size: \(bodyLimit(route)) bytes."
    return DirectResponse(HTTPError(.contentTooLarge, text + help))
  }

  // MARK: with the body

  func exchange(
    for admitted: inout AdmittedRequest, _ response: ResponseWriter, _ resources: LoopResources
  ) throws(HTTPError) -> Exchange {
    let token = admitted.request.token ?? api.settings.defaultToken()
    api.usage?.note(token)
    if api.hasTenancy { try chooseScope(of: &admitted, token: token) }
    var resolvedToken = resolvedToken(of: token, for: admitted)
    var isChecked = true
    var serversAuthorize = false
    var permissions = TokenPermissions.unlimited
    switch admitted.route.authorization {
    case .open, .requires: break
    case .handler: isChecked = false
    case .servers:
      isChecked = false
      serversAuthorize = true
    }
    if let resolved = resolvedToken {
      do {
        permissions = try resolved.permissions()
      } catch {
        // An agent that resolves no token still says why.
        guard router.endpoints[admitted.endpoint].path == "/v1/operator/diagnose", api.resolvesNoToken else {
          throw error
        }
        resolvedToken = nil
        permissions = TokenPermissions(DenyAll.shared, isAnonymous: ACLToken.isAnonymous(secret: token))
      }
    } else if serversAuthorize, !api.isOpen {
      // The servers authorize this route. A handler that checks locally anyway is denied.
      permissions = TokenPermissions(DenyAll.shared, isAnonymous: ACLToken.isAnonymous(secret: token))
    }
    return Exchange(
      response, resources, api: api, request: admitted.request, token: token, permissions: permissions,
      resolvedToken: resolvedToken,
      permissionsWereChecked: isChecked, serversAuthorize: serversAuthorize,
      endpoint: router.endpoints[admitted.endpoint], route: admitted.route, calls: calls[admitted.endpoint])
  }

  /// Chooses the request's namespace and partition. Each comes from the first source that specifies it: the body, then
  /// the parameters or headers, then the token.
  private func chooseScope(of admitted: inout AdmittedRequest, token: String) throws(HTTPError) {
    let level = admitted.route.level
    if level == .datacenter { return }
    var named = admitted.askedScope
    let path = router.endpoints[admitted.endpoint].path
    // Skip other kinds of body: a KV value is not a record, and each operation of a transaction names its own scope.
    if admitted.route.bodyLimit == .standard, admitted.request.body.readableBytes > 0,
      let body = try? admitted.request.json(), body.object != nil
    {
      named = try Namespaces.asked(inBody: body, skipsExpressions: path.hasPrefix("/v1/query")).completed(by: named)
    }
    if level == .partition { named.namespace = Scope.defaultName }
    // Servers configure catalog-registered proxies of any partition.
    let isOfCatalog = path == "/v1/agent/connect/proxy/" && admitted.request.query.has("node-name")
    if path.hasPrefix("/v1/agent/"), level != .partition, !isOfCatalog {
      if let other = named.partition, other != api.ownScope.partition {
        throw .badRequest(
          """
          This agent is in partition \(api.ownScope.partition.goQuoted); send the request to an agent in \
          \(other.goQuoted), or omit the partition
          """)
      }
      named.partition = api.ownScope.partition
    }
    var permissions: TokenPermissions?
    if infersScope(admitted) {
      let failsLikeRead = router.endpoints[admitted.endpoint].traits.contains(.metaOnFailure)
      let resolved = ResolvedToken(
        resolver: api.resolver, token: token, in: .default, unknownToken: admitted.route.unknownToken,
        failsLikeRead: failsLikeRead)
      permissions = try resolved.permissions()
    }

    let ownScope = permissions?.authorizer.ownScope ?? .default
    let scope = Scope(namespace: named.namespace, partition: named.partition, token: ownScope, agent: api.ownScope)
    if scope.isAllNamespaces, level != .namespaceOrAll {
      throw .badRequest("This route works on one namespace at a time; name a namespace instead of *")
    }
    admitted.request.options.scope = scope
    if let permissions, !scope.isAllNamespaces {
      admitted.request.options.mayStream = !permissions.in(scope).isOutsider
    }
    if !scope.isDefault { admitted.observer?.audited?.chose(scope) }
    admitted.request.namesScope = named.namespace != nil
    admitted.request.acceptsNamespaces = true
  }

  private func infersScope(_ admitted: AdmittedRequest) -> Bool {
    if case .open = admitted.route.authorization { return false }
    return api.hasTenancy && !api.isOpen && admitted.route.level != .datacenter
  }

  /// The request's token, if this agent authorizes the route.
  private func resolvedToken(of token: String, for admitted: AdmittedRequest) -> ResolvedToken? {
    if api.isOpen { return nil }
    switch admitted.route.authorization {
    case .open, .servers: return nil
    case .requires, .handler: break
    }
    // The agent belongs to a partition, and so does the data that its own routes return.
    let scope = admitted.route.level == .datacenter ? api.ownScope : admitted.request.scope
    return ResolvedToken(
      resolver: api.resolver, token: token, in: scope, unknownToken: admitted.route.unknownToken,
      failsLikeRead: router.endpoints[admitted.endpoint].traits.contains(.metaOnFailure))
  }

  /// The request's token, if it must be resolved before the request can continue.
  func unresolvedToken(of admitted: AdmittedRequest) -> String? {
    if api.isOpen { return nil }
    switch admitted.route.authorization {
    case .open, .servers: guard infersScope(admitted) else { return nil }
    case .requires, .handler: break
    }
    let token = admitted.request.token ?? api.settings.defaultToken()
    return api.resolver.knows(token) ? nil : token
  }

  /// The one point through which every request reaches its endpoint.
  func run(_ admitted: inout AdmittedRequest, _ exchange: Exchange) {
    do throws(HTTPError) {
      if case .requires(let permission) = admitted.route.authorization,
        let permission = permission(api, admitted.request)
      {
        let isAcross = admitted.request.scope.isAllNamespaces
        // The servers check `acl:read` in each namespace. Any other permission is required in the default namespace.
        if !isAcross || permission != .aclRead {
          let permissions =
            isAcross ? exchange.permissions.in(admitted.request.scope.defaultNamespace) : exchange.permissions
          if let refusal = permissions.refusal(of: permission) { return exchange.failRead(refusal) }
          if !isAcross { exchange.needs(permission) }
        }
      }
      try admitted.route.handler(api, &admitted.request, exchange)
      // The result of a write is not authorized again: the client was allowed to make it.
      if admitted.request.method.isSafe { exchange.returned(authorizesInHandler: admitted.route.isAuthorizedByHandler) }
    } catch {
      if error.isFromRead { exchange.failRead(error) } else { exchange.fail(error) }
    }
  }
}
