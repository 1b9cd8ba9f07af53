import Logging
import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulTelemetry

/// # Routes
///
/// The building blocks of the HTTP API. A `Route` names its permission and its handler, which reads a `Request` and
/// responds through an `Exchange`. This module implements the API's conventions (parameters, headers, errors, lists)
/// and depends on neither the subjects nor the agent.
///
/// A request is handled on the event loop that received it, without tasks or actors. A blocking query retains only its
/// `Exchange`.

/// The dependencies of handlers.
package final class API: Sendable {
  package let backend: any Backend
  package let resolver: any AuthorizerResolver
  /// The name of the agent's node.
  package let nodeName: String
  /// The parts of the agent that only some routes need.
  package let components: Components
  private let reloadableSettings: ReloadableSettings
  package let logger: Logger
  /// Serves `?cached` requests.
  package let cache: AgentCache
  /// Denials recorded under `acl.dry_run`.
  package let dryRun: DryRunLedger?
  /// Used to explain which permissions a request needs.
  package let router: Router
  /// Whether ACLs are disabled, so that lists need no filtering.
  package let isOpen: Bool
  package let hasTenancy: Bool
  /// The default namespace of the agent's partition.
  package let ownScope: Scope
  package let audit: AuditLog?
  /// Nil admits everything.
  package let overload: Overload?
  package let ledger: RequestLedger
  /// `throttles` and `callers` are nil on a client agent.
  package let throttles: ThrottleEnforcer?
  package let callers: CallerSamples?
  /// Collects token usage; nil without ACLs.
  package let usage: UsageJournal?

  package init(
    endpoints: [Endpoint], backend: any Backend, resolver: any AuthorizerResolver, nodeName: String,
    components: Components,
    settings: HTTPSettings, logger: Logger, cache: AgentCache, audit: AuditLog?, overload: Overload?,
    throttles: ThrottleEnforcer? = nil, callers: CallerSamples? = nil
  ) {
    self.throttles = throttles
    self.callers = callers
    usage = components[UsageJournal.self]
    router = Router(endpoints)
    self.backend = backend
    self.cache = cache
    self.resolver = resolver
    self.nodeName = nodeName
    self.components = components
    reloadableSettings = ReloadableSettings(settings)
    self.logger = logger
    self.audit = audit
    self.overload = overload
    ledger = RequestLedger(resolver)
    isOpen = resolver is OpenResolver
    hasTenancy = settings.hasTenancy
    ownScope = settings.scope
    dryRun = (resolver as? DryRunResolver)?.ledger
  }

  package var settings: SharedHTTPSettings { reloadableSettings.current }

  /// Applies a reloaded configuration, starting with the next request.
  package func update(_ settings: HTTPSettings) { reloadableSettings.update(to: settings) }
}
