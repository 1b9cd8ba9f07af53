import Model
package import NIOCore
package import ProconsulKernel

/// Event streams for the health of services, on client agents.
package protocol HealthStreams: EventStreams {
  /// Whether streaming supports a query.
  func answers(_ query: HealthServiceNodes) -> Bool
  /// Nil if the service's stream does not have the answer yet.
  func heldAnswer(to query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop) -> CachedAnswer<
    [ServiceInstance]
  >?
  /// See `CacheableQuery.staleAnswer`.
  func staleAnswer(to query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop) -> Answer<
    [ServiceInstance]
  >?
  /// - Parameter fallback: sends the query to the servers if they turn out not to support streaming.
  func read(
    _ query: HealthServiceNodes, _ options: QueryOptions, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?,
    _ completion: @escaping @Sendable (Result<CachedAnswer<[ServiceInstance]>, ServerError>) -> Void
  ) -> (any PendingQuery)?
}

extension HealthServiceNodes {
  package func heldAnswer(in views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop) -> CachedAnswer<
    [ServiceInstance]
  >? {
    guard let views = views as? any HealthStreams, views.answers(self) else { return nil }
    return views.heldAnswer(to: self, options, on: loop)
  }

  package func staleAnswer(in views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop) -> Answer<
    [ServiceInstance]
  >? {
    guard let views = views as? any HealthStreams, views.answers(self) else { return nil }
    return views.staleAnswer(to: self, options, on: loop)
  }

  package func read(
    _ views: any EventStreams, _ options: QueryOptions, on loop: any EventLoop,
    fallback: @escaping @Sendable () -> (any PendingQuery)?,
    _ completion: @escaping @Sendable (Result<CachedAnswer<[ServiceInstance]>, ServerError>) -> Void
  ) -> StreamedRead? {
    guard let views = views as? any HealthStreams, views.answers(self) else { return nil }
    return StreamedRead(pending: views.read(self, options, on: loop, fallback: fallback, completion))
  }
}

extension HealthServiceNodes {
  /// Applies the query's filters to all instances of its service.
  package func select(from instances: [ServiceInstance]) -> [ServiceInstance] {
    var result = instances
    // A server that knows nothing of peers streams its local instances.
    if !peer.isEmpty { result.removeAll { $0.node.value.peerName.isEmpty } }
    if !connect, !tags.isEmpty {
      result = result.filter { instance in
        tags.allSatisfy { tag in instance.service.value.tags.contains { $0.isSameName(as: tag) } }
      }
    }
    if !selection.nodeMeta.isEmpty {
      result = result.filter { $0.node.value.meta.contains(all: selection.nodeMeta) }
    }
    return health.apply(to: result)
  }
}
