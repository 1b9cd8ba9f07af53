import Model
import Synchronization

extension LocalAgent {
  /// The sidecars that the agent must run, by id, with their tokens.
  package var managedSidecars: [String: String] {
    core.withLock { core in
      core.managed.compactMap { core.state.service(SidecarRegistration.sidecarID(of: $0)) }
        .reduce(into: [:]) { $0[$1.service.id] = core.tokens.token($1.token, $1.origin) }
    }
  }

  /// - Parameter changed: runs on any thread when `managedSidecars` may have changed. It must not block.
  package func observeManagedSidecars(_ changed: @escaping @Sendable () -> Void) {
    core.withLock { $0.managedObserver = changed }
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
