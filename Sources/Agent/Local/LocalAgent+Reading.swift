package import Model
package import ProconsulAuthorization
import Synchronization

extension LocalAgent {
  /// The name of the agent's node.
  package var nodeName: String { node.name }
  package var datacenter: String { settings.datacenter }

  /// All services, in the byte order of their ids.
  package func services() -> [NodeService] { core.withLock { $0.state.presentServices.map(\.service) } }

  package func service(_ id: String) -> NodeService? { core.withLock { $0.state.service(id)?.service } }

  /// All checks of the node and its services, in the byte order of their ids.
  package func checks() -> [HealthCheck] { core.withLock { $0.state.presentChecks.map(\.check) } }

  package func check(_ id: String) -> HealthCheck? { core.withLock { $0.state.check(id)?.check } }

  /// A service with its health; nil if it does not exist.
  package func health(serviceID id: String) -> ServiceHealth? { core.withLock { $0.state.health(of: id) } }

  /// All services of that name with their health, in the byte order of their ids.
  package func health(serviceName name: String) -> [ServiceHealth] {
    core.withLock { core in
      core.state.presentServices.filter { $0.service.service == name }.compactMap {
        core.state.health(of: $0.service.id)
      }
    }
  }

  /// The node and services that filters of user events match.
  var eventAudience: UserEventAudience {
    UserEventAudience(node: nodeName, services: inAllNamespaces.flatMap { $0.services() }.map { ($0.service, $0.tags) })
  }

  /// The permission needed to change a service.
  ///
  /// - Throws: `unknownService`.
  package func permission(forService id: String) throws(LocalAgentError) -> Permission {
    guard let service = service(id) else { throw .unknownService(id: id) }
    return .serviceWrite(service.service)
  }

  /// The permission needed to change a check: that of its service, under its current name, or that of the node.
  ///
  /// - Throws: `unknownCheck`.
  package func permission(forCheck id: String) throws(LocalAgentError) -> Permission {
    guard let check = check(id) else { throw .unknownCheck(id: id) }
    return check.serviceID.isEmpty
      ? .nodeWrite(nodeName) : .serviceWrite(service(check.serviceID)?.service ?? check.serviceName)
  }
}
