import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulChecks
import ProconsulKernel

extension AliasWatch {
  /// Feeds an alias check that follows another node, with blocking queries for its checks.
  func followServers(
    _ backend: any Backend, in scope: Scope, on loop: any EventLoop, token: @escaping @Sendable () -> String
  ) {
    let node = target.node
    let checks = RepeatedQuery(HealthNodeChecks(node: node), in: scope, backend: backend, on: loop, token: token) {
      [self] checks, done in
      var options = QueryOptions(in: scope, token: token())
      options.consistency = .stale
      backend.query(CatalogNodeServices(node: node), options, on: loop) { [self] result in
        guard case .success(let found) = result else { return done(false) }
        let exists = found.value?.services.contains { $0.value.id == target.serviceID } ?? false
        // Responses arrive one at a time.
        offer(AliasView(checks: checks.value.map(\.value), serviceExists: exists), version: 0)
        done(true)
      }
    }
    hold(checks)
    checks.start()
  }
}
