import Logging
import NIOPosix
import ProconsulAuthorization
import ProconsulLocalAgent
import ProconsulRequests
import ProconsulTelemetry

/// # HTTPAPI
///
/// The HTTP face of an agent: it reads requests, finds their route, asks once for their authorisation, calls the servers
/// (`Backend`), the agent's own services and checks (`LocalAgent`) or the agent itself (`AgentControl`), and writes the
/// answer. It owns the conventions of the API (parameters, headers, errors) and the shapes that only the API
/// has (`Views/`). It must not know how state is stored, how servers agree, or where configuration comes from.
///
///     HTTPEngine ── APIHandler ── Gate (Router) ── endpoint ── Backend / LocalAgent / AgentControl
///          └────────── ResponseHead + JSONWriter ◂── Exchange ◂──────┘
///
/// A request is answered on the event loop that received it: no task, no actor, no intermediate objects. A blocking query
/// keeps its `Exchange` and nothing else.
package final class API: Sendable {
  package let backend: any Backend
  package let resolver: any AuthorizerResolver
  /// The agent itself: identity, members, lifecycle.
  package let control: any AgentControl
  /// The agent's own services and checks.
  package let local: LocalAgent
  private let replaceableSettings: Replaceable<HTTPSettings>
  let logger: Logger
  /// What the servers answered before, for clients that ask for it.
  package let cache: AgentCache
  /// The certificates of the agent's services.
  let leaves: LeafCertificates
  /// What would have been refused, where refusals are only noted.
  let dryRun: DryRunLedger?
  /// Finds the route of a request that somebody asks about.
  let router = Router(Endpoints.all)
  /// Whether every token may do everything: lists then need no filtering.
  let isOpen: Bool
  let audit: AuditLog?
  /// Nil admits everything.
  let overload: Overload?
  let ledger: RequestLedger

  /// - Parameters:
  ///   - cache: shared with the agent's other front ends; nil makes one.
  ///   - leaves: the same.
  package init(
    backend: any Backend, resolver: any AuthorizerResolver, control: any AgentControl, local: LocalAgent,
    settings: HTTPSettings, logger: Logger, cache: AgentCache? = nil, leaves: LeafCertificates? = nil,
    audit: AuditLog? = nil, overload: Overload? = nil
  ) {
    self.backend = backend
    self.cache = cache ?? AgentCache(backend: backend)
    self.leaves =
      leaves ?? LeafCertificates(backend: backend, on: MultiThreadedEventLoopGroup.singleton.any(), logger: logger)
    self.resolver = resolver
    self.control = control
    self.local = local
    replaceableSettings = Replaceable(settings)
    self.logger = logger
    self.audit = audit
    self.overload = overload
    ledger = RequestLedger(resolver)
    isOpen = resolver is OpenResolver
    dryRun = (resolver as? DryRunResolver)?.ledger
  }

  package var settings: HTTPSettings { _read { yield replaceableSettings.value } }

  /// For reloads of the configuration: counts from the next request on.
  package func update(_ settings: HTTPSettings) {
    if !settings.hasReloadableValues(of: self.settings) { replaceableSettings.replace(by: settings) }
  }
}
