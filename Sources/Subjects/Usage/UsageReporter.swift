import Basics
package import Logging
import Model
package import NIOCore
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulMeshRules

/// Sends the contents of an agent's journals to the leader, and keeps them until the leader has accepted them.
package actor UsageReporter {
  package struct Environment: Sendable {
    /// The number of agents that share the servers.
    package var agentCount: @Sendable () -> Int
    /// Whether any servers are known, and all of them accept reports. Other servers close the session when they receive
    /// an unknown method.
    package var takesReports: @Sendable () -> Bool
    /// The tokens that the agent keeps for itself and its services. It may need them at any time, so they count as used.
    package var heldTokens: @Sendable () -> [HeldToken]

    package init(
      agentCount: @escaping @Sendable () -> Int, takesReports: @escaping @Sendable () -> Bool,
      heldTokens: @escaping @Sendable () -> [HeldToken]
    ) {
      self.agentCount = agentCount
      self.takesReports = takesReports
      self.heldTokens = heldTokens
    }
  }

  /// How often the journals are emptied. In a small cluster, this is also how often the agent reports.
  private static let interval = Duration.seconds(5)
  /// The maximum number of reporting rounds per second across all agents, if each agent has something new.
  private static let roundsPerSecond = 25
  /// The pause after the servers reject a `RecordingCheck`, as those of Consul do.
  private static let refusedCheckPause = Duration.seconds(60)
  private static let backoff = Backoff(from: interval, upTo: .seconds(120))

  private let tokens: UsageJournal?
  private let calls: AuditJournal
  private let backend: any Backend
  private let environment: Environment
  private let loop: any EventLoop
  private let logger: Logger
  private var backlog: UsageBacklog
  private var checkRecordingsAt = ContinuousClock.now

  /// - Parameter tokens: nil without ACLs.
  package init(
    tokens: UsageJournal?, calls: AuditJournal, agent: String, backend: any Backend, _ environment: Environment,
    on loop: any EventLoop, logger: Logger
  ) {
    self.tokens = tokens
    self.calls = calls
    self.backend = backend
    self.environment = environment
    self.loop = loop
    self.logger = logger
    backlog = UsageBacklog(agent: agent, datacenter: backend.datacenter)
  }

  /// Runs until it is cancelled.
  package func run() async {
    var reportAt = ContinuousClock.now + pause * Double.random(in: 0...1)
    var failures = 0
    while (try? await Task.sleep(for: Self.interval * Double.random(in: 0.5...1))) != nil {
      collect()
      guard reportAt <= .now else { continue }
      if let tokens { await noteHeldTokens(in: tokens) }
      failures = await report() ? 0 : failures + 1
      reportAt = .now + pause + (failures == 0 ? .zero : Self.backoff.delay(after: failures, jitter: 0.5...1))
    }
  }

  private var pause: Duration { .seconds(environment.agentCount() / Self.roundsPerSecond) }

  /// Marks each held token as used. For tokens that are being recorded, also records the permissions that they are held
  /// for.
  private func noteHeldTokens(in journal: UsageJournal) async {
    let held = Array(Dictionary(grouping: environment.heldTokens(), by: \.secret))
    for (token, _) in held where !token.isEmpty { journal.note(token) }
    guard checkRecordingsAt <= .now, environment.takesReports() else { return }
    for start in stride(from: 0, to: held.count, by: TokenUseReport.tokensMax) {
      let batch = held[start...].prefix(TokenUseReport.tokensMax)
      let secrets = batch.map { $0.key.isEmpty ? ACLToken.anonymousSecret : Secret($0.key) }
      do throws(ServerError) {
        for ((secret, entry), since) in zip(zip(secrets, batch), try await send(RecordingCheck(tokens: secrets)))
        where !since.isUnset {
          let recording = UsageJournal.Recording(token: secret.revealed, since: since)
          for use in entry.value.flatMap(\.uses) { journal.note(use, in: recording) }
        }
      } catch {
        if case .unknownMethod = error { checkRecordingsAt = .now + Self.refusedCheckPause }
        return logger.debug("cannot query which tokens are being recorded", metadata: ["error": "\(error)"])
      }
    }
  }

  private func collect() {
    if let tokens { backlog.add(tokens.take(), at: WallClock.now()) }
  }

  /// - Returns: false if something remains unreported.
  @discardableResult
  package func report() async -> Bool {
    collect()
    guard environment.takesReports() else { return true }
    await reportBlindSpots()
    let areCallsSent = await reportCalls()
    do throws(ServerError) {
      while let report = backlog.nextTokens {
        try await send(report)
        backlog.confirm(report)
      }
      while let report = backlog.nextRecording {
        try await send(report)
        backlog.confirm(report)
      }
      return areCallsSent
    } catch {
      logger.debug("cannot report the use of tokens", metadata: ["error": "\(error)"])
      return false
    }
  }

  private func reportBlindSpots() async {
    var hasFailed = false
    for (spot, token) in calls.takeBlindSpots() where spot.until > WallClock.now() {
      do throws(ServerError) {
        if !hasFailed { try await send(BlindSpotReport(spot: spot), in: spot.destination.scope, token: token) }
      } catch {
        hasFailed = !error.isRefusal
      }
      if hasFailed { calls.note(spot, token: token) }
    }
  }

  private func reportCalls() async -> Bool {
    var hasFailed = false
    for (token, all) in calls.take() {
      for (scope, found) in Dictionary(grouping: all.all, by: \.destination.scope) {
        for start in stride(from: 0, to: found.count, by: AuditedCallReport.callsMax) {
          let report = AuditedCallReport(calls: Array(found[start...].prefix(AuditedCallReport.callsMax)))
          do throws(ServerError) {
            if !hasFailed { try await send(report, in: scope, token: token) }
          } catch {
            logger.warning("cannot report audited calls", metadata: ["error": "\(error)"])
            // Do not retry after a refusal, which the servers would only repeat.
            hasFailed = !error.isRefusal
          }
          if hasFailed { for call in report.calls { calls.note(call, token: token) } }
        }
      }
    }
    return !hasFailed
  }

  @discardableResult
  private func send<Report: WriteRequest>(_ report: Report, in scope: Scope = .default, token: String = "")
    async throws(ServerError) -> Report.Reply
  {
    if Task.isCancelled { throw .shuttingDown }
    return try await CancellableCall<Report.Reply>().result { [backend, loop] completion in
      loop.execute {
        backend.write(report, in: scope, datacenter: "", token: token, on: loop, completion)
      }
      return nil
    }
  }
}
