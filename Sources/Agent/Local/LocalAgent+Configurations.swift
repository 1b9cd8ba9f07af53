import Logging
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulChecks
import ProconsulKernel
import Synchronization

// The central configuration that config entries add to the agent's proxies and gateways (`enable_central_service_config`).

extension LocalAgent {
  /// Fetches the central configuration of a proxy or gateway before it is registered, so that it never appears without it.
  ///
  /// - Parameter completion: runs on `loop`; receives nil if there is nothing to fetch, or if the servers do not respond in
  ///   time.
  func configuration(
    of service: NodeService, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (ServiceConfiguration?) -> Void
  ) {
    guard settings.mergesConfiguration, let query = service.configurationQuery(hasTenancy: settings.hasTenancy),
      core.withLock({ $0.state.followedConfiguration(of: service.id, query) }) == nil
    else { return completion(nil) }
    let answer = loop.makePromise(of: ServiceConfiguration?.self)
    let timer = loop.scheduleTask(in: .nanoseconds(settings.syncTimeout.nanoseconds)) { answer.succeed(nil) }
    let options = QueryOptions(in: scope, token: tokens.token(token, .api))
    let pending = backend.query(query, options, on: loop) { [logger] result in
      if case .failure(let error) = result {
        logger.warning(
          "cannot read proxy-defaults and service-defaults yet, registering with their last known values",
          metadata: ["service": "\(service.id)", "error": "\(error)"])
      }
      answer.succeed(try? result.get().value)
    }
    answer.futureResult.whenSuccess { found in
      timer.cancel()
      pending?.cancel()
      completion(found)
    }
  }

  /// Starts watching the central configuration of added `services`, and stops watching that of removed ones.
  func followConfigurations(of services: Set<String>, _ core: inout Core) -> [@Sendable () -> Void] {
    guard settings.mergesConfiguration, !core.isStopped else { return [] }
    var notices: [@Sendable () -> Void] = []
    for id in services {
      let query = core.state.service(id)?.configurationQuery
      let old = core.configurations[id]
      guard query != old?.query else { continue }
      if let old { notices.append { old.cancel() } }
      let new = query.map { query in
        RepeatedQuery(
          query, in: scope, backend: backend, on: loop, token: { [weak self] in self?.token(ofService: id) ?? "" }
        ) {
          [weak self] answer, done in
          self?.configure(id, query, answer.value)
          done(true)
        }
      }
      core.configurations[id] = new
      if let new { notices.append { new.start() } }
    }
    return notices
  }

  private func token(ofService id: String) -> String {
    core.withLock { core in
      core.state.service(id).map { core.tokens.token($0.token, $0.origin) } ?? core.tokens.user
    }
  }

  /// Merges a response into the service and persists it for the next start.
  private func configure(_ id: String, _ query: ServiceConfigurationGet, _ configuration: ServiceConfiguration) {
    guard core.withLock({ $0.state.followedConfiguration(of: id, query) }) != configuration else { return }
    perform(on: loop) { [logger] result in
      guard case .failure(let error) = result else { return }
      logger.warning("failed to store central configuration", metadata: ["service": "\(id)", "error": "\(error)"])
    } _: { [self] () throws(LocalAgentError) in
      let isKnown = try change { (core) throws(LocalAgentError) in
        guard core.configurations[id]?.query == query else { return false }
        core.state.configure(service: id, with: configuration)
        return true
      }
      guard isKnown else { return [] }
      updateExposedChecks()
      try keep(configuration, ofService: id)
      return []
    }
  }
}

extension LocalState {
  /// The central configuration of a service, if it was fetched with this request.
  func followedConfiguration(of id: String, _ query: ServiceConfigurationGet) -> ServiceConfiguration? {
    service(id).flatMap { $0.configurationQuery == query ? $0.configuration : nil }
  }

  /// Merges the central configuration into a service again.
  mutating func configure(service id: String, with configuration: ServiceConfiguration) {
    let revision = nextRevision()
    withService(id) { [hasTenancy] entry in
      entry.configuration = configuration
      var merged = entry.service
      merged.proxy = entry.definedProxy
      merged.merge(configuration, hasTenancy: hasTenancy)
      guard merged != entry.service else { return }
      entry.service = merged
      entry.sync.isInSync = false
      entry.sync.revision = revision
    }
  }
}
