package import Logging
import NIOPosix
import ProconsulACL
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulCA
import ProconsulHTTPServer
package import ProconsulKernel
package import ProconsulLocalAgent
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
    audit: AuditLog? = nil, overload: Overload? = nil
  ) {
    var components = Components()
    components[(any AgentControl).self] = control
    components[(any ACLServers).self] = control
    components[(any DatacenterDirectory).self] = control
    components[LocalAgent.self] = local
    components[LeafCertificates.self] =
      leaves ?? LeafCertificates(backend: backend, on: MultiThreadedEventLoopGroup.singleton.any(), logger: logger)
    self.init(
      endpoints: Endpoints.all, backend: backend, resolver: resolver, nodeName: control.nodeName,
      components: components,
      settings: settings, logger: logger, cache: cache ?? AgentCache(backend: backend), audit: audit, overload: overload
    )
  }

  /// The agent itself: identity, members, lifecycle.
  var control: any AgentControl { components.required((any AgentControl).self) }
  /// The agent's own services and checks.
  var local: LocalAgent { components.required(LocalAgent.self) }
}

extension LocalAgentError: HTTPFailure {
  package var httpError: HTTPError { HTTPError(self) }
}

extension HTTPError {
  init(_ error: LocalAgentError) {
    switch error.category {
    case .invalid: self.init(.badRequest, error.description)
    case .notFound: self.init(.notFound, error.description)
    case .refused: self.init(.internalServerError, error.description)
    }
  }
}
