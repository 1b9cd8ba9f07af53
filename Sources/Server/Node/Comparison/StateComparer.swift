import Logging
package import Model
import NIOCore
package import ProconsulComparison
package import ProconsulKernel
import ProconsulRaft
import ProconsulTelemetry
import Synchronization

package struct ComparisonSettings: Sendable {
  /// The time between automatic comparisons. With zero, states are compared only on request.
  package var interval = GoDuration.minutes(5)
  /// The release and commit of this program.
  package var build = Release.productVersion
  /// The file that records a suspension; nil without a data directory.
  package var file: SuspensionFile?
  /// The archives of states that repairs have replaced; nil without a data directory.
  package var replacedStates: ReplacedStates?
}

/// The leader's part in a state comparison. It logs an entry at whose index all servers hash their state, collects the
/// hashes, and logs which servers differ.
package final class StateComparer: StateComparing {
  /// Requests the hashes of the server at an address.
  package typealias Ask = @Sendable (_ address: String) async throws -> StateHashes

  private struct State {
    var raft: RaftNode?
    var ask: Ask?
    var timer: RepeatedTask?
    /// The newest round. Servers keep only their latest hashes, so each round waits for the previous round.
    var round: Task<Void, Never>?
    var lastAttempt = NIODeadline.now()
    var disputedTables: [String] = []
  }

  private let own: ComparedState
  private let settings: ComparisonSettings
  private let members: MemberTable
  private let logger: Logger
  private let state = Mutex(State())

  init(_ own: ComparedState, _ settings: ComparisonSettings, members: MemberTable, logger: Logger) {
    self.own = own
    self.settings = settings
    self.members = members
    self.logger = logger
  }

  /// The tables in which the servers differed without a majority, when this server last compared them as the leader.
  package var disputedTables: [String] { state.withLock { $0.disputedTables } }

  /// Nil until this server can reach others.
  var ask: Ask? { state.withLock { $0.ask } }

  package func connect(_ ask: @escaping Ask) { state.withLock { $0.ask = ask } }

  func start(_ raft: RaftNode, on loop: any EventLoop) {
    let period = TimeAmount.milliseconds(500)
    let timer = loop.scheduleRepeatedTask(initialDelay: period, delay: period) { [weak self] _ in self?.check() }
    state.withLock {
      $0.raft = raft
      $0.timer = timer
    }
  }

  func stop() {
    let timer = state.withLock {
      $0.raft = nil
      return $0.timer.take()
    }
    timer?.cancel()
  }

  private func check() {
    guard let raft = state.withLock({ $0.raft }) else { return }
    guard raft.isLeader else { return state.withLock { $0.disputedTables = [] } }
    // The next leader is chosen at random, so that two suspended servers do not pass the leadership back and forth.
    let others = raft.configuration.servers.voters.filter { $0.id != raft.options.id }
    if own.isSuspended { return raft.transferLeadership(to: others.randomElement()?.id) { _ in } }
    let last = max(own.lastComparison, state.withLock { $0.lastAttempt })
    guard settings.interval > .zero, (NIODeadline.now() - last).nanoseconds >= settings.interval.nanoseconds else {
      return
    }
    compare(repairing: false) { _ in }
  }

  package func compare(
    repairing: Bool, _ completion: @escaping @Sendable (Result<StateComparison, ServerError>) -> Void
  ) {
    state.withLock { state in
      state.lastAttempt = .now()
      state.round = Task { [previous = state.round, raft = state.raft, ask = state.ask] in
        await previous?.value
        guard let raft else { return completion(.failure(.shuttingDown)) }
        do throws(ServerError) {
          let round = ComparisonRound(own: own, raft: raft, members: members, ask: ask)
          let comparison = try await round.run()
          conclude(comparison, repairing: repairing ? await round.suspendedServers(of: comparison) : [], raft)
          completion(.success(comparison))
        } catch {
          completion(.failure(error))
        }
      }
    }
  }

  private func conclude(_ comparison: StateComparison, repairing: Set<ServerID>, _ raft: RaftNode) {
    if comparison.index > 0 { ServerMetrics.comparisons.increment() }
    for server in comparison.servers(.differs) {
      let fields: Logger.Metadata = [
        "node": "\(server.node)", "tables": "\(server.tables.joined(separator: ","))", "index": "\(comparison.index)",
      ]
      logger.error("a server's state differs from that of the majority", metadata: fields)
      guard repairing.contains(server.id), !own.isSuspended else { continue }
      logger.info("replacing a server's state with a snapshot", metadata: fields)
      raft.replaceState(of: server.id)
    }
    let disputed = Set(comparison.servers(.disputed).flatMap(\.tables)).sorted()
    state.withLock { $0.disputedTables = disputed }
    guard !disputed.isEmpty else { return }
    logger.error(
      "the servers' states differ, and no majority agrees",
      metadata: ["tables": "\(disputed.joined(separator: ","))", "index": "\(comparison.index)"])
  }
}
