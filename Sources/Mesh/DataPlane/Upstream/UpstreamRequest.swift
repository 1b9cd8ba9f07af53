import Model
import NIOCore
import ProconsulProxySpec

/// One try of a request at one instance. Once it has ended, its exchange gets no more events from it.
final class UpstreamRequest: StreamDelegate {
  private enum State {
    /// Waiting for the pool to provide a stream.
    case pending(ProxiedRequest, ConnectionPool)
    case active(ProxiedRequest, any HTTPStream)
    case ended
  }

  let usesHTTP2: Bool
  private let cluster: Cluster
  private let instance: Instance
  private var state: State
  /// Reset when the request is sent, because the time to connect says little about an instance's latency.
  private var startedAt: NIODeadline
  /// Whether the outcome depends on the gRPC status in the trailers.
  private var awaitsStatus = false

  /// Nil if the cluster has reached `MaxConcurrentRequests`.
  init?(for exchange: ProxiedRequest, to instance: Instance, in cluster: Cluster, usesHTTP2: Bool, at now: NIODeadline)
  {
    guard cluster.breakers.requests.acquire(limit: cluster.settings.limits?.maxConcurrentRequests) else { return nil }
    self.cluster = cluster
    self.instance = instance
    self.usesHTTP2 = usesHTTP2
    state = .pending(exchange, cluster.pool(for: instance))
    startedAt = now
    instance.activeCount += 1
  }

  var stream: (any HTTPStream)? {
    if case .active(_, let stream) = state { stream } else { nil }
  }

  private var exchange: ProxiedRequest? {
    switch state {
    case .pending(let exchange, _), .active(let exchange, _): exchange
    case .ended: nil
    }
  }

  func start() {
    if case .pending(_, let pool) = state { pool.requestStream(for: self) }
  }

  /// Called by the pool.
  func attach(to stream: any HTTPStream) {
    guard case .pending(let exchange, _) = state else { return }
    state = .active(exchange, stream)
    startedAt = cluster.worker.loop.now
    stream.delegate = self
    exchange.upstreamReady(self)
  }

  /// Ends the try, and leaves its stream as it is.
  func release() {
    cluster.worker.assertInEventLoop()
    let previous = Swift.exchange(&state, with: .ended)
    if case .ended = previous { return }
    instance.activeCount -= 1
    cluster.breakers.requests.release()
    if case .pending(_, let pool) = previous { pool.removePending(self) }
  }

  /// Ends the try, and resets its stream.
  func cancel() {
    let stream = stream
    release()
    stream?.reset()
  }

  func received(_ part: Part) {
    guard let exchange else { return }
    recordOutcome(part)
    if part.ends { release() }
    exchange.upstreamReceived(part)
  }

  private func recordOutcome(_ part: Part) {
    if case .head(let response, let ends) = part {
      if let outcome = Outcome(response, ends: ends) {
        cluster.record(outcome, of: instance, since: startedAt)
      } else {
        awaitsStatus = true
        let now = cluster.worker.loop.now
        instance.observe(latency: now - startedAt, at: now)
      }
    } else if awaitsStatus, part.ends {
      let code: String? = if case .trailers(let trailers) = part { trailers["grpc-status"] } else { nil }
      cluster.record(Outcome(status: code.map(GRPCStatus.httpStatus) ?? 200), of: instance, since: nil)
    }
  }

  func failed(_ failure: Failure) {
    guard let exchange else { return }
    // After any other failure, there is no live stream to reset.
    if failure == .timeout { cancel() } else { release() }
    if failure == .connectFailure || failure == .reset || failure == .malformedResponse || failure == .timeout {
      cluster.record(.gatewayFailure, of: instance, since: startedAt)
    }
    exchange.upstreamFailed(failure)
  }

  func backPressureChanged(_ isCongested: Bool) { exchange?.upstreamBackPressureChanged(isCongested) }
  func tick(_ now: NIODeadline) {}
}
