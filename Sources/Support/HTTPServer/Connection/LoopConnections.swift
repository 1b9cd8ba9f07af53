import NIOCore

/// Timeouts for clients, in seconds.
enum Deadline {
  /// For a whole head: from connecting, or from its first byte on a connection that is used again.
  static let head: UInt64 = 10
  /// Between two parts of a body, and to close after the last response.
  static let progress: UInt64 = 60
  /// For each step of a `SurplusConnection`.
  static let surplus: UInt64 = 2
}

/// The connections of one event loop, and what they share.
final class LoopConnections: @unchecked Sendable {
  // Sendable so that a server can hold one per loop: everything here is used on `loop` only.

  let loop: any EventLoop
  let handler: any RequestHandler
  /// A reusable buffer for response heads.
  var head = HeadWriter(capacity: 1024)
  private var date = HTTPDate()
  private var connections: [ObjectIdentifier: Connection] = [:]
  /// Connections whose client has to send something, or to close, in time.
  private var receiving: [ObjectIdentifier: Connection] = [:]
  private var sweeper: RepeatedTask?
  /// Counts sweeps: one per second while any deadline is pending.
  private var sweeps: UInt64 = 0
  private var drained: EventLoopPromise<Void>?

  init(loop: any EventLoop, handler: any RequestHandler) {
    self.loop = loop
    self.handler = handler
  }

  /// The value of the `Date` header.
  var dateText: [UInt8] {
    date.refresh()
    return date.text
  }

  func add(_ connection: Connection) {
    loop.assertInEventLoop()
    connections[ObjectIdentifier(connection)] = connection
  }

  func remove(_ connection: Connection) {
    loop.assertInEventLoop()
    connections.removeValue(forKey: ObjectIdentifier(connection))
    expectNothing(from: connection)
    if connections.isEmpty {
      drained?.succeed()
      drained = nil
    }
  }

  /// Expects the rest of a request, or that the client closes. Otherwise the connection is timed out.
  func expectData(from connection: Connection, within seconds: UInt64) {
    connection.deadline = sweeps + seconds
    receiving[ObjectIdentifier(connection)] = connection
    guard sweeper == nil else { return }
    sweeper = loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [weak self] task in
      if let self { sweep() } else { task.cancel() }
    }
  }

  func expectNothing(from connection: Connection) { receiving.removeValue(forKey: ObjectIdentifier(connection)) }

  private func sweep() {
    sweeps += 1
    for connection in receiving.values.filter({ $0.deadline < sweeps }) { connection.timedOut() }
    if receiving.isEmpty {
      sweeper?.cancel()
      sweeper = nil
    }
  }

  /// Closes all connections as soon as they have answered. The future completes when none is left.
  func drain() -> EventLoopFuture<Void> {
    loop.assertInEventLoop()
    let promise = loop.makePromise(of: Void.self)
    if connections.isEmpty {
      promise.succeed()
      return promise.futureResult
    }
    drained = promise
    for connection in Array(connections.values) { connection.drain() }
    return promise.futureResult
  }

  /// Closes what is still open.
  func abort() {
    loop.assertInEventLoop()
    for connection in Array(connections.values) { connection.abort() }
  }
}
