import Logging
package import Model
package import ProconsulKernel
import ProconsulStore
import Synchronization

/// What raising the format needs from a server.
package protocol UpgradeHost: Sendable {
  /// This server's node name.
  var name: String { get }

  /// Why the servers are not ready for the newest format, according to gossip; nil if they are.
  var obstacle: String? { get }

  /// Like `obstacle`, but also asks each server. Gossip takes seconds to notice that one has stopped or gone back.
  func askServers() async -> String?

  /// Saves an archive of the current state on this server.
  ///
  /// - Returns: its path; "" on a server that stores nothing.
  func saveSnapshot(named name: String) async throws -> String
}

/// Gives a new cluster the newest `DataFormat`, and raises that of an existing cluster on request.
package final class FormatRaiser: LeaderTask {
  private struct State {
    var isRaising = false
    /// What this leader has proposed, and may not have applied yet.
    var proposed = DataFormat.unnumbered
  }

  private let leader: LeaderContext
  private let host: (any UpgradeHost)?
  private let duty: PersistentDuty
  private let state = Mutex(State())

  init(_ leader: LeaderContext) {
    self.leader = leader
    host = leader.components[(any UpgradeHost).self]
    duty = PersistentDuty(proposals: leader.proposals, loop: leader.loop)
  }

  private var format: DataFormat { leader.store.current.tables.format }

  /// The format that the state has once the commands proposed so far are applied.
  package var promisedFormat: DataFormat { max(format, state.withLock { $0.proposed }) }

  package func startLeading() {
    guard leader.store.current.appliedIndex == 0, host?.obstacle == nil else { return }
    state.withLock { $0.proposed = .newest }
    duty.perform { [self] in format < .newest ? [Command(FormatRaise(to: .newest))] : [] }
  }

  package func stopLeading() {
    duty.stop()
    state.withLock { $0.proposed = .unnumbered }
  }

  /// Saves a snapshot, and then raises the format to the newest. Does nothing if the state has that format.
  package func raise() async throws(ServerError) -> FinishedUpgrade {
    var outcome = FinishedUpgrade()
    outcome.format = DataFormat.newest.number
    outcome.formerFormat = format.number
    guard format < .newest else { return outcome }
    if state.withLock({ exchange(&$0.isRaising, with: true) }) {
      throw .featureUnavailable("the leader is saving a snapshot to raise the format: try again in a moment")
    }
    defer { state.withLock { $0.isRaising = false } }
    try await requireServers()
    do {
      outcome.snapshot = try await host?.saveSnapshot(named: "before-format-\(DataFormat.newest).snap") ?? ""
    } catch {
      throw .storage("the data format stays \(format), because the leader cannot save a snapshot: \(error)")
    }
    outcome.server = host?.name ?? ""
    leader.logger.info("saved a snapshot before raising the data format", metadata: ["file": "\(outcome.snapshot)"])
    // A large snapshot takes long enough for a server to go back.
    try await requireServers()
    _ = try await leader.proposals.commit(Command(FormatRaise(to: .newest)))
    return outcome
  }

  private func requireServers() async throws(ServerError) {
    if let obstacle = await host?.askServers() {
      throw .invalid("the data format stays \(format), because \(obstacle)")
    }
  }
}
