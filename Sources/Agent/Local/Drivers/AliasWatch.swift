import Model
import NIOCore
package import ProconsulChecks
import ProconsulKernel
import Synchronization

/// Delivers the health of a service or node to an alias check.
final class AliasWatch: AliasSubscription, Sendable {
  let target: AliasTarget
  private let delivery: OrderedDelivery<AliasView>
  private let query = Mutex<(any PendingQuery)?>(nil)
  private let ended: @Sendable (AliasWatch) -> Void

  init(
    _ target: AliasTarget, _ changed: @escaping @Sendable (AliasView) -> Void,
    ended: @escaping @Sendable (AliasWatch) -> Void
  ) {
    self.target = target
    self.ended = ended
    delivery = OrderedDelivery(changed)
  }

  func offer(_ view: AliasView, version: UInt64) { delivery.offer(view, version: version) }

  var isCancelled: Bool { delivery.isCancelled }

  /// Stores the query that feeds this watch, to cancel both together.
  func hold(_ query: (any PendingQuery)?) {
    self.query.withLock { $0 = query }
    if isCancelled { query?.cancel() }
  }

  func cancel() {
    delivery.cancel()
    let query = query.withLock { query in
      defer { query = nil }
      return query
    }
    query?.cancel()
    ended(self)
  }
}

extension LocalAgent.Core {
  /// The sequence number of the next notification.
  mutating func nextNotice() -> UInt64 {
    lastNotice += 1
    return lastNotice
  }

  /// Notifications with the current health for the alias checks that follow one of `services`.
  mutating func aliasNotices(_ services: Set<String>) -> [@Sendable () -> Void] {
    // A change of the node affects all alias checks.
    let followed = services.contains("") ? Set(aliases.keys) : services.filter { aliases[$0] != nil }
    var notices: [@Sendable () -> Void] = []
    for serviceID in followed {
      let (view, version) = aliasView(of: serviceID)
      for watch in aliases[serviceID] ?? [] { notices.append { watch.offer(view, version: version) } }
    }
    return notices
  }

  mutating func removeAlias(_ watch: AliasWatch) {
    let serviceID = watch.target.serviceID
    aliases[serviceID]?.removeAll { $0 === watch }
    if aliases[serviceID]?.isEmpty == true { aliases[serviceID] = nil }
  }

  mutating func aliasView(of serviceID: String) -> (AliasView, version: UInt64) {
    let view = AliasView(
      checks: state.checksAffecting(serviceID), serviceExists: state.service(serviceID) != nil)
    return (view, nextNotice())
  }
}

extension LocalAgent: AliasSource {
  package func follow(
    _ target: AliasTarget, _ changed: @escaping @Sendable (AliasView) -> Void
  ) -> any AliasSubscription {
    let watch = AliasWatch(target, changed) { [weak self] watch in
      self?.core.withLock { $0.removeAlias(watch) }
    }
    let isLocal = target.node.isEmpty || target.node.lowercased() == node.name.lowercased()
    if isLocal {
      let (view, version) = core.withLock { core in
        core.aliases[target.serviceID, default: []].append(watch)
        return core.aliasView(of: target.serviceID)
      }
      watch.offer(view, version: version)
    } else {
      watch.followServers(backend, in: scope, on: loop) { [weak self] in self?.tokens.node ?? "" }
    }
    return watch
  }
}
