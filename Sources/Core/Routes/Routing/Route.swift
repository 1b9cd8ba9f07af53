import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulTelemetry

/// What an endpoint does for one method. A class, like `Endpoint`, because every request refers to one.
package final class Route: Sendable {
  package typealias Handler = @Sendable (API, inout Request, Exchange) throws(HTTPError) -> Void

  /// How a route is authorized. Every route declares this, and an exchange refuses to respond if permissions were never
  /// checked.
  package enum Authorization: Sendable {
    /// No permission is needed.
    case open
    /// The gate checks a permission derived from the path and parameters. Nil leaves the check to the handler.
    case requires(@Sendable (API, borrowing Request) -> Permission?)
    /// The handler checks `Exchange.permissions`, for each list element or for what the body names.
    case handler
    /// The servers check when they execute the request. The closure derives the permission from the request line where
    /// possible, for `/v1/acl/explain`.
    case servers(@Sendable (API, borrowing Request) -> Permission?)

    package static let servers = Authorization.servers { _, _ in nil }
  }

  /// What a route's data belongs to.
  package enum ScopeLevel: Sendable {
    /// A namespace in the request is ignored: clients add theirs to every request.
    case datacenter
    /// Only the partition in the request counts.
    case partition
    case namespace
    /// `?ns=*` reads all namespaces that the token may read.
    case namespaceOrAll
  }

  /// The route's entry in docs/reference/http-api.md.
  package struct Documentation: Sendable {
    /// One line.
    package let summary: String
    /// Placeholders for what follows a path that ends with a slash, such as `:key`.
    package let suffix: String
    /// The permissions that the route needs, such as `key:read`; empty for none.
    package let needs: String
    /// The query parameters that the route reads, apart from those that all routes share. See `UnlistedParameters` for what
    /// becomes of others.
    package let parameters: [String]
    /// Whether Consul's community edition lacks the route.
    package let isAddition: Bool

    package init(
      _ summary: String, suffix: String = "", needs: String = "", parameters: [String] = [], isAddition: Bool = false
    ) {
      self.summary = summary
      self.suffix = suffix
      self.needs = needs
      self.parameters = parameters
      self.isAddition = isAddition
    }
  }

  /// Which size limit applies to the request body.
  package enum BodyLimit: Sendable { case standard, value, transaction, snapshot }

  /// Whether the handler checks permissions itself.
  package var isAuthorizedByHandler: Bool { if case .handler = authorization { true } else { false } }

  package let method: HTTPMethod
  package let authorization: Authorization
  package let bodyLimit: BodyLimit
  package let level: ScopeLevel
  /// Whether the method appears in the `Allow` header and the reference. False for routes that only report allowed
  /// methods.
  package let isOffered: Bool
  package let handler: Handler
  package let documentation: Documentation
  /// Replaces the usual error for an unknown token.
  package let unknownToken: HTTPError?
  /// The latency metric; set once the route has a path.
  package let duration: MetricSample?

  package init(
    _ method: HTTPMethod, _ authorization: Authorization, in level: ScopeLevel, bodyLimit: BodyLimit = .standard,
    isOffered: Bool = true,
    unknownToken: HTTPError? = nil, _ handler: @escaping Handler, doc: Documentation
  ) {
    self.unknownToken = unknownToken
    self.method = method
    self.authorization = authorization
    self.bodyLimit = bodyLimit
    self.level = level
    self.isOffered = isOffered
    self.handler = handler
    documentation = doc
    duration = nil
  }

  fileprivate init(_ route: Route, at path: String) {
    unknownToken = route.unknownToken
    method = route.method
    authorization = route.authorization
    bodyLimit = route.bodyLimit
    level = route.level
    isOffered = route.isOffered
    handler = route.handler
    documentation = route.documentation
    duration = RouteMetrics.duration(route.method, path)
  }
}

/// The routes of one path.
package final class Endpoint: Sendable {
  package struct Traits: OptionSet, Sendable {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// A failed read still carries `X-Consul-…` headers, with default values.
    package static let metaOnFailure = Traits(rawValue: 1 << 0)
    /// Responses report the consistency mode.
    package static let consistency = Traits(rawValue: 1 << 1)
    /// The route forwards its query parameters to another server, which validates them.
    package static let passesQueryOn = Traits(rawValue: 1 << 2)
    /// Not part of the API, so its conventions and `http_config.block_endpoints` do not apply.
    package static let outsideAPI = Traits(rawValue: 1 << 3)
    /// Deletes what the path names, although the method is not DELETE.
    package static let removes = Traits(rawValue: 1 << 4)
    /// Operators need the endpoint's reads to diagnose an overload. They are never shed, and are exempt from the
    /// connection limit.
    package static let essentialReads = Traits(rawValue: 1 << 5)
    /// The endpoint's updates keep locks or instances alive, or stop a client. They are exempt from the connection
    /// limit.
    package static let essentialUpdates = Traits(rawValue: 1 << 6)
    /// Like `essentialUpdates`, for the method DELETE.
    package static let essentialDeletes = Traits(rawValue: 1 << 7)
    /// The endpoint does not exist on an agent without namespaces.
    package static let needsTenancy = Traits(rawValue: 1 << 8)
    /// On an agent without namespaces, a request may still name the default namespace and partition, as with Consul.
    package static let acceptsDefaultScope = Traits(rawValue: 1 << 9)
    /// A write covers everything that it does not narrow down, so it accepts no parameter that it would ignore.
    package static let sweeps = Traits(rawValue: 1 << 10)
    /// The query is a list of names, which may be longer than other queries.
    package static let takesManyNames = Traits(rawValue: 1 << 11)
  }

  /// A path under `/v1/`. With a trailing slash, it matches everything below it.
  package let path: String
  package let traits: Traits
  package let routes: [Route]
  /// The value of the `Allow` header.
  package let allow: String
  /// The names of the endpoint's `client.api.*` metrics; nil if its requests are not counted.
  let counter: CallCounters.Names?

  package init(_ path: String, _ traits: Traits = [], countedAs counter: CallCounters.Names? = nil, _ routes: Route...)
  {
    self.path = path
    self.traits = traits
    self.counter = counter
    self.routes = routes.map { Route($0, at: path) }
    allow = (["OPTIONS"] + routes.filter(\.isOffered).map(\.method.name)).joined(separator: ",")
  }

  /// Whether a request is served even if its client address exceeds the connection limit.
  package func outranksConnectionLimit(_ method: HTTPMethod) -> Bool {
    if method.isSafe { return traits.contains(.essentialReads) }
    return traits.contains(method == .delete ? .essentialDeletes : .essentialUpdates)
  }

  package func route(_ method: HTTPMethod) -> Route? { routes.first { $0.method == method } }
}

/// The paths of the API, in an extension beside the handlers of each.
package enum Endpoints {}
