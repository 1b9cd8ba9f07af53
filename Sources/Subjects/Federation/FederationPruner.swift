import Model
import NIOCore
import ProconsulKernel
import ProconsulStore
import Synchronization

/// The datacenters that have servers in the WAN pool, including failed ones.
package struct FederatedDatacenters: Sendable {
  let names: @Sendable () -> [String]

  package init(_ names: @escaping @Sendable () -> [String]) { self.names = names }
}

/// Deletes the federation states of datacenters that have left, while this server leads the primary.
final class FederationPruner: LeaderTask {
  /// Also before the first time: a server that has just started may not know the WAN pool yet.
  private static let interval = TimeAmount.hours(1)

  private let datacenters: FederatedDatacenters
  private let datacenter: String
  private let store: StateStore
  private let proposals: LeaderProposals
  private let loop: any EventLoop
  private let timer = Mutex<RepeatedTask?>(nil)

  init(_ datacenters: FederatedDatacenters, _ leader: LeaderContext) {
    self.datacenters = datacenters
    datacenter = leader.datacenter
    store = leader.store
    proposals = leader.proposals
    loop = leader.loop
  }

  func startLeading() {
    stopLeading()
    let task = loop.scheduleRepeatedTask(initialDelay: Self.interval, delay: Self.interval) { [self] _ in prune() }
    timer.withLock { $0 = task }
  }

  func stopLeading() { timer.withLock { $0.take() }?.cancel() }

  private func prune() {
    let present = Set(datacenters.names() + [datacenter])
    for state in store.current.federationStates().value where !present.contains(state.value.datacenter) {
      var request = FederationStateRequest(.delete, state.value)
      request.datacenter = datacenter
      proposals.propose(Command(request))
    }
  }
}
