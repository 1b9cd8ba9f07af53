import Model
import NIOCore
import ProconsulProxySpec

/// A worker's HTTP connections to one instance, and the requests that are waiting for one.
final class ConnectionPool {
  private let cluster: Cluster
  private let endpoint: ProxyEndpoint
  private var idleHTTP1: [HTTP1Client] = []
  private var http2: [HTTP2Connection] = []
  private var pending = CircularBuffer<UpstreamRequest>()
  private var connectingCount = 0
  private var openCount = 0
  private var isDraining = false

  init(cluster: Cluster, endpoint: ProxyEndpoint) {
    self.cluster = cluster
    self.endpoint = endpoint
  }

  /// The request is attached to a stream or fails, now or later.
  func requestStream(for request: UpstreamRequest) {
    cluster.worker.assertInEventLoop()
    if let stream = takeStream(usesHTTP2: request.usesHTTP2) {
      request.attach(to: stream)
    } else if cluster.breakers.pendingRequests.acquire(limit: cluster.settings.limits?.maxPendingRequests) {
      pending.append(request)
      dispatch()
    } else {
      request.failed(.overflow)
    }
  }

  func removePending(_ request: UpstreamRequest) {
    guard let index = pending.firstIndex(where: { $0 === request }) else { return }
    pending.remove(at: index)
    cluster.breakers.pendingRequests.release()
  }

  /// Serves the pending requests, and closes each connection once it is idle.
  func drain() {
    isDraining = true
    dispatch()
  }

  private func takeStream(usesHTTP2: Bool) -> (any HTTPStream)? {
    if usesHTTP2 { return http2.first { $0.canOpenStream }?.openStream() }
    // The most recently used first, so that surplus connections time out.
    while let client = idleHTTP1.popLast() {
      if client.connection.isOpen { return client }
    }
    return nil
  }

  /// Assigns free streams to pending requests in order, and opens connections for the rest.
  private func dispatch() {
    while let request = pending.first, let stream = takeStream(usesHTTP2: request.usesHTTP2) {
      removePending(request)
      request.attach(to: stream)
    }
    if let request = pending.first {
      openConnections(usesHTTP2: request.usesHTTP2)
    } else if isDraining {
      drainConnections()
    }
  }

  private func openConnections(usesHTTP2: Bool) {
    let needed = usesHTTP2 ? 1 : pending.count
    while connectingCount < needed {
      // A pool's first connection is exempt from the limit. Otherwise its requests would wait for other pools to close one.
      if openCount + connectingCount > 0, cluster.hasReachedConnectionLimit {
        let hasOtherVersion = usesHTTP2 ? !idleHTTP1.isEmpty : !http2.isEmpty
        if hasOtherVersion { drainConnections() }
        return
      }
      connectingCount += 1
      ConnectAttempt.start(to: endpoint, in: cluster) { self.connectFinished($0, usesHTTP2: usesHTTP2) }
    }
  }

  private func drainConnections() {
    for client in idleHTTP1 { client.drain() }
    for client in http2 { client.drain() }
  }

  private func connectFinished(_ connection: Connection?, usesHTTP2: Bool) {
    connectingCount -= 1
    if let connection {
      do { try add(connection, usesHTTP2: usesHTTP2) } catch { connection.abort() }
    } else {
      // An HTTP/2 connection was meant for all pending requests, an HTTP/1 connection for one.
      for request in Array(pending.prefix(usesHTTP2 ? .max : 1)) {
        removePending(request)
        request.failed(.connectFailure)
      }
    }
    dispatch()
  }

  private func add(_ connection: Connection, usesHTTP2: Bool) throws {
    openCount += 1
    connection.onClose.append { [self] in
      openCount -= 1
      idleHTTP1.removeAll { $0.connection === connection }
      http2.removeAll { $0.connection === connection }
      dispatch()
    }
    if usesHTTP2 {
      let client = try HTTP2Connection(
        connection, role: .client(onStreamClosed: dispatch), maxHeadSize: Head.responseSizeMax)
      http2.append(client)
      connection.setDelegate(client)
    } else {
      let client = HTTP1Client(connection) { [self] client in
        idleHTTP1.append(client)
        dispatch()
      }
      idleHTTP1.append(client)
      connection.setDelegate(client)
    }
  }
}
