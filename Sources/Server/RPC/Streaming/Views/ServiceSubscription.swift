import Basics
import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC
import ProconsulKernel
import Synchronization

/// The subscription to one service: keeps its view current, notifies waiting queries, and resubscribes when the stream ends, at
/// another server if one failed.
final class ServiceSubscription: ServerUser, SweptEntry {
  private struct State {
    var view = HealthView()
    var waiters: [ObjectIdentifier: ViewWaiter] = [:]
    /// When the stream was lost; nil while it is open.
    var disconnectedAt: NIODeadline? = .now()
    var phase = Phase.resting
    var failures = 0
    /// The number of the current attempt. A server that was left may still answer an earlier one.
    var attempt = 0
    /// The last attempt that a server has accepted.
    var begunAttempt = 0
    /// Where the next attempt goes, instead of to the first server.
    var standby: String?
  }

  /// Receives the responses of one attempt.
  private final class Responses: GRPCResponses, Sendable {
    let subscription: ServiceSubscription
    let attempt: Int

    init(_ subscription: ServiceSubscription, attempt: Int) {
      self.subscription = subscription
      self.attempt = attempt
    }

    func begun(_ metadata: HPACKHeaders) {
      subscription.state.withLock { state in
        guard state.attempt == attempt else { return }
        state.disconnectedAt = nil
        state.begunAttempt = attempt
        state.view.streamBegan(metadata)
      }
      subscription.views.keepStandby(on: subscription.loop)
    }
    func received(_ message: ByteBuffer) { subscription.received(message, attempt: attempt) }
    func ended(_ status: GRPCStatus) { subscription.ended(status, attempt: attempt) }
  }

  private enum Phase {
    /// Not subscribed.
    case resting
    /// Waiting to resubscribe.
    case pausing(Scheduled<Void>)
    case connecting(address: String)
    case streaming(GRPCClientCall, address: String)
    case over
  }

  let key: HealthViews.Key
  private let views: HealthViews
  /// The loop for reconnecting.
  private let loop: any EventLoop
  private let state = Mutex(State())

  init(_ key: HealthViews.Key, _ views: HealthViews, on loop: any EventLoop) {
    self.key = key
    self.views = views
    self.loop = loop
  }

  // MARK: Readers

  /// The current view, if it has moved past the position.
  func result(after position: ReadPosition) -> ViewResult? {
    state.withLock { state in
      guard state.view.isComplete, position.isBehind(state.view.position) else { return nil }
      let lost = state.disconnectedAt.map { UInt64(clamping: max((.now() - $0).nanoseconds, 0) / 1_000_000_000) }
      return ViewResult(state.view, age: lost ?? 0)
    }
  }

  /// Nil while the stream is lost.
  var connectedView: ViewResult? {
    state.withLock { $0.view.isComplete && $0.disconnectedAt == nil ? ViewResult($0.view) : nil }
  }

  /// Nil unless a server is keeping the view current, with the token's present permissions.
  var currentView: ViewResult? {
    state.withLock { state in
      guard state.begunAttempt == state.attempt, state.disconnectedAt == nil, state.view.isComplete,
        !state.view.isReplacing
      else { return nil }
      return ViewResult(state.view)
    }
  }

  /// Subscribes although no query waits.
  func open() { loop.execute { self.subscribe() } }

  /// Registers a waiting query and subscribes if necessary.
  func wait(_ waiter: ViewWaiter) {
    enum Step { case wait, subscribe, answer(ViewResult), useFallback }
    let step: Step = state.withLock { state in
      if case .over = state.phase { return .useFallback }
      // The view may have changed in the meantime.
      if state.view.isComplete, waiter.position.isBehind(state.view.position) {
        return .answer(ViewResult(state.view))
      }
      state.waiters[ObjectIdentifier(waiter)] = waiter
      switch state.phase {
      case .resting: return .subscribe
      case .pausing(let pause) where !state.view.isComplete:
        // A query without any result does not wait for the backoff to end.
        pause.cancel()
        state.phase = .resting
        return .subscribe
      default: return .wait
      }
    }
    switch step {
    case .wait: break
    case .subscribe: loop.execute { self.subscribe() }
    case .answer(let result): waiter.loop.execute { waiter.finish(.success(result)) }
    case .useFallback: waiter.loop.execute { waiter.useFallback() }
    }
  }

  func forget(_ waiter: ViewWaiter) {
    state.withLock { _ = $0.waiters.removeValue(forKey: ObjectIdentifier(waiter)) }
  }

  /// Runs `body` for each waiter, once per event loop.
  private func notify(_ waiters: [ViewWaiter], _ body: @escaping @Sendable (ViewWaiter) -> Void) {
    for group in Dictionary(grouping: waiters, by: { ObjectIdentifier($0.loop) }).values {
      guard let loop = group.first?.loop else { continue }
      loop.execute { [turns = views.turns] in
        let queue = turns.queue(of: loop)
        for waiter in group { queue.run { body(waiter) } }
      }
    }
  }

  private static func takeWaiters(
    _ state: inout State, _ condition: (ViewWaiter) -> Bool = { _ in true }
  ) -> [ViewWaiter] {
    let chosen = state.waiters.values.filter(condition)
    for waiter in chosen { state.waiters[ObjectIdentifier(waiter)] = nil }
    return chosen
  }

  // MARK: The stream

  private func subscribe() {
    guard let address = state.withLock({ $0.standby.take() }) ?? views.servers.first else {
      return failed(GRPCStatus(.unavailable, ServerError.noServers.description), error: .noServers, at: nil)
    }
    let attempt: Int? = state.withLock { state in
      guard case .resting = state.phase else { return nil }
      state.phase = .connecting(address: address)
      state.attempt += 1
      return state.attempt
    }
    guard let attempt else { return }
    views.servers.users.add(self, at: ServerUsers.Server(address: address))
    views.connections.connection(to: address) { [self] result in
      switch result {
      case .success(let connection):
        connection.loop.execute { self.subscribe(on: connection, address, attempt: attempt) }
      case .failure(let status): ended(status, attempt: attempt)
      }
    }
  }

  /// Runs on the connection's loop, so that nothing arrives before it is done.
  private func subscribe(on connection: GRPCConnection, _ address: String, attempt: Int) {
    let start = state.withLock { state -> (seen: UInt64, metadata: HPACKHeaders)? in
      guard state.attempt == attempt, case .connecting = state.phase else { return nil }
      return (state.view.resumeIndex, state.view.subscribed())
    }
    guard let start else { return }
    let call = connection.call(
      SubscribeService.path(in: key.scope), request(seen: start.seen), metadata: start.metadata,
      Responses(self, attempt: attempt))
    let isOver = state.withLock { state in
      guard state.attempt == attempt else { return true }
      switch state.phase {
      case .connecting:
        state.phase = .streaming(call, address: address)
        return false
      case .over: return true
      // The call has already failed.
      default: return false
      }
    }
    if isOver { call.cancel() }
  }

  private func request(seen: UInt64) -> [UInt8] {
    var request = SubscribeRequest()
    request.topic = (key.connect ? StreamTopic.serviceHealthConnect : .serviceHealth).rawValue
    request.token = key.token
    request.index = seen
    request.datacenter = key.datacenter
    var subject = NamedSubject()
    subject.key = key.service
    subject.peerName = key.peer
    if !key.scope.isDefault {
      subject.namespace = key.scope.namespace
      subject.partition = key.scope.partition
    }
    request.namedSubject = subject
    return request.protobuf()
  }

  func leave(server address: String) {
    loop.execute { [self] in
      let call: GRPCClientCall?? = state.withLock { state in
        guard Self.address(state.phase) == address else { return nil }
        defer { state.phase = .resting }
        state.attempt += 1
        if case .streaming(let call, _) = state.phase { return call }
        return .some(nil)
      }
      guard let call else { return }
      call?.cancel()
      subscribe()
    }
  }

  private static func address(_ phase: Phase) -> String? {
    switch phase {
    case .streaming(_, let address), .connecting(let address): address
    case .resting, .pausing, .over: nil
    }
  }

  private func received(_ message: ByteBuffer, attempt: Int) {
    let event: StreamEvent
    do throws(ProtobufError) {
      event = try StreamEvent(message)
    } catch {
      let call: GRPCClientCall? = state.withLock { state in
        guard state.attempt == attempt else { return nil }
        state.view.requireSnapshot()
        if case .streaming(let call, _) = state.phase { return call }
        return nil
      }
      call?.cancel()
      return ended(GRPCStatus(.internal, "grpc: error unmarshalling response: \(error)"), attempt: attempt)
    }
    let (waiters, result) = state.withLock { state in
      let before = state.view.index
      let earlier = event.endOfSnapshot ? state.view.instances : nil
      guard state.attempt == attempt, state.view.receive(event, share: { views.rows.share($0, on: loop) }) else {
        return ([ViewWaiter](), ViewResult(instances: [], position: .start))
      }
      state.failures = 0
      state.disconnectedAt = nil
      let index = state.view.index
      // After a restore the index may be lower. Then all queries are answered.
      // So they are if the same index comes with other instances, because the token's permissions have changed.
      let isReplaced = index < before || (index == before && earlier.map { $0 != state.view.instances } == true)
      let waiters = Self.takeWaiters(&state) { index > $0.position.index || isReplaced }
      return (waiters, ViewResult(state.view))
    }
    if !waiters.isEmpty { notify(waiters) { $0.finish(.success(result)) } }
    if result.position != .start { views.report(result, of: key) }
  }

  private func ended(_ status: GRPCStatus, attempt: Int) {
    loop.execute { [self] in
      guard let address = state.withLock({ $0.attempt == attempt ? Self.address($0.phase) : nil }) else { return }
      views.servers.users.remove(self, at: ServerUsers.Server(address: address))
      failed(status, at: address)
    }
  }

  private func failed(_ status: GRPCStatus, error: ServerError? = nil, at address: String?) {
    // Only for the first attempt: the standby may be the one that keeps failing.
    var standby: String?
    switch status.code {
    case .unimplemented where key.scope.isDefault:
      views.refused()
      return end()
    case .unimplemented, .failedPrecondition: return decline()
    case .unavailable, .unknown, .internal, .deadlineExceeded:
      guard let address else { break }
      standby = state.withLock { $0.failures == 0 } ? views.standby(besides: address) : nil
      // Calls follow the streams, or the agent would need connections for both at two servers.
      if let standby { views.servers.replace(address, by: standby) } else { views.servers.failed(address) }
    default: break
    }
    let error = error ?? ServerError(status)
    let waiters: [ViewWaiter] = state.withLock { state in
      if case .over = state.phase { return [] }
      state.view.streamEnded(status)
      if state.disconnectedAt == nil { state.disconnectedAt = .now() }
      state.failures += 1
      state.standby = standby
      let delay = state.standby == nil ? pause(after: state.failures) : pauseBeforeStandby
      let pause = loop.scheduleTask(in: delay) { [weak self] () -> Void in
        self?.resume()
      }
      state.phase = .pausing(pause)
      // Queries with an existing view keep waiting; an aborted stream restarts soon.
      return state.view.isComplete || status.code == .aborted ? [] : Self.takeWaiters(&state)
    }
    // An ordinary query is held during an election, and tries other servers.
    notify(waiters) { error == .noLeader ? $0.useFallback() : $0.finish(.failure(error)) }
  }

  func endPause() { loop.execute { self.resume() } }

  private func resume() {
    let isDue = state.withLock { state in
      guard case .pausing(let pause) = state.phase else { return false }
      pause.cancel()
      state.phase = .resting
      return true
    }
    if isDue { subscribe() }
  }

  /// Short, since subscribing on an open connection costs the server little.
  private var pauseBeforeStandby: TimeAmount {
    .nanoseconds(.random(in: 0...views.settings.firstPause.nanoseconds / 2))
  }

  /// One to two times the first delay, doubled with every failure.
  private func pause(after failures: Int) -> TimeAmount {
    let longest = views.settings.longestPause
    let backoff = Backoff(from: Duration(views.settings.firstPause), upTo: Duration(longest))
    return min(TimeAmount(backoff.delay(after: failures, jitter: 1...2)), longest)
  }

  // MARK: End

  var standing: EntryStanding {
    state.withLock { state in
      if !state.waiters.isEmpty { return .inDemand }
      return state.view.isComplete ? .ordinary : .empty
    }
  }

  func end() {
    views.forget(self)
    close()
  }

  /// The servers have no stream for this namespace and token. The subscription stays for a while and sends its queries to them, so
  /// that not every query tries again.
  private func decline() {
    state.withLock { $0.view = HealthView() }
    close()
    loop.scheduleTask(in: views.settings.refusalTime) { [weak self] in
      if let self { views.forget(self) }
    }
  }

  /// Closes the stream. Waiting queries go to the servers, unless the agent is shutting down.
  private func close() {
    let (phase, waiters) = state.withLock { state in
      defer { state.phase = .over }
      return (state.phase, Self.takeWaiters(&state))
    }
    if let address = Self.address(phase) { views.servers.users.remove(self, at: ServerUsers.Server(address: address)) }
    switch phase {
    case .pausing(let pause): pause.cancel()
    case .streaming(let call, _): call.cancel()
    case .resting, .connecting, .over: break
    }
    let isShuttingDown = views.isOver
    notify(waiters) { isShuttingDown ? $0.finish(.failure(.shuttingDown)) : $0.useFallback() }
  }
}

extension ServerError {
  /// The error for queries that wait for the first response of a stream.
  init(_ status: GRPCStatus) {
    switch status.code {
    case .unavailable where status.message == ServerError.noLeader.description: self = .noLeader
    case .permissionDenied, .unauthenticated, .resourceExhausted: self = RemoteError(status.message).meaning
    default: self = .rejected(status.description)
    }
  }
}
