package import Model
import Synchronization

extension LocalAgent {
  /// The sidecars that the agent must run, by id, with their tokens.
  package var managedSidecars: [ServiceName: String] {
    var tokens: [ServiceName: String] = [:]
    for agent in inAllNamespaces {
      agent.core.withLock { core in
        for entry in core.managed.compactMap({ core.state.service(SidecarRegistration.sidecarID(of: $0)) }) {
          tokens[ServiceName(entry.service.id, in: agent.scope)] = core.tokens.token(entry.token, entry.origin)
        }
      }
    }
    return tokens
  }

  /// - Parameter changed: runs on any thread when `managedSidecars` may have changed. It must not block.
  package func observeManagedSidecars(_ changed: @escaping @Sendable () -> Void) {
    core.withLock { $0.managedObserver = changed }
    for other in others { other.observeManagedSidecars(changed) }
  }
}

extension LocalAgent.Core {
  mutating func managedNotices(_ services: Set<String>) -> [@Sendable () -> Void] {
    let hadAny = !managed.isEmpty
    for id in services {
      if state.service(id)?.managedProxy?.command.isEmpty == true { managed.insert(id) } else { managed.remove(id) }
    }
    return hadAny || !managed.isEmpty ? managedObserver.map { [$0] } ?? [] : []
  }
}
