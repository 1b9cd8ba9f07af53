import NIOCore

/// The timeouts for clients that are not in `HTTPTimeouts`, in seconds.
enum Deadline {
  /// Between two parts of a body, and to close after the last response.
  static let progress: UInt64 = 60
  /// For each step of a `SurplusConnection`.
  static let surplus: UInt64 = 2
}

/// The connections of one event loop, and what they share.
final class LoopConnections {
  let loop: any EventLoop
  let handler: any RequestHandler
  let timeouts: HTTPTimeouts
  let report: HandshakeProblem.Report
  /// A reusable buffer for response heads.
  var head = HeadWriter(capacity: 1024)
  private var date = HTTPDate()
  private var connections: [ObjectIdentifier: HTTP1Connection] = [:]
  private var multiplexed: [ObjectIdentifier: HTTP2Connection] = [:]
  /// Connections whose client has to send something, or to close, in time.
  private var receiving: [ObjectIdentifier: HTTP1Connection] = [:]
  private var isSweeping = false
  /// Counts sweeps: one per second while any deadline is pending.
  private(set) var sweeps: UInt64 = 0
  private var drained: EventLoopPromise<Void>?

  init(
    loop: any EventLoop, handler: any RequestHandler, timeouts: HTTPTimeouts = HTTPTimeouts(),
    report: @escaping HandshakeProblem.Report = { _, _ in }
  ) {
    self.timeouts = timeouts
    self.report = report
    self.loop = loop
    self.handler = handler
  }

  /// The value of the `Date` header.
  var dateText: [UInt8] {
    date.refresh()
    return date.text
  }

  func add(_ connection: HTTP1Connection) {
    loop.assertInEventLoop()
    connections[ObjectIdentifier(connection)] = connection
  }

  func remove(_ connection: HTTP1Connection) {
    loop.assertInEventLoop()
    connections.removeValue(forKey: ObjectIdentifier(connection))
    expectNothing(from: connection)
    if isEmpty { drained.take()?.succeed() }
  }

  func add(_ connection: HTTP2Connection) {
    loop.assertInEventLoop()
    multiplexed[ObjectIdentifier(connection)] = connection
  }

  func remove(_ connection: HTTP2Connection) {
    loop.assertInEventLoop()
    multiplexed.removeValue(forKey: ObjectIdentifier(connection))
    if isEmpty { drained.take()?.succeed() }
  }

  private var isEmpty: Bool { connections.isEmpty && multiplexed.isEmpty }

  func schedule(inSeconds seconds: UInt64, _ task: @escaping () -> Void) -> Scheduled<Void> {
    loop.assumeIsolated().scheduleTask(in: .seconds(Int64(clamping: seconds)), task)
  }

  /// Expects the rest of a request, or that the client closes. Otherwise the connection is timed out.
  ///
  /// - Parameter latest: the sweep at which it is timed out in any case.
  func expectData(from connection: HTTP1Connection, within seconds: UInt64?, latest: UInt64 = .max) {
    guard let seconds else { return expectNothing(from: connection) }
    connection.deadline = min(sweeps + seconds, latest)
    receiving[ObjectIdentifier(connection)] = connection
    if !isSweeping { scheduleSweep() }
  }

  private func scheduleSweep() {
    isSweeping = true
    _ = schedule(inSeconds: 1) { [weak self] in self?.sweep() }
  }

  func expectNothing(from connection: HTTP1Connection) { receiving.removeValue(forKey: ObjectIdentifier(connection)) }

  private func sweep() {
    sweeps += 1
    for connection in receiving.values.filter({ $0.deadline < sweeps }) { connection.timedOut() }
    if receiving.isEmpty { isSweeping = false } else { scheduleSweep() }
  }

  /// Closes all connections as soon as they have answered. The future completes when none is left.
  func drain() -> EventLoopFuture<Void> {
    loop.assertInEventLoop()
    let promise = loop.makePromise(of: Void.self)
    if isEmpty {
      promise.succeed()
      return promise.futureResult
    }
    drained = promise
    for connection in Array(connections.values) { connection.drain() }
    for connection in Array(multiplexed.values) { connection.drain() }
    return promise.futureResult
  }

  /// Closes what is still open.
  func abort() {
    loop.assertInEventLoop()
    for connection in Array(connections.values) { connection.abort() }
    for connection in Array(multiplexed.values) { connection.abort() }
  }
}
