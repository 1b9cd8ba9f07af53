import Logging
import ProconsulAuthorization
import ProconsulKernel
import ProconsulTelemetry

/// # Routes
///
/// What the routes of the HTTP API are made of: a `Route` names its permission and its handler, which reads a `Request` and
/// answers through an `Exchange`. This module owns the conventions of the API (parameters, headers, errors, lists). It knows no
/// subject, and nothing of the agent.
///
/// A request is answered on the event loop that received it: no task, no actor, no intermediate objects. A blocking query keeps
/// its `Exchange` and nothing else.

/// What handlers can reach.
package final class API: Sendable {
  package let backend: any Backend
  package let resolver: any AuthorizerResolver
  /// The name of the agent's node.
  package let nodeName: String
  /// The parts of the agent that only some routes need.
  package let components: Components
  private let replaceableSettings: Replaceable<HTTPSettings>
  package let logger: Logger
  /// What the servers answered before, for clients that ask for it.
  package let cache: AgentCache
  /// What would have been refused, where refusals are only noted.
  package let dryRun: DryRunLedger?
  /// Finds the route of a request that somebody asks about.
  package let router: Router
  /// Whether every token may do everything: lists then need no filtering.
  package let isOpen: Bool
  package let audit: AuditLog?
  /// Nil admits everything.
  package let overload: Overload?
  package let ledger: RequestLedger

  package init(
    endpoints: [Endpoint], backend: any Backend, resolver: any AuthorizerResolver, nodeName: String,
    components: Components,
    settings: HTTPSettings, logger: Logger, cache: AgentCache, audit: AuditLog?, overload: Overload?
  ) {
    router = Router(endpoints)
    self.backend = backend
    self.cache = cache
    self.resolver = resolver
    self.nodeName = nodeName
    self.components = components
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
