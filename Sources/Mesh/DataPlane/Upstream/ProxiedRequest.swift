import Model
import NIOCore
import ProconsulProxySpec

/// A request and its response on their way through the proxy, with retries, timeouts and back-pressure. It is the delegate
/// of the downstream stream, and does not know which HTTP version either side speaks.
final class ProxiedRequest: StreamDelegate {
  private enum State {
    /// The filters have not decided yet.
    case new(downstream: any HTTPStream)
    /// A filter is waiting for something.
    case held(downstream: any HTTPStream, HeldRequest)
    /// Before the first try, or between two.
    case routed(downstream: any HTTPStream, ForwardingPlan)
    case forwarding(downstream: any HTTPStream, ForwardingPlan, UpstreamRequest)
    case ended
  }

  private struct Deadlines {
    let request: NIODeadline
    /// For the head of the current try's response.
    var perTry: NIODeadline

    var earliest: NIODeadline { min(request, perTry) }
  }

  let info: StreamInfo
  private let worker: Worker
  private let source: any RequestSource
  private var state: State
  private var replay = ReplayBuffer()
  private var retries = 0
  private var isDownstreamCongested = false
  /// Nil until the request is complete, because a slow upload is not the upstream's fault.
  private var deadlines: Deadlines?
  private var timer: Scheduled<Void>?
  private var lastActivity: NIODeadline

  init(downstream: any HTTPStream, source: any RequestSource, worker: Worker) {
    self.source = source
    self.worker = worker
    state = .new(downstream: downstream)
    lastActivity = worker.coarseNow
    info = StreamInfo(connection: source.connectionInfo, start: worker.loop.now)
    info.isHTTP2 = downstream.isHTTP2
  }

  private var downstream: (any HTTPStream)? {
    switch state {
    case .new(let downstream), .held(let downstream, _), .routed(let downstream, _), .forwarding(let downstream, _, _):
      downstream
    case .ended: nil
    }
  }

  private var plan: ForwardingPlan? {
    switch state {
    case .routed(_, let plan), .forwarding(_, let plan, _): plan
    case .new, .held, .ended: nil
    }
  }

  private var upstream: UpstreamRequest? {
    if case .forwarding(_, _, let upstream) = state { upstream } else { nil }
  }

  // MARK: The request

  func received(_ part: Part) {
    worker.assertInEventLoop()
    if case .ended = state { return }
    lastActivity = worker.coarseNow
    info.bytesReceived += part.bodySize
    if case .head(let request, let ends) = part {
      info.request = request
      carryOut(source.decide(request, info: info), on: request, hasBody: !ends)
    }
    var part = part
    if case .trailers(var trailers) = part {
      info.request?.removeImitations(from: &trailers)
      part = .trailers(trailers)
    }
    if case .held(let downstream, let held) = state {
      held.append(part)
      held.startIfReady()
      if held.isFull { downstream.setPaused(true) }
    } else {
      forward(part)
    }
  }

  private func forward(_ part: Part) {
    guard let plan else { return }
    buffer(part)
    if part.ends { requestEnded(plan) }
    if case .head = part {
      plan.target.cluster.retryBudget.deposit()
      startTry()
    } else {
      upstream?.stream?.send(part)
    }
  }

  private func carryOut(_ decision: RequestDecision, on request: Head, hasBody: Bool) {
    guard let downstream else { return }
    switch decision {
    case .reject(let failure):
      fail(failure)
    case .refuse(let failure, let reply):
      fail(failure, with: reply)
    case .respond(let response):
      sendDownstream(.head(response, ends: true))
    case .forward(let plan):
      state = .routed(downstream: downstream, plan)
      source.exchangeStarted(self)
      if hasBody { inviteBody(of: request) }
    case .wait(let pause, let resume):
      let held = if case .held(_, let earlier) = state { earlier } else { HeldRequest() }
      state = .held(downstream: downstream, held)
      if info.authorized != nil { source.exchangeStarted(self) }
      if hasBody, pause.wantedBodySize > 0 { inviteBody(of: request) }
      held.waiting = (pause.wantedBodySize, { [weak self] in self?.start(pause, of: request, then: resume) })
    }
  }

  private func inviteBody(of request: Head) {
    guard request.headers["expect"]?.asciiLowercased == "100-continue" else { return }
    request.headers["expect"] = nil
    downstream?.send(.head(Head(status: 100), ends: false))
  }

  private func start(
    _ pause: FilterPause, of request: Head,
    then resume: @escaping (FilterPause.Continuation, RBACPolicy?) -> RequestDecision
  ) {
    guard case .held(_, let held) = state else { return }
    pause.start(held.body, held.isComplete) { [weak self, worker] continuation in
      // In a task of its own, because the pause may end within `start`.
      worker.isolatedLoop.execute { [weak self] in
        guard let self, case .held(let downstream, _) = state else { return }
        lastActivity = worker.coarseNow
        downstream.setPaused(false)
        carryOut(resume(continuation, source.policy), on: request, hasBody: !held.isComplete)
        if case .held = state {
          held.startIfReady()
        } else {
          held.parts(after: request).forEach(forward)
        }
      }
    }
  }

  private func buffer(_ part: Part) {
    replay.append(part)
    guard replay.isOverLimit else { return }
    if upstream?.stream == nil {
      // The buffer has the only copy until there is a connection.
      downstream?.setPaused(true)
    } else {
      replay.discard()
    }
  }

  private func requestEnded(_ plan: ForwardingPlan) {
    let now = worker.loop.now
    let perTry = info.response == nil ? now + plan.perTryTimeout : .distantFuture
    deadlines = Deadlines(request: now + plan.route.timeout, perTry: perTry)
    updateTimer(now)
    if let mirror = plan.mirror, let parts = replay.parts { mirror(parts) }
  }

  private func startTry() {
    guard case .routed(let downstream, let plan) = state, let request = info.request else { return }
    let now = worker.loop.now
    guard let (cluster, instance) = plan.target.cluster.chooseInstance(hash: plan.affinity.hash, for: info, at: now)
    else {
      fail(.noHealthyUpstream)
      return
    }
    info.cluster = cluster
    info.instance = instance
    if plan.route.rewritesHost, cluster.settings.discovery == .dns, instance.endpoint.address.isVisible {
      request.authority = instance.endpoint.address
    }
    let usesHTTP2 = cluster.usesHTTP2(for: downstream) && !request.isUpgrade
    guard let upstream = UpstreamRequest(for: self, to: instance, in: cluster, usesHTTP2: usesHTTP2, at: now) else {
      fail(.overflow)
      return
    }
    state = .forwarding(downstream: downstream, plan, upstream)
    if retries > 0 {
      deadlines?.perTry = now + plan.perTryTimeout
      updateTimer(now)
    }
    upstream.start()
  }

  // MARK: Events of the upstream request

  func upstreamReady(_ request: UpstreamRequest) {
    downstream?.setPaused(false)
    if isDownstreamCongested { request.stream?.setPaused(true) }
    // Sending may fail the try, which takes its stream away.
    for part in replay.parts ?? [] { request.stream?.send(part) }
  }

  func upstreamBackPressureChanged(_ isCongested: Bool) { downstream?.setPaused(isCongested) }

  func upstreamReceived(_ part: Part) {
    guard case .head(let response, _) = part, let plan else {
      passResponse(part)
      return
    }
    let policy = plan.route.retryPolicy
    if retries < policy.maxRetries, policy.covers(response), scheduleRetry(isTransparent: false) { return }
    replay.discard()
    deadlines?.perTry = .distantFuture
    info.response = response
    applyChanges(of: plan, to: response)
    if let cookie = plan.affinity.setCookie { response.headers.add("set-cookie", cookie) }
    passResponse(part)
    if response.isUpgrade { switchToTunnel() }
  }

  func upstreamFailed(_ failure: Failure) {
    guard let policy = plan?.route.retryPolicy, let method = info.request?.method else { return }
    let isTransparent =
      retries < RetryPolicy.transparentRetriesMax && RetryPolicy.isTransparent(failure, method: method)
    let isCoveredByPolicy = retries < policy.maxRetries && policy.covers(failure)
    if isTransparent || isCoveredByPolicy, scheduleRetry(isTransparent: isTransparent) { return }
    fail(failure)
  }

  /// A transparent retry costs no budget and does not back off.
  ///
  /// - Returns: false if the request cannot be retried.
  private func scheduleRetry(isTransparent: Bool) -> Bool {
    guard case .forwarding(let downstream, let plan, let upstream) = state, replay.parts != nil else { return false }
    if let deadlines, worker.loop.now >= deadlines.request { return false }
    guard isTransparent || plan.target.cluster.retryBudget.withdraw() else { return false }
    state = .routed(downstream: downstream, plan)
    upstream.cancel()
    info.cluster?.stats.retries += 1
    deadlines?.perTry = .distantFuture
    let delay = isTransparent ? .zero : retryBackoff(afterRetries: retries, using: &worker.random)
    retries += 1
    worker.isolatedLoop.scheduleTask(in: delay) { self.startTry() }
    return true
  }

  // MARK: The response

  private func passResponse(_ part: Part) {
    guard let bridge = plan?.bridge else { return throttle(part) }
    lastActivity = worker.coarseNow
    bridge.pass(part).forEach(throttle)
  }

  private func throttle(_ part: Part) {
    guard let plan, let isIdle = plan.throttle?.isEmpty, !isIdle || part.bodySize > 0 else {
      return sendDownstream(part)
    }
    plan.throttle?.append(part)
    // The upstream has responded in time.
    if part.ends { deadlines = Deadlines(request: .distantFuture, perTry: .distantFuture) }
    if plan.throttle?.isFull == true { upstream?.stream?.setPaused(true) }
    if isIdle { scheduleRelease() }
  }

  private func scheduleRelease() {
    worker.isolatedLoop.scheduleTask(in: ResponseThrottle.interval) { [self] in
      guard let plan else { return }
      if !isDownstreamCongested { plan.throttle?.release().forEach(sendDownstream) }
      if plan.throttle?.isEmpty == false { scheduleRelease() }
      if plan.throttle?.isFull == false { upstream?.stream?.setPaused(isDownstreamCongested) }
    }
  }

  private func sendDownstream(_ part: Part) {
    guard let downstream else { return }
    lastActivity = worker.coarseNow
    info.bytesSent += part.bodySize
    if case .head(let response, _) = part { info.response = response }
    // End first: after the last part, an HTTP/1 connection goes straight on to its next request.
    if part.ends { end() }
    downstream.send(part)
  }

  private func applyChanges(of plan: ForwardingPlan, to response: Head) {
    plan.target.responseMutations.apply(to: response, of: info, on: worker)
    for edit in plan.responseEdits { edit.apply(to: response) }
  }

  private func switchToTunnel() {
    guard let server = downstream as? HTTP1Server, let client = upstream?.stream as? HTTP1Client else { return }
    upstream?.release()
    end()
    source.upgraded(by: info)
    Tunnel.join(downstream: server.detach(), upstream: client.detach(), info: info)
  }

  func backPressureChanged(_ isCongested: Bool) {
    isDownstreamCongested = isCongested
    upstream?.stream?.setPaused(isCongested)
  }

  // MARK: Timeouts

  func tick(_ now: NIODeadline) {
    if now > lastActivity + (plan?.route.idleTimeout ?? Timeouts.streamIdle) + Worker.tickInterval {
      fail(deadlines == nil ? .idleTimeout : .upstreamIdleTimeout)
    } else {
      updateTimer(now)
    }
  }

  /// Most requests end long before their deadline, so a timer is set only once that is less than two ticks away.
  private func updateTimer(_ now: NIODeadline) {
    timer.take()?.cancel()
    guard let due = deadlines?.earliest, due < now + Worker.tickInterval * 2 else { return }
    timer = worker.isolatedLoop.scheduleTask(deadline: due) { self.timerFired() }
  }

  private func timerFired() {
    let now = worker.loop.now
    if let deadlines, now < deadlines.earliest {
      updateTimer(now)
    } else if let upstream {
      upstream.failed(.timeout)
    } else {
      fail(.timeout)
    }
  }

  // MARK: Ending

  /// The downstream stream has failed.
  func failed(_ failure: Failure) {
    info.failure = failure
    end()
  }

  /// Ends the exchange with a local reply, or with a reset if the response has begun.
  func fail(_ failure: Failure, with ownReply: LocalReply? = nil) {
    worker.assertInEventLoop()
    guard let downstream else { return }
    let plan = plan
    let hasResponded = info.response != nil
    info.failure = failure
    if !hasResponded { info.response = ownReply?.head }
    end()
    if !hasResponded, let request = info.request {
      let reply = ownReply ?? LocalReply(status: failure.codes.http, body: failure.rawValue)
      if let plan { applyChanges(of: plan, to: reply.head) }
      downstream.send(reply.adapted(to: request), to: request)
    } else {
      downstream.reset()
    }
  }

  private func end() {
    if case .ended = state { return }
    let upstream = upstream
    state = .ended
    timer.take()?.cancel()
    upstream?.cancel()
    info.end = worker.loop.now
    if info.request != nil { source.streamEnded(info) }
  }
}
