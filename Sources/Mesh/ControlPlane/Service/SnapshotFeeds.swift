import Model
package import NIOCore
package import ProconsulKernel
import ProconsulProxyConfiguration
package import ProconsulProxySpec
import Synchronization

extension ControlPlane {
  /// A blocking query for the snapshot of a proxy other than Envoy. Completes when the snapshot's hash differs
  /// from that of the request, or after `wait`. The caller has verified that the reader may act for the proxy.
  ///
  /// - Parameter completion: runs on `loop`.
  package func snapshot(
    _ request: ProxySnapshotRequest, wait: TimeAmount, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<HashedSnapshot, SnapshotPending>) -> Void
  ) -> any PendingQuery {
    let (feed, isNew) = feeds.feed(for: request) { SnapshotFeed(watches, token: request.token, pace: pace, on: loop) }
    if isNew {
      let registration = request.unregistered.map { settings.registration(of: $0, on: Node()) }
      feed.begin { changed in
        if let (node, service) = request.inCatalog { return observe(request, of: service, on: node, changed) }
        guard let registration else { return registrations.observe(request.id, in: request.scope, changed) }
        changed(registration)
        return nil
      }
    }
    if let status = request.status { note(status, feed: feed) }
    return feed.read(request, wait: wait, on: loop, completion)
  }

  /// Follows a registration in the catalog, as long as it is a proxy of that service.
  private func observe(
    _ request: ProxySnapshotRequest, of service: String, on node: String,
    _ changed: @escaping @Sendable (ProxyRegistration?) -> Void
  ) -> any PendingQuery {
    let computation = Computation(watches, token: request.token) { [self] inputs in
      registration(of: request.id, in: request.scope, on: node, from: &inputs)
    } made: { found in
      changed(found?.service.representedService == service ? found : nil)
    }
    computation.run()
    return computation
  }
}

extension Computation: PendingQuery {
  func cancel() { stop() }
}

/// The feeds of the built-in proxies. Each outlasts the pause between two requests of its proxy.
final class SnapshotFeeds: Sendable {
  private struct Key: Hashable {
    let id: String
    let scope: Scope
    let token: String
    let definition: [UInt8]?
    let node: String?
    let service: String?
  }

  private static let grace = TimeAmount.seconds(5)

  private let table = Mutex<[Key: (feed: SnapshotFeed, usedAt: NIODeadline)]>([:])

  func feed(for request: ProxySnapshotRequest, _ make: () -> SnapshotFeed) -> (feed: SnapshotFeed, isNew: Bool) {
    let key = Key(
      id: request.id, scope: request.scope, token: request.token, definition: request.unregistered?.messagePack,
      node: request.inCatalog?.node, service: request.inCatalog?.service)
    return table.withLock { table in
      let known = table[key]?.feed
      let feed = known ?? make()
      table[key] = (feed, .now())
      return (feed, known == nil)
    }
  }

  /// Stops the feeds that have had no request for a while. Called every few seconds.
  func expire(now: NIODeadline) {
    let unused = table.withLock { table in
      for (key, entry) in table where entry.feed.hasReaders { table[key]?.usedAt = now }
      let keys = table.filter { now - $0.value.usedAt > Self.grace }.keys
      return keys.compactMap { table.removeValue(forKey: $0)?.feed }
    }
    for feed in unused { feed.stop() }
  }

  func stop() {
    let all = table.withLock { exchange(&$0, with: [:]) }
    for entry in all.values { entry.feed.stop() }
  }
}
