import NIOCore

/// One try of a request at one instance. Once it has ended, its exchange hears no more of it.
final class Attempt: StreamDelegate {
  let cluster: Cluster
  let instance: Instance
  let usesHTTP2: Bool
  private(set) var stream: (any Stream)?
  /// When the request left: connecting says little about how fast an instance answers.
  private var start: NIODeadline
  private var exchange: Exchange?
  /// While it waits for a connection.
  private var pool: Pool?

  /// Nil if the cluster has all the requests that it may have.
  init?(_ exchange: Exchange, _ cluster: Cluster, _ instance: Instance, usesHTTP2: Bool, _ now: NIODeadline) {
    guard cluster.breakers.requests.add(upTo: cluster.settings.limits?.maxConcurrentRequests) else { return nil }
    (self.exchange, self.cluster, self.instance, self.usesHTTP2, start) = (exchange, cluster, instance, usesHTTP2, now)
    instance.active += 1
  }

  func run() {
    pool = cluster.pool(of: instance)
    pool?.serve(self)
  }

  func begin(on stream: any Stream) {
    (self.stream, pool, start) = (stream, nil, cluster.worker.loop.now)
    stream.delegate = self
    exchange?.connected(self)
  }

  @discardableResult func end(resetting: Bool) -> Exchange? {
    guard let exchange = exchange.take() else { return nil }
    instance.active -= 1
    cluster.breakers.requests.remove()
    pool.take()?.forget(self)
    if let stream = stream.take(), resetting { stream.reset() }
    return exchange
  }

  func received(_ part: Part) {
    if case .head(let head, _) = part {
      cluster.record(instance, succeeded: head.status < 500, since: start, cluster.worker.loop.now)
    }
    (part.ends ? end(resetting: false) : exchange)?.answered(part)
  }

  func failed(_ failure: Failure) {
    guard let exchange = end(resetting: failure == .timeout) else { return }
    if [.connect, .reset, .timeout].contains(failure) {
      cluster.record(instance, succeeded: false, since: start, cluster.worker.loop.now)
    }
    exchange.attemptFailed(failure)
  }

  func congested(_ isCongested: Bool) { exchange?.holdCaller(isCongested) }
  func tick(_ now: NIODeadline) {}
}
