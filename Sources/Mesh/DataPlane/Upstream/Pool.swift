import NIOCore
import ProconsulProxySpec

/// The HTTP connections of a worker to one instance, and the requests that wait for one.
final class Pool {
  private let cluster: Cluster
  private let endpoint: ProxyEndpoint
  private var idle: [HTTP1Client] = []
  private var multiplexed: [HTTP2Connection] = []
  private var waiting = CircularBuffer<Attempt>()
  private var connecting = 0
  private var open = 0
  private var isRetired = false

  init(_ cluster: Cluster, _ instance: Instance) {
    self.cluster = cluster
    endpoint = instance.endpoint
  }

  /// The attempt gets a stream or fails, now or later.
  func serve(_ attempt: Attempt) {
    if let stream = stream(for: attempt) { return attempt.begin(on: stream) }
    guard cluster.breakers.pending.add(upTo: cluster.settings.limits?.maxPendingRequests) else {
      return attempt.failed(.overflow)
    }
    waiting.append(attempt)
    dispatch()
  }

  func forget(_ attempt: Attempt) {
    guard let index = waiting.firstIndex(where: { $0 === attempt }) else { return }
    waiting.remove(at: index)
    cluster.breakers.pending.remove()
  }

  /// Connections end once they have nothing more to do.
  func retire() {
    isRetired = true
    dispatch()
  }

  private func stream(for attempt: Attempt) -> (any Stream)? {
    if attempt.usesHTTP2 { return multiplexed.first { $0.hasRoom }?.open() }
    // The one that was used last, so that the others can expire.
    while let client = idle.popLast() { if client.connection.isOpen { return client } }
    return nil
  }

  private func dispatch() {
    while let first = waiting.first, let stream = stream(for: first) {
      forget(first)
      first.begin(on: stream)
    }
    guard let first = waiting.first else { return isRetired ? drain() : () }
    while connecting < (first.usesHTTP2 ? 1 : waiting.count) {
      // Each instance may have one, or its requests would wait for connections to the others to end.
      if open + connecting > 0, cluster.breakers.connections.hasReached(cluster.settings.limits?.maxConnections) {
        // Those of the other version make room.
        if first.usesHTTP2 ? !idle.isEmpty : !multiplexed.isEmpty { drain() }
        return
      }
      connect(usesHTTP2: first.usesHTTP2)
    }
  }

  private func drain() {
    for client in idle { client.drain() }
    for client in multiplexed { client.drain() }
  }

  private func connect(usesHTTP2: Bool) {
    connecting += 1
    cluster.connect(to: endpoint) { [self] connection in
      connecting -= 1
      if let connection {
        do { try add(connection, usesHTTP2: usesHTTP2) } catch { connection.abort() }
      } else {
        // All who would have shared it, or the one for whom it was made.
        for attempt in Array(waiting.prefix(usesHTTP2 ? .max : 1)) {
          forget(attempt)
          attempt.failed(.connect)
        }
      }
      dispatch()
    }
  }

  private func add(_ connection: Connection, usesHTTP2: Bool) throws {
    open += 1
    connection.onClose.append { [self] in
      open -= 1
      idle.removeAll { $0.connection === connection }
      multiplexed.removeAll { $0.connection === connection }
      dispatch()
    }
    if usesHTTP2 {
      let client = try HTTP2Connection(connection)
      client.released = dispatch
      multiplexed.append(client)
      connection.hand(to: client)
    } else {
      let client = try HTTP1Client(connection) { [self] in
        idle.append($0)
        dispatch()
      }
      idle.append(client)
      connection.hand(to: client)
    }
  }
}
