import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulTelemetry

/// What an endpoint does for one method.
package struct Route: Sendable {
  package typealias Handler = @Sendable (API, inout Request, Exchange) throws(HTTPError) -> Void

  /// Which right a request needs. Every route says it; the gate asks before the handler runs, and an exchange whose right was
  /// never asked for refuses to answer.
  package enum Authorisation: Sendable {
    /// None: facts that everyone may know.
    case open
    /// One that the request's path and parameters name. Nil leaves the question to the handler, as `asks` does.
    case requires(@Sendable (API, borrowing Request) -> Permission?)
    /// The handler asks `Exchange.rights`: per element of a list, or for what the body names.
    case asks
    /// The servers ask, where they carry the request out. The closure names what they will ask for, as far as the request's
    /// line tells it, for those who want it explained.
    case servers(@Sendable (API, borrowing Request) -> Permission?)

    package static let servers = Authorisation.servers { _, _ in nil }
  }

  /// How many bytes a body may have.
  package enum BodyLimit: Sendable { case standard, value, transaction, snapshot }

  /// Whether the handler asks for each thing that it shows.
  package var isAsking: Bool { if case .asks = authorisation { true } else { false } }

  package let method: HTTPMethod
  package let authorisation: Authorisation
  package let bodyLimit: BodyLimit
  /// Whether the path's `Allow` header names the method. A route that only refuses in its own words is not offered.
  package let isOffered: Bool
  package let handler: Handler
  /// What a request with a token that does not exist gets, where that is not the usual refusal.
  package let unknownToken: HTTPError?
  /// Where the time that requests take is recorded; known once the route has a path.
  package fileprivate(set) var duration: MetricSample?

  package init(
    _ method: HTTPMethod, _ authorisation: Authorisation, bodyLimit: BodyLimit = .standard, isOffered: Bool = true,
    unknownToken: HTTPError? = nil, _ handler: @escaping Handler
  ) {
    self.unknownToken = unknownToken
    self.method = method
    self.authorisation = authorisation
    self.bodyLimit = bodyLimit
    self.isOffered = isOffered
    self.handler = handler
  }
}

/// The routes of one path.
package struct Endpoint: Sendable {
  package struct Traits: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// A failed read carries the `X-Consul-…` headers of an answer from nowhere.
    package static let metaOnFailure = Traits(rawValue: 1 << 0)
    /// Answers tell how the read was made.
    package static let consistency = Traits(rawValue: 1 << 1)
    /// Namespaces and partitions are not looked at.
    package static let ignoresNamespace = Traits(rawValue: 1 << 2)
    /// Not part of the API: `http_config.block_endpoints` is not about it.
    package static let outsideAPI = Traits(rawValue: 1 << 3)
    /// Takes away what the path names, although its method does not say so.
    package static let removes = Traits(rawValue: 1 << 4)
  }

  /// A path under `/v1/`. One that ends with a slash stands for everything below it.
  package let path: String
  package let traits: Traits
  package let routes: [Route]
  /// The value of the `Allow` header.
  package let allow: String
  /// Whether operators need it to see and end an overload, so that it is never refused.
  package let isEssential: Bool

  package init(_ path: String, _ traits: Traits = [], _ routes: Route...) {
    self.path = path
    self.traits = traits
    isEssential = ["/v1/status/", "/v1/operator/", "/v1/agent/requests"].contains { path.hasPrefix($0) }
    self.routes = routes.map { route in
      var route = route
      route.duration = RouteMetrics.duration(route.method, path)
      return route
    }
    allow = (["OPTIONS"] + routes.filter(\.isOffered).map(\.method.name)).joined(separator: ",")
  }

  /// Whether a request is served on a connection beyond the limit of its address: what operators need, and what keeps locks and
  /// instances alive.
  package func outranksConnectionLimit(_ method: HTTPMethod) -> Bool {
    if method.isSafe { return isEssential }
    if method == .delete { return path == "/v1/acl/token/" }
    let checkUpdates = ["pass/", "warn/", "fail/", "update/"].map { "/v1/agent/check/" + $0 }
    return checkUpdates.contains(path) || ["/v1/session/renew/", "/v1/acl/policy/"].contains(path)
  }

  package func route(_ method: HTTPMethod) -> Route? { routes.first { $0.method == method } }
}

/// The paths of the API, in an extension beside the handlers of each.
package enum Endpoints {}
