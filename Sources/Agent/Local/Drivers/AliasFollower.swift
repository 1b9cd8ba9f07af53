import Model
import NIOCore
import ProconsulChecks
import ProconsulKernel
import Synchronization

/// Delivers the health of a service or node to an alias check.
final class AliasFollower: AliasSubscription, Sendable {
  let target: AliasTarget
  private let delivery: OrderedDelivery<AliasView>
  private let query = Mutex<(any PendingQuery)?>(nil)
  private let ended: @Sendable (AliasFollower) -> Void

  init(
    _ target: AliasTarget, _ changed: @escaping @Sendable (AliasView) -> Void,
    ended: @escaping @Sendable (AliasFollower) -> Void
  ) {
    self.target = target
    self.ended = ended
    delivery = OrderedDelivery(changed)
  }

  func offer(_ view: AliasView, version: UInt64) { delivery.offer(view, version: version) }

  var isCancelled: Bool { delivery.isCancelled }

  /// Stores the query that feeds this follower, to cancel both together.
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
  /// The place of a notification among all. Later ones have greater numbers.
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
      for follower in aliases[serviceID] ?? [] { notices.append { follower.offer(view, version: version) } }
    }
    return notices
  }

  mutating func removeAlias(_ follower: AliasFollower) {
    let serviceID = follower.target.serviceID
    aliases[serviceID]?.removeAll { $0 === follower }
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
    let follower = AliasFollower(target, changed) { [weak self] follower in
      self?.core.withLock { $0.removeAlias(follower) }
    }
    let isLocal = target.node.isEmpty || target.node.lowercased() == node.name.lowercased()
    if isLocal {
      let (view, version) = core.withLock { core in
        core.aliases[target.serviceID, default: []].append(follower)
        return core.aliasView(of: target.serviceID)
      }
      follower.offer(view, version: version)
    } else {
      follower.followServers(backend, on: loop) { [weak self] in self?.tokens.node ?? "" }
    }
    return follower
  }
}
