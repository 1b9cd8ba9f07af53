import Model
import NIOCore

/// A request on its way through the proxy: its attempts, its time limits, and its response on the way back.
final class Exchange: StreamDelegate {
  /// Bytes of a request that are kept for retries and mirrors. Longer ones get neither.
  static let replayMax = 256 << 10
  /// How often a request is tried again that no instance has seen, whatever its route says.
  static let harmlessRetries = 2

  private let worker: Worker
  private let origin: any Origin
  private let passage: Passage
  /// Nil once it has ended.
  private var caller: (any Stream)?
  private var plan: Plan?
  private var attempt: Attempt?
  private var retries = 0

  /// The request so far, unless it has become too long.
  private var replay: [Part] = []
  private var replaySize = 0
  private var canReplay = true
  private var isRequestComplete = false
  private var isCallerCongested = false

  private var deadline = NIODeadline.distantFuture
  private var tryDeadline = NIODeadline.distantFuture
  private var timer: Scheduled<Void>?
  private var usedAt: NIODeadline

  init(_ caller: any Stream, from origin: any Origin, _ worker: Worker) {
    (self.caller, self.origin, self.worker, usedAt) = (caller, origin, worker, worker.second)
    passage = Passage(worker.loop.now)
    passage.isHTTP2 = caller.isHTTP2
  }

  // MARK: The request

  func received(_ part: Part) {
    guard let caller else { return }
    usedAt = worker.second
    passage.bytesReceived += part.size
    if case .head(let head, _) = part {
      passage.request = head
      switch origin.admit(head, passage) {
      case .refused(let failure): return fail(failure)
      case .answered(let response): return relay(.head(response, ends: true))
      case .routed(let found):
        plan = found
        origin.began(self, passage)
      }
      if !part.ends, head.headers["expect"]?.asciiLowercased == "100-continue" {
        head.headers["expect"] = nil
        caller.send(.head(Head(status: 100), ends: false))
      }
    }
    guard let plan else { return }
    keep(part)
    // Time limits begin when the request is complete: a slow upload is not the fault of the instance.
    if part.ends {
      isRequestComplete = true
      let now = worker.loop.now
      (deadline, tryDeadline) = (
        now + plan.route.timeout, passage.response == nil ? now + plan.tryTimeout : .distantFuture
      )
      arm(now)
      if canReplay { plan.mirror?(replay) }
    }
    if case .head = part {
      plan.target.cluster.budget.earn()
      start()
    } else {
      attempt?.stream?.send(part)
    }
  }

  private func keep(_ part: Part) {
    guard canReplay else { return }
    replay.append(part)
    // A small piece keeps more memory than its bytes.
    replaySize += part.size + 1024
    guard replaySize > Self.replayMax else { return }
    if attempt?.stream == nil { holdCaller(true) } else { (replay, canReplay) = ([], false) }
  }

  private func start() {
    guard let plan, let caller, let request = passage.request else { return }
    let now = worker.loop.now
    guard
      let (cluster, instance) = plan.target.cluster.choose(
        hash: plan.hash, avoiding: passage.instance, origin.arrival, now)
    else { return fail(.noInstance) }
    (passage.cluster, passage.instance) = (cluster, instance)
    if plan.route.rewritesHost, cluster.settings.discovery == .dns, instance.endpoint.address.isWord {
      request.authority = instance.endpoint.address
    }
    attempt = Attempt(self, cluster, instance, usesHTTP2: cluster.usesHTTP2(for: caller) && !request.isUpgrade, now)
    guard let attempt else { return fail(.overflow) }
    if retries > 0, isRequestComplete {
      tryDeadline = now + plan.tryTimeout
      arm(now)
    }
    attempt.run()
  }

  func connected(_ attempt: Attempt) {
    holdCaller(false)
    if isCallerCongested { attempt.stream?.pause(true) }
    for part in replay { attempt.stream?.send(part) }
  }

  func holdCaller(_ isHeld: Bool) { caller?.pause(isHeld) }

  // MARK: The response

  func answered(_ part: Part) {
    guard case .head(let head, _) = part, let plan else { return relay(part) }
    if retries < plan.route.retries.count, plan.route.retries.covers(head), retry(isHarmless: false) { return }
    (replay, canReplay, tryDeadline) = ([], false, .distantFuture)
    plan.target.responseChanges.apply(to: head)
    if let cookie = plan.cookie { head.headers.add("set-cookie", cookie) }
    relay(part)
    if head.isUpgrade, let near = caller as? HTTP1Server, let far = attempt?.stream as? HTTP1Client {
      attempt?.end(resetting: false)
      end()
      origin.upgraded(passage)
      Tunnel.join(near.detach(), far.detach(), passage)
    }
  }

  private func relay(_ part: Part) {
    usedAt = worker.second
    passage.bytesSent += part.size
    if case .head(let head, _) = part { passage.response = head }
    (part.ends ? end() : caller)?.send(part)
  }

  func congested(_ isCongested: Bool) {
    isCallerCongested = isCongested
    attempt?.stream?.pause(isCongested)
  }

  // MARK: Trouble

  func attemptFailed(_ failure: Failure) {
    guard let policy = plan?.route.retries else { return }
    let isSafe = ["GET", "HEAD", "OPTIONS"].contains(passage.request?.method)
    let isHarmless =
      retries < Self.harmlessRetries && (failure == .connect || failure == .refused || (failure == .stale && isSafe))
    if isHarmless || (retries < policy.count && policy.covers(failure)), retry(isHarmless: isHarmless) { return }
    fail(failure)
  }

  private func retry(isHarmless: Bool) -> Bool {
    guard canReplay, let cluster = plan?.target.cluster, worker.loop.now < deadline,
      isHarmless || cluster.budget.spend()
    else { return false }
    attempt.take()?.end(resetting: true)
    passage.cluster?.traffic.retries += 1
    tryDeadline = .distantFuture
    // Random, so that the callers of an instance that has failed do not all arrive at the next one together.
    let pause = isHarmless ? 0 : Int64.random(in: 0...min(25 << min(Int64(retries), 4), 250), using: &worker.random)
    retries += 1
    worker.loop.assumeIsolated().scheduleTask(in: .milliseconds(pause)) { self.start() }
    return true
  }

  /// Most requests end long before their limit, so a timer is set only when that is nearer than the next tick.
  private func arm(_ now: NIODeadline) {
    timer.take()?.cancel()
    let due = min(deadline, tryDeadline)
    guard due < now + .seconds(2) else { return }
    timer = worker.loop.assumeIsolated().scheduleTask(deadline: due) { [self] in
      let now = worker.loop.now
      if now < min(deadline, tryDeadline) { return arm(now) }
      if let attempt { attempt.failed(.timeout) } else { fail(.timeout) }
    }
  }

  func tick(_ now: NIODeadline) {
    if let plan, now > usedAt + plan.route.idleTimeout + Worker.tickInterval { fail(.idle) } else { arm(now) }
  }

  /// Ends a request that is no longer allowed.
  func deny() { fail(.denied) }

  /// The caller's stream has failed.
  func failed(_ failure: Failure) {
    passage.failure = failure
    end()
  }

  private func fail(_ failure: Failure) {
    passage.failure = failure
    guard let caller = end() else { return }
    guard passage.response == nil, let request = passage.request else { return caller.reset() }
    guard request.headers["content-type"]?.begins(with: "application/grpc") == true else {
      return caller.answer(request, failure.codes.http, failure.rawValue)
    }
    let head = Head(status: 200)
    head.headers = [
      "content-type": "application/grpc", "grpc-status": String(failure.codes.grpc), "grpc-message": failure.rawValue,
    ]
    caller.send(.head(head, ends: true))
  }

  @discardableResult private func end() -> (any Stream)? {
    guard let caller = caller.take() else { return nil }
    timer.take()?.cancel()
    attempt.take()?.end(resetting: true)
    passage.end = worker.loop.now
    if passage.request != nil { origin.report(passage) }
    return caller
  }
}

/// Where requests come from.
protocol Origin: AnyObject {
  var arrival: Arrival { get }
  /// Decides about a request, and makes it what the instance is to get.
  func admit(_ request: Head, _ passage: Passage) -> Admission
  /// An admitted request is under way, until it is reported.
  func began(_ exchange: Exchange, _ passage: Passage)
  /// The connection carries bytes from now on.
  func upgraded(_ passage: Passage)
  func report(_ passage: Passage)
}

enum Admission {
  case routed(Plan)
  case answered(Head)
  case refused(Failure)
}
