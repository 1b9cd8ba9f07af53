import Model
import NIOCore

/// A request and its response on their way through the proxy, with retries, timeouts and back-pressure. It is the delegate
/// of the downstream stream, and does not know which HTTP version either side speaks.
final class Exchange: StreamDelegate {
  private enum State {
    /// The filters have not decided yet.
    case new(downstream: any HTTPStream)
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
    case .new(let downstream), .routed(let downstream, _), .forwarding(let downstream, _, _): downstream
    case .ended: nil
    }
  }

  private var plan: ForwardingPlan? {
    switch state {
    case .routed(_, let plan), .forwarding(_, let plan, _): plan
    case .new, .ended: nil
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
    if case .head(let head, let ends) = part { runFilters(on: head, hasBody: !ends) }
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

  private func runFilters(on request: Head, hasBody: Bool) {
    guard case .new(let downstream) = state else { return }
    info.request = request
    switch source.decide(request, info: info) {
    case .reject(let failure):
      fail(failure)
    case .respond(let response):
      sendDownstream(.head(response, ends: true))
    case .forward(let plan):
      state = .routed(downstream: downstream, plan)
      source.exchangeStarted(self)
      if hasBody, request.headers["expect"]?.asciiLowercased == "100-continue" {
        request.headers["expect"] = nil
        downstream.send(.head(Head(status: 100), ends: false))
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
      sendDownstream(part)
      return
    }
    let policy = plan.route.retryPolicy
    if retries < policy.maxRetries, policy.covers(response), scheduleRetry(isTransparent: false) { return }
    replay.discard()
    deadlines?.perTry = .distantFuture
    plan.target.responseMutations.apply(to: response)
    if let cookie = plan.affinity.setCookie { response.headers.add("set-cookie", cookie) }
    sendDownstream(part)
    if response.isUpgrade { switchToTunnel() }
  }

  func upstreamFailed(_ failure: Failure) {
    guard let policy = plan?.route.retryPolicy, let method = info.request?.method else { return }
    let isTransparent =
      retries < RetryPolicy.maxTransparentRetries && RetryPolicy.isTransparent(failure, method: method)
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

  private func sendDownstream(_ part: Part) {
    guard let downstream else { return }
    lastActivity = worker.coarseNow
    info.bytesSent += part.bodySize
    if case .head(let response, _) = part { info.response = response }
    // End first: after the last part, an HTTP/1 connection goes straight on to its next request.
    if part.ends { end() }
    downstream.send(part)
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
    if let plan, now > lastActivity + plan.route.idleTimeout + Worker.tickInterval {
      fail(.idleTimeout)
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
  func fail(_ failure: Failure) {
    worker.assertInEventLoop()
    guard let downstream else { return }
    info.failure = failure
    end()
    if info.response == nil, let request = info.request {
      downstream.sendLocalReply(to: request, failure: failure)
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
