import Model
import ProconsulBackendTestSupport
import ProconsulKernel

@testable import ProconsulBaseSubjects

/// What the servers know of one node.
struct NodeContent {
  var checks: [HealthCheck] = []
  var services: [String] = []
  /// What config entries say of every proxy.
  var configuration: ServiceConfiguration?

  fileprivate func reply(to query: any ReadQuery) -> Result<any Sendable, ServerError> {
    if query is HealthNodeChecks { return .success(checks.map { Row($0) }) }
    if query is ServiceConfigurationGet, let configuration { return .success(configuration) }
    guard query is CatalogNodeServices else { return .failure(.noLeader) }
    return .success(NodeServices(node: Row(Node()), services: services.map { Row(NodeService.make($0)) }))
  }
}

typealias ScriptedServers = ScriptedBackend<NodeContent>

extension ScriptedServers {
  convenience init() { self.init(NodeContent(), answersAtOnce: false) { $0.reply(to: $1.query) } }

  func set(_ checks: [HealthCheck], services: [String]) {
    change { content in
      content.checks = checks
      content.services = services
    }
  }

  func set(_ configuration: ServiceConfiguration) { change { $0.configuration = configuration } }
}
