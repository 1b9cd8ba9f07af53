import Basics
package import NIOCore
package import NIOHTTP1
import NIOPosix
import Synchronization

/// The HTTP/1.1 connections to one server. A request that finds none idle opens another, so that blocking queries delay no other requests.
package final class ConnectionPool: Sendable {
  /// Opens a connection on the loop, and completes when it is ready for HTTP.
  package typealias Opener = @Sendable (any EventLoop) -> EventLoopFuture<any Channel>

  private struct State {
    var open: [ObjectIdentifier: HTTPConnection] = [:]
    var idle: [HTTPConnection] = []
    var isShutDown = false
  }

  private static let idleMax = 32

  private let open: Opener
  private let state = Mutex(State())

  package init(open: @escaping Opener) { self.open = open }

  /// Busy connections close when their responses have arrived.
  deinit {
    for connection in state.withLock({ $0.idle }) { connection.channel.close(promise: nil) }
  }

  /// Cancelling the task, or dropping the body before its end, closes the connection.
  ///
  /// - Parameter timeout: from sending the request until the head of the response.
  package func send(_ head: HTTPRequestHead, _ body: [UInt8], timeout: TimeAmount?) async throws -> (
    HTTPResponseHead, BodyStream
  ) {
    try Task.checkCancellation()
    if let idle = takeIdle() {
      do {
        return try await idle.send(head, body, timeout: timeout)
      } catch  where head.method == .GET && !Task.isCancelled && error as? ConnectionFailure != .timedOut {
        // The server may have closed it just then. Only reads are safe to repeat.
      }
    }
    return try await connect().send(head, body, timeout: timeout)
  }

  private func takeIdle() -> HTTPConnection? {
    state.withLock { state in
      state.idle.removeAll { !$0.channel.isActive }
      return state.idle.popLast()
    }
  }

  /// Returns immediately if the task is cancelled. A connection that is established anyway closes after the idle
  /// timeout.
  private func connect() async throws -> HTTPConnection {
    let (outcome, continuation) = AsyncThrowingStream.makeStream(of: HTTPConnection.self)
    open(MultiThreadedEventLoopGroup.singleton.next()).flatMapThrowing(prepare).whenComplete {
      continuation.yield(with: $0)
    }
    for try await connection in outcome { return connection }
    throw CancellationError()
  }

  /// Also ends requests in progress.
  func shutDown() {
    let open = state.withLock { state in
      state.isShutDown = true
      state.idle = []
      return state.open
    }
    for connection in open.values { connection.channel.close(promise: nil) }
  }

  private func prepare(_ channel: any Channel) throws -> HTTPConnection {
    try channel.pipeline.syncOperations.addHTTPClientHandlers()
    let connection = HTTPConnection(channel) { [weak self] in
      if self?.keep($0) != true { channel.close(promise: nil) }
    }
    try channel.pipeline.syncOperations.addHandler(connection)
    let id = ObjectIdentifier(connection)
    let isShutDown = state.withLock { state in
      state.open[id] = connection
      return state.isShutDown
    }
    channel.closeFuture.whenComplete { [weak self] _ in self?.state.withLock { $0.open[id] = nil } }
    guard isShutDown else { return connection }
    channel.close(promise: nil)
    throw ConnectionFailure.shutDown
  }

  private func keep(_ connection: HTTPConnection) -> Bool {
    state.withLock { state in
      guard state.idle.count < Self.idleMax, !state.isShutDown else { return false }
      state.idle.append(connection)
      return true
    }
  }
}
