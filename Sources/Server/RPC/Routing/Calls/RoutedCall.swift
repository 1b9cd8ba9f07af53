import Basics
import NIOCore
import ProconsulKernel
import ProconsulServer
import ProconsulTelemetry

/// A request being routed to a server that can execute it. Held and retried while there is no leader, until it succeeds
/// or times out.
///
/// A subclass holds the request and its completion, so a call is one allocation and routing needs no generic types.
///
/// Unchecked: its mutable state is used only on its event loop. A separate object in a `NIOLoopBound` would cost each
/// call 410 instructions, and 25 for each access.
class RoutedCall: PendingQuery, ServerUser, @unchecked Sendable {
  /// How often a held request checks for a leader. A check costs one lock.
  private static var pollInterval: TimeAmount { .milliseconds(5) }
  /// The grace period for a write on a server that other calls have left. Writes cannot be resent.
  private static var writeGrace: TimeAmount { .seconds(1) }

  final let requirements: RouteRequirements
  final let backend: ClusterBackend
  final let loop: any EventLoop
  private var isOver = false
  /// When retries stop. The duration of a first attempt on this server does not count, unless the request is a blocking
  /// query.
  private var deadline = NIODeadline.distantFuture
  /// Backoff before a failed server is tried again; doubles up to the hold timeout.
  private var pause: TimeAmount
  /// Failed servers and when each may be tried again. Meanwhile a client tries the others.
  private var failed: [(destination: Destination, until: NIODeadline)] = []
  /// Servers of another datacenter that have been tried.
  private var tried: Set<String> = []
  private var current: (any PendingQuery)?
  /// The server of the current attempt, if it is remote.
  private var server: ServerUsers.Server?
  private var attempt = 0
  /// Where the latest attempt went.
  private var destination = Destination.local
  private var timer: Scheduled<Void>?

  init(_ requirements: consuming RouteRequirements, _ backend: ClusterBackend, on loop: any EventLoop) {
    self.requirements = requirements
    self.backend = backend
    self.loop = loop
    pause = .nanoseconds(backend.holdTimeout.nanoseconds / 16)
  }

  // MARK: For subclasses

  /// Makes an attempt on this agent's own server. Each attempt ends on `loop`, with `finishes(with:)` or `attemptFailed`.
  func execute(on server: ServerNode, attempt: Int) -> (any PendingQuery)? { preconditionFailure("not overridden") }

  /// Makes an attempt on another server.
  func send(to address: String, attempt: Int) -> (any PendingQuery)? { preconditionFailure("not overridden") }

  /// Passes on the final error, and releases the completion.
  ///
  /// - Parameter error: nil if the call was cancelled.
  func abandon(with error: RouteError?) { preconditionFailure("not overridden") }

  /// False for a call that another agent has made.
  var isOwn: Bool { true }

  /// The timeout of an attempt on another server; nil for the default.
  final var timeout: TimeAmount? { requirements.blockingTime.map { $0 + backend.holdTimeout } }

  /// Ends the call after a successful attempt.
  ///
  /// - Returns: false if the attempt was abandoned, so its result must be dropped.
  final func finishes(with attempt: Int) -> Bool {
    loop.assertInEventLoop()
    guard !isOver, attempt == self.attempt else { return false }
    stop()
    return true
  }

  // MARK: Attempts

  /// - Returns: nil if there is nothing to cancel.
  @discardableResult
  final func start() -> (any PendingQuery)? {
    guard loop.inEventLoop else {
      loop.execute { if !self.isOver { self.start() } }
      return self
    }
    let destination = backend.destination(of: requirements)
    if case .local = destination {
      beginAttempt(at: destination)
      return current == nil && timer == nil ? nil : self
    }
    // Requests executed here are subject to the limits of `ServerNode`.
    if let server = backend.server, !server.limiter.allows(requirements.isRead ? .read : .write, requirements.method) {
      finish(with: .local(.rateLimited(elsewhere: true)))
      return nil
    }
    if backend.isForOtherDatacenter(requirements), requirements.isRead {
      ServerMetrics.crossDatacenter.increment(requirements.datacenter)
    }
    startDeadline()
    beginAttempt(at: destination)
    return self
  }

  private func startDeadline() {
    deadline = min(deadline, (requirements.wait?.start ?? .now()) + (timeout ?? backend.holdTimeout))
  }

  private func tryNow() {
    guard !isOver else { return }
    timer = nil
    let destination = backend.destination(of: requirements, tried: tried)
    let now = NIODeadline.now()
    failed.removeAll { $0.until <= now }
    if failed.contains(where: { $0.destination == destination }) { return scheduleRetry() }
    beginAttempt(at: destination)
  }

  private func beginAttempt(at destination: Destination) {
    attempt += 1
    let attempt = attempt
    self.destination = destination
    let waiting: (any PendingQuery)?
    switch destination {
    case .refused(let error): return finish(with: .local(error))
    case .unavailable(let error):
      guard requirements.isHeldWithoutLeader, .now() < deadline else { return finish(with: .local(error)) }
      return scheduleRetry()
    case .local:
      guard let server = backend.server else { preconditionFailure("only a server executes requests itself") }
      countAttempt()
      waiting = execute(on: server, attempt: attempt)
    case .server(let address):
      countAttempt()
      wait(at: address)
      waiting = send(to: address, attempt: attempt)
    }
    // The attempt may already have ended.
    if !isOver, self.attempt == attempt, timer == nil { current = waiting }
  }

  private func countAttempt() {
    if isOwn { ServerMetrics.calls.increment() }
  }

  /// Follows `countAttempt` at most once, so that failures never outnumber calls. The agent's own limit has another counter.
  private func countFailure(_ error: RouteError) {
    if case .remote(.rateLimited) = error { return }
    if isOwn, backend.server == nil { ServerMetrics.callsFailed.increment() }
  }

  private func wait(at address: String) {
    guard !requirements.staysAtServer else { return }
    let datacenter = backend.isForOtherDatacenter(requirements) ? requirements.datacenter : ""
    let server = ServerUsers.Server(address: address, datacenter: datacenter)
    self.server = server
    backend.servers.users.add(self, at: server)
  }

  private func endAttempt() {
    current = nil
    timer?.cancel()
    timer = nil
    if let server = server.take() { backend.servers.users.remove(self, at: server) }
  }

  final func leave(server address: String) {
    loop.execute { [self] in
      guard server?.address == address else { return }
      guard requirements.isRepeatable else {
        timer = timer ?? loop.scheduleTask(in: Self.writeGrace) { self.giveUp(at: address) }
        return
      }
      current?.cancel()
      endAttempt()
      attempt += 1
      tryNow()
    }
  }

  private func giveUp(at address: String) {
    current?.cancel()
    let reason = "\(RPCError.uncertainWrite): server \(address) is unresponsive or has lost the leader"
    let error = RouteError.remote(.broken(ConnectionFailure(.timedOut, reason)))
    countFailure(error)
    finish(with: error)
  }

  private func scheduleRetry() {
    // The scheduled task retains the call: callers need not keep it.
    timer = loop.scheduleTask(in: Self.pollInterval) { self.tryNow() }
  }

  final func attemptFailed(_ attempt: Int, with error: RouteError) {
    loop.assertInEventLoop()
    guard !isOver, attempt == self.attempt else { return }
    endAttempt()
    startDeadline()
    countFailure(error)
    backend.recordFailure(error, at: destination)
    if backend.isForOtherDatacenter(requirements) { return tryAnotherRemoteServer(after: error) }
    guard requirements.isHeldWithoutLeader else { return tryAnotherServer(after: error) }
    let now = NIODeadline.now()
    guard error.allowsRetry(of: requirements, byClient: backend.server == nil), now < deadline else {
      return finish(with: error)
    }
    let jitter = TimeAmount.nanoseconds(.random(in: pause.nanoseconds / 2...pause.nanoseconds))
    failed.append((destination, min(now + jitter, deadline)))
    pause = min(pause + pause, backend.holdTimeout)
    scheduleRetry()
  }

  /// Tries each server once.
  private func tryAnotherServer(after error: RouteError) {
    failed.append((destination, .distantFuture))
    let next = backend.destination(of: requirements, tried: tried)
    guard
      error.isConnectionFailure(for: requirements) || error.serverError == .noLeader, case .server = next,
      !failed.contains(where: { $0.destination == next })
    else { return finish(with: error) }
    tryNow()
  }

  /// Retries only with another server of the other datacenter, immediately.
  private func tryAnotherRemoteServer(after error: RouteError) {
    if case .server(let address) = destination { tried.insert(address) }
    guard error.isConnectionFailure(for: requirements),
      case .server = backend.destination(of: requirements, tried: tried)
    else {
      return finish(with: error)
    }
    tryNow()
  }

  private func finish(with error: RouteError?) {
    stop()
    abandon(with: error)
  }

  private func stop() {
    isOver = true
    endAttempt()
  }

  final func cancel() {
    if loop.inEventLoop { cancelNow() } else { loop.execute { self.cancelNow() } }
  }

  private func cancelNow() {
    let current = current
    finish(with: nil)
    current?.cancel()
  }
}
