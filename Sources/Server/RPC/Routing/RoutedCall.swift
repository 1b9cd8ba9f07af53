import NIOCore
import ProconsulKernel

/// A request being routed to a server that can execute it. Held and retried while there is no leader, until it succeeds or
/// times out.
///
/// Unchecked: every forwarded request has one, so it has to stay one allocation. Its mutable state is used on its loop
/// only.
final class RoutedCall<Value: Sendable>: PendingQuery, ServerUser, @unchecked Sendable {
  typealias Completion = @Sendable (Result<Value, RouteError>) -> Void
  typealias Local = @Sendable (@escaping @Sendable (Result<Value, ServerError>) -> Void) -> (any PendingQuery)?
  typealias Remote =
    @Sendable (
      String, @escaping @Sendable (Result<Value, RPCError>) -> Void
    ) -> (any PendingQuery)?

  /// How often a held request checks for a leader. A check costs one lock.
  private static var pollInterval: TimeAmount { .milliseconds(5) }
  /// The grace period for a write on a server that other calls have left. Writes cannot be resent.
  private static var writeGrace: TimeAmount { .seconds(1) }

  private let requirements: RouteRequirements
  private let backend: ClusterBackend
  private let loop: any EventLoop
  private let local: Local
  private let remote: Remote
  private var completion: Completion?
  private let deadline: NIODeadline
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
  private var timer: Scheduled<Void>?

  init(
    _ requirements: RouteRequirements, _ backend: ClusterBackend, on loop: any EventLoop,
    _ completion: @escaping Completion,
    local: @escaping Local, remote: @escaping Remote
  ) {
    self.requirements = requirements
    self.backend = backend
    self.loop = loop
    self.completion = completion
    self.local = local
    self.remote = remote
    pause = .nanoseconds(backend.holdTimeout.nanoseconds / 16)
    deadline = (requirements.wait?.start ?? .now()) + backend.holdTimeout + (requirements.blockingTime ?? .zero)
  }

  func start() {
    if loop.inEventLoop { tryNow() } else { loop.execute { self.tryNow() } }
  }

  /// Continues after a first attempt that was made without this object.
  func resume(after error: RouteError, at destination: Destination) {
    if loop.inEventLoop {
      attemptEnded(.failure(error), at: destination, attempt: attempt)
    } else {
      loop.execute { self.attemptEnded(.failure(error), at: destination, attempt: self.attempt) }
    }
  }

  private func tryNow() {
    guard completion != nil else { return }
    timer = nil
    let destination = backend.destination(of: requirements, tried: tried)
    let now = NIODeadline.now()
    failed.removeAll { $0.until <= now }
    if failed.contains(where: { $0.destination == destination }) { return scheduleRetry() }
    switch destination {
    case .refused(let error): finish(.failure(.local(error)))
    case .unavailable(let error):
      if requirements.isHeldWithoutLeader, now < deadline { scheduleRetry() } else { finish(.failure(.local(error))) }
    case .local:
      attempt += 1
      let attempt = attempt
      let waiting = local { [self] in attemptEnded($0.mapError { .local($0) }, at: destination, attempt: attempt) }
      track(waiting, of: attempt)
    case .server(let address):
      attempt += 1
      let attempt = attempt
      wait(at: address)
      let waiting = remote(address) { [self] in
        attemptEnded($0.mapError { .remote($0) }, at: destination, attempt: attempt)
      }
      track(waiting, of: attempt)
    }
  }

  private func track(_ waiting: (any PendingQuery)?, of attempt: Int) {
    // The attempt may already have ended.
    if completion != nil, self.attempt == attempt, timer == nil { current = waiting }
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

  func leave(server address: String) {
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
    finish(.failure(.remote(.broken(reason))))
  }

  private func scheduleRetry() {
    // The scheduled task retains the call: callers need not keep it.
    timer = loop.scheduleTask(in: Self.pollInterval) { self.tryNow() }
  }

  private func attemptEnded(_ result: Result<Value, RouteError>, at destination: Destination, attempt: Int) {
    guard completion != nil, attempt == self.attempt else { return }
    endAttempt()
    guard case .failure(let error) = result else { return finish(result) }
    backend.recordFailure(error, at: destination)
    if backend.isForOtherDatacenter(requirements) { return tryAnotherRemoteServer(after: error, at: destination) }
    guard requirements.isHeldWithoutLeader else { return tryAnotherServer(after: error, at: destination) }
    let now = NIODeadline.now()
    guard error.allowsRetry(of: requirements, byClient: backend.server == nil), now < deadline else {
      return finish(result)
    }
    let jitter = TimeAmount.nanoseconds(.random(in: pause.nanoseconds / 2...pause.nanoseconds))
    failed.append((destination, min(now + jitter, deadline)))
    pause = min(pause + pause, backend.holdTimeout)
    scheduleRetry()
  }

  /// Tries each server once.
  private func tryAnotherServer(after error: RouteError, at destination: Destination) {
    failed.append((destination, .distantFuture))
    let next = backend.destination(of: requirements, tried: tried)
    guard
      error.isConnectionFailure(for: requirements) || error.serverError == .noLeader, case .server = next,
      !failed.contains(where: { $0.destination == next })
    else { return finish(.failure(error)) }
    tryNow()
  }

  /// Retries only with another server of the other datacenter, immediately.
  private func tryAnotherRemoteServer(after error: RouteError, at destination: Destination) {
    if case .server(let address) = destination { tried.insert(address) }
    guard error.isConnectionFailure(for: requirements),
      case .server = backend.destination(of: requirements, tried: tried)
    else {
      return finish(.failure(error))
    }
    tryNow()
  }

  private func finish(_ result: Result<Value, RouteError>) {
    let completion = completion
    stop()
    completion?(result)
  }

  private func stop() {
    completion = nil
    endAttempt()
  }

  func cancel() {
    if loop.inEventLoop { cancelNow() } else { loop.execute { self.cancelNow() } }
  }

  private func cancelNow() {
    let current = current
    stop()
    current?.cancel()
  }
}
