package import Logging
import Model
import NIOPosix
import ProconsulACL
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulCA
import ProconsulHTTPServer
package import ProconsulKernel
package import ProconsulLocalAgent
package import ProconsulMeshRules
package import ProconsulRoutes
package import ProconsulTelemetry

/// # HTTPAPI
///
/// An agent's HTTP API: it routes requests, checks their permissions and calls their handlers. Routes for replicated
/// state come from the subjects. Those in this module cover the agent itself (`AgentControl`), its local services and
/// checks (`LocalAgent`), the servers, and the web interface.
///
///     HTTPServer ── APIHandler ── Gate (Router) ── handler ── Backend / LocalAgent / AgentControl
///          └────────── ResponseHead + JSONWriter ◂── Exchange ◂──────┘
extension API {
  /// - Parameters:
  ///   - cache: shared with the agent's other front ends; nil creates one.
  ///   - leaves: shared in the same way; nil creates one.
  package convenience init(
    backend: any Backend, resolver: any AuthorizerResolver, control: any AgentControl, local: LocalAgent,
    settings: HTTPSettings, logger: Logger, cache: AgentCache? = nil, leaves: LeafCertificates? = nil,
    audit: AuditLog? = nil, overload: Overload? = nil, throttles: ThrottleEnforcer? = nil,
    callers: CallerSamples? = nil, usage: UsageJournal? = nil, auditedCalls: AuditJournal? = nil
  ) {
    var components = Components()
    components[(any AgentControl).self] = control
    components[(any ACLServers).self] = control
    components[(any DatacenterDirectory).self] = control
    components[(any RaftDirectory).self] = control
    components[LocalAgent.self] = local
    components[UsageJournal.self] = usage
    components[AuditJournal.self] = auditedCalls
    components[LeafCertificates.self] =
      leaves ?? LeafCertificates(backend: backend, on: MultiThreadedEventLoopGroup.singleton.any(), logger: logger)
    self.init(
      endpoints: Endpoints.all, backend: backend, resolver: resolver, nodeName: control.nodeName,
      components: components,
      settings: settings, logger: logger, cache: cache ?? AgentCache(backend: backend), audit: audit,
      overload: overload, throttles: throttles, callers: callers
    )
  }

  /// The agent itself: identity, members, lifecycle.
  var control: any AgentControl { components.required((any AgentControl).self) }
  var raft: any RaftDirectory { components.required((any RaftDirectory).self) }
  /// The agent's own services and checks.
  var local: LocalAgent { components.required(LocalAgent.self) }
}

extension LocalAgentError: HTTPFailure {
  package var httpError: HTTPError {
    if case .refusedByNamespace(let refusal) = self { return HTTPError(refusal) }
    return switch category {
    case .invalid: .badRequest(description)
    case .notFound: .notFound(description)
    case .refused: .server(description)
    }
  }
}

extension Exchange {
  /// The agent's services and checks in the request's namespace. A token that is an outsider there sees none.
  var local: LocalAgent { api.local.in(permissions.isOutsider ? nil : scope) }

  /// The local agent of each namespace that the request covers, with the token's permissions in that namespace.
  var localAgents: [(agent: LocalAgent, permissions: TokenPermissions)] {
    guard scope.isAllNamespaces else { return [(local, permissions)] }
    return api.local.inAllNamespaces.map { ($0, permissions.in($0.scope)) }.filter { !$0.permissions.isOutsider }
  }

  /// The key of an instance or check in a map. Ids are unique only within a namespace.
  func key(_ id: String, in scope: Scope) -> String {
    self.scope.isAllNamespaces && !scope.isDefaultNamespace ? "\(scope.namespace)/\(id)" : id
  }
}
