import Model
import NIOCore
@testable import ProconsulBaseSubjects
import ProconsulSubjectTestSupport

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

// The clients' requests and their delivery.
extension DatacenterSimulation {
  func later(_ delay: UInt64, _ action: @escaping () -> Void) {
    scheduled += 1
    let at = clock.now + delay
    let position = agenda.firstIndex { $0.at > at } ?? agenda.endIndex
    agenda.insert((at, scheduled, action), at: position)
  }

  /// Schedules the next operation of a client.
  func resume(_ client: any SimulatedClient) {
    guard !isLoadOver || client.onlyReads else { return }
    later(UInt64.random(in: plan.pause, using: &random)) { client.turn(self) }
  }

  /// A consistent read.
  func read(_ key: String, _ done: @escaping (Outcome<Row<KVEntry>?>) -> Void) {
    send(done) { [self] server, answer in
      let store = server.machine.store
      if plan.lie == .unconfirmedReads { return answer(.success(KVGet(key: key).evaluate(store.current).value)) }
      guard server.machine.leadership.isLeading else { return answer(.failure(.noLeader)) }
      server.handle(
        .verifyLeader { [oversight] result in
          let state = store.current
          switch result {
          case .success where !oversight.isCommitted(state): answer(.failure(.noLeader))
          case .success: answer(.success(KVGet(key: key).evaluate(state).value))
          case .failure(let error): answer(.failure(ServerError(error)))
          }
        }, now: cluster.now)
    }
  }

  /// - Parameter token: nil is not checked.
  func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope = .default, token: String? = nil,
    _ done: @escaping (Outcome<Request.Reply>) -> Void
  ) {
    send(done) { [self] server, answer in
      guard answersAsLeader(server) else {
        return answer(.failure(.noLeader))
      }
      do throws(ServerError) {
        var context = context(of: server.machine).in(scope)
        if let token, let access = server.machine.access, plan.lie != .uncheckedWrites {
          context.access = RequestAuthorization(token, in: scope, access)
        }
        switch try request.authorized(context) {
        case .immediate(let reply): answer(.success(reply))
        case .command(let command, let reply):
          guard let fence = request.fence, plan.lie != .unfencedWrites,
            let stale = server.machine.fences.refusal(of: fence, in: server.machine.leaderTerm)
          else { return log(command.in(scope), at: server, reply, answer) }
          answer(.success(try reply(.value(stale))))
        // There are no simulated identity providers.
        case .asynchronous: answer(.failure(.invalid("nobody outside the cluster can be asked here")))
        }
      } catch {
        answer(.failure(error))
      }
    }
  }

  /// Logs a command as it is. The result is its index.
  func propose(_ command: Command, _ done: @escaping (Outcome<LogIndex>) -> Void) {
    send(done) { [self] server, answer in
      server.propose([command.encode()], now: cluster.now) { answer($0.map(\.index).mapError { ServerError($0) }) }
    }
  }

  /// The same without a network and without a result.
  func proposeAtLeader(_ commands: [Command]) {
    guard let leader = cluster.leaders.first, leader.pausedUntil <= cluster.now else { return }
    for command in commands {
      guard let bytes = try? LoggableCommand(command).bytes else { return report("a command cannot be logged") }
      leader.propose([bytes], now: cluster.now) { _ in }
    }
    cluster.route(leader)
  }

  /// Lets a server ask the leader for its last index.
  func connectCatchUp(of node: SimulatedNode) {
    let indexes = CatchUp.Indexes(applied: { [weak node] in node?.lastIndex ?? 0 }) { [weak self] done in
      self?.send(
        { (outcome: Outcome<LogIndex>) in if case .answered(let index) = outcome { done(index) } else { done(nil) } },
        { server, answer in
          guard server.machine.isLeader, let log = server.replica?.core.log else { return answer(.failure(.noLeader)) }
          answer(.success(log.lastIndex))
        })
    }
    node.catchUp.connect(indexes)
  }

  /// Like a `SessionCreate`, but with a deterministic id.
  func createSession(ttl: GoDuration, behavior: String, _ done: @escaping (Outcome<String>) -> Void) {
    sessionCount += 1
    let count = String(sessionCount, radix: 16)
    let id = "00000000-0000-0000-0000-" + String(repeating: "0", count: 12 - count.count) + count
    var session = Session()
    session.node = "n"
    session.ttl = ttl.description
    session.behavior = behavior
    // Sessions need a node.
    var registration = RegisterRequest()
    registration.node = "n"
    registration.address = "10.0.0.1"
    send(done) { [self] server, answer in
      guard server.machine.leadership.isLeading else { return answer(.failure(.noLeader)) }
      if server.machine.store.current.node(named: "n") == nil {
        server.propose([Command.register(registration).encode()], now: cluster.now) { _ in }
      }
      do throws(ServerError) {
        guard
          case .command(let command, let reply) = try SessionCreate(session).prepare(context(of: server.machine)),
          var request = command.as(SessionRequest.self)
        else { return answer(.failure(.rejected("a session is not created by a command"))) }
        request.session.id = id
        log(
          .session(request), at: server,
          { (result) throws(ServerError) in
            _ = try reply(result)
            return id
          }, answer)
      } catch {
        answer(.failure(error))
      }
    }
  }

  /// A stale blocking query for a key, at any server.
  ///
  /// - Parameters:
  ///   - index: the index of the previous response, 0 for the first.
  ///   - seen: the ModifyIndex in that response; nil for a missing key.
  func follow(
    _ key: String, from index: UInt64, seen: UInt64?, _ done: @escaping (Outcome<Answer<Row<KVEntry>?>>) -> Void
  ) {
    let missesChanges = plan.lie == .queriesMissingChanges && Int.random(in: 0..<4, using: &random) == 0
    // Finally at a member: removed servers receive no more changes.
    let servers = isLoadOver && !members.isEmpty ? members : cluster.running
    send(to: servers, patience: 10_000_000_000, done) { server, answer in
      server.machine.follow(key, from: index, seen: seen, missesChanges: missesChanges, answer: answer)
    }
  }

  /// The minimum lifetime that the owner of a session can rely on.
  func renewed(_ session: String, askedAt: UInt64) {
    let ttl = UInt64(LockClient.timeToLive.nanoseconds)
    oversight.renewed(session, askedAt: askedAt, ttl: plan.lie == .shortSessions ? 10 * ttl : ttl)
  }

  func isNewestLeader(_ server: Server) -> Bool {
    let term = server.replica?.core.term ?? 0
    return cluster.leaders.allSatisfy { ($0.replica?.core.term ?? 0) <= term }
  }

  func answersAsLeader(_ server: Server) -> Bool {
    plan.lie == .leadersWithoutLease ? server.machine.leadership.wasAcquired : server.machine.leadership.isLeading
  }

  private func log<Reply: Sendable>(
    _ command: Command, at server: Server, _ reply: @escaping @Sendable (CommandResult) throws(ServerError) -> Reply,
    _ answer: @escaping @Sendable (Result<Reply, ServerError>) -> Void
  ) {
    server.propose([command.encode()], now: cluster.now) { [oversight, known = oversight.toldIndex] result in
      switch result {
      // Rejected before it was appended.
      case .failure(.abortedByRestore): answer(.failure(.noLeader))
      case .failure(let error): answer(.failure(ServerError(error)))
      case .success(let applied):
        oversight.assigned(applied.index, whenTold: known)
        do throws(ServerError) {
          answer(.success(try reply(applied.result as? CommandResult ?? .done)))
        } catch {
          answer(.failure(error))
        }
      }
    }
  }

  private func context(of node: SimulatedNode) -> WriteContext {
    let now = node.now
    var context = WriteContext(
      state: node.store.current, datacenter: "dc1", sessionTTLMinimum: .seconds(1),
      renewSession: { node.leaderTasks.components.required(SessionLeaderTask.self).timers.arm($0) })
    context.clock = { now }
    context.now = node.wallClock.timestamp
    return context
  }

  /// The state of one request.
  private final class Ticket: @unchecked Sendable {
    var isOver = false
  }

  /// Sends a request to the presumed leader and returns the response; both may be lost.
  private func send<Value: Sendable>(
    _ done: @escaping (Outcome<Value>) -> Void,
    _ work: @escaping (Server, @escaping @Sendable (Result<Value, ServerError>) -> Void) -> Void
  ) {
    let leaders = cluster.leaders
    let candidates = leaders.isEmpty || Int.random(in: 0..<12, using: &random) == 0 ? cluster.servers : leaders
    send(to: candidates, patience: 1_000_000_000, done, work)
  }

  /// - Parameter patience: the client's timeout in nanoseconds.
  private func send<Value: Sendable>(
    to candidates: [Server], patience: UInt64, _ done: @escaping (Outcome<Value>) -> Void,
    _ work: @escaping (Server, @escaping @Sendable (Result<Value, ServerError>) -> Void) -> Void
  ) {
    let ticket = Ticket()
    let conclude: (Outcome<Value>) -> Void = { [self] outcome in
      if ticket.isOver { return }
      ticket.isOver = true
      openCount -= 1
      if case .answered = outcome { answered += 1 }
      if case .silence = outcome { silent += 1 }
      done(outcome)
    }
    nonisolated(unsafe) let finish = conclude  // A simulation has one thread.
    openCount += 1
    guard let server = candidates.randomElement(using: &random) else { return later(1_000_000) { conclude(.refused) } }
    later(patience) { conclude(.silence) }
    if isLost { return }
    later(anyDelay) { [self] in
      guard server.isRunning else { return conclude(.refused) }
      arrive(at: server, ticket) { [self] in
        work(server) { [self] result in
          // Often called within a step of the cluster; further work has to wait for its end.
          answers.append { [self] in
            if isLost { return }
            later(anyDelay) {
              switch result {
              case .success(let value): finish(.answered(value))
              case .failure(.noLeader): finish(.refused)
              case .failure: finish(.silence)
              }
            }
          }
        }
        cluster.route(server)
      }
    }
  }

  /// A paused server handles requests when it resumes.
  private func arrive(at server: Server, _ ticket: Ticket, _ body: @escaping () -> Void) {
    guard server.isRunning else { return }
    if server.pausedUntil > cluster.now {
      let life = server.life
      return later(server.pausedUntil.since(cluster.now)) { [self] in
        if server.life == life { arrive(at: server, ticket, body) }
      }
    }
    body()
  }

  private var isLost: Bool { Int.random(in: 0..<1000, using: &random) < cluster.network.conditions.loss / 4 }
  private var anyDelay: UInt64 { UInt64.random(in: 100_000...cluster.network.conditions.delayMax, using: &random) }
}
