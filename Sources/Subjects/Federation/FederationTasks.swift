import Basics
import Logging
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore
import Synchronization

/// Publishes this datacenter's mesh gateways and replicates those of the others, while this server leads.
///
/// All federation states are written in the primary datacenter. The others keep replicas, which they need when the primary
/// itself is reached through gateways.
final class FederationTasks: LeaderTask {
  private let datacenter: String
  /// Nil in the primary datacenter.
  private let secondary: SecondaryDatacenter?
  private let store: StateStore
  private let loop: any EventLoop
  private let logger: Logger
  private let proposals: LeaderProposals
  private let copies: ReplicationRounds?
  private let publishing = Mutex<Task<Void, Never>?>(nil)

  init(
    datacenter: String, _ secondary: SecondaryDatacenter?, store: StateStore, loop: any EventLoop, logger: Logger,
    proposals: LeaderProposals
  ) {
    self.datacenter = datacenter
    self.secondary = secondary
    self.store = store
    self.loop = loop
    self.logger = logger
    self.proposals = proposals
    copies = secondary.map {
      ReplicationRounds(
        $0, of: "federation-state", in: .default, failure: "failed to replicate federation states", logger: logger)
    }
  }

  func startLeading() {
    stopLeading()
    publishing.withLock { $0 = Task { await self.publish() } }
    copies?.start { (index, token) async throws(ServerError) in try await self.copy(since: index, token: token) }
  }

  func stopLeading() {
    copies?.stop()
    publishing.withLock {
      $0?.cancel()
      $0 = nil
    }
  }

  // MARK: Publishing

  private func publish() async {
    let pace = secondary?.primary.pace ?? ReplicationPace()
    var failures = 0
    var known = store.current.federationState(of: datacenter).value?.value.meshGateways
    while !Task.isCancelled {
      let (changed, signal) = AsyncStream.makeStream(of: Never.self)
      let (nodes, isStored, watch) = watchGateways { signal.finish() }
      defer { if let watch { store.cancel(watch) } }
      // The primary forgets a datacenter that was away for long.
      if !isStored { known = nil }
      do throws(ServerError) {
        if known != nodes { try await publish(nodes) }
        known = nodes
        failures = 0
        if watch != nil { for await _ in changed {} }
      } catch {
        if Task.isCancelled { return }
        failures += 1
        logger.warning("failed to publish the mesh gateways of this datacenter", metadata: ["error": "\(error)"])
      }
      // Checks of gateways may change often.
      try? await Task.sleep(for: .nanoseconds(pace.pause(afterFailures: failures).nanoseconds))
    }
  }

  private func publish(_ gateways: [CheckServiceNode]) async throws(ServerError) {
    var state = FederationState()
    state.datacenter = datacenter
    state.meshGateways = gateways
    state.updatedAt = WallClock.now()
    guard let secondary else { return try await log(.upsert, state) }
    let call = CancellableCall<Bool>()
    _ = try await call.result { [state] completion in
      secondary.write(FederationStateApply(.upsert, state), on: self.loop, completion)
      return nil
    }
  }

  /// Not `async`, so that the task does not keep this version of the state while it waits, which may be forever.
  ///
  /// - Returns: no watch if something has changed already.
  private func watchGateways(
    _ changed: @escaping @Sendable () -> Void
  ) -> (gateways: [CheckServiceNode], isStored: Bool, watch: StateWatch?) {
    let current = store.current
    let gateways = current.meshGateways()
    let stored = current.federationState(of: datacenter)
    let watch = store.register(gateways.watch + stored.watch, seen: current) { _ in changed() }
    return (gateways.value.map { CheckServiceNode($0) }, stored.value != nil, watch)
  }

  // MARK: Replicating

  /// Waits for a change in the primary and applies it here.
  private func copy(since index: UInt64, token: Secret) async throws(ServerError) -> UInt64 {
    guard let secondary else { return index }
    var options = QueryOptions(in: .default)
    options.token = token.revealed
    options.minIndex = index
    let answer = try await secondary.answer(to: FederationStateList(), options, on: loop)
    let current = store.current
    for state in answer.value.map(\.value) {
      let own = current.federationState(of: state.datacenter).value?.value
      if own?.withoutIndexes != state.withoutIndexes { try await log(.upsert, state) }
    }
    let known = Set(answer.value.map(\.value.datacenter))
    for state in current.federationStates().value where !known.contains(state.value.datacenter) {
      try await log(.delete, state.value)
    }
    return answer.index
  }

  private func log(_ operation: FederationStateRequest.Operation, _ state: FederationState) async throws(ServerError) {
    var request = FederationStateRequest(operation, state)
    request.datacenter = datacenter
    _ = try await proposals.commit(Command(request))
  }
}

extension FederationState {
  /// The state without its Raft indexes, which differ between datacenters.
  fileprivate var withoutIndexes: FederationState {
    var state = self
    state.createIndex = 0
    state.modifyIndex = 0
    return state
  }
}
