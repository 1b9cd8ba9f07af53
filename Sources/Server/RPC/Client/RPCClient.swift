import Basics
package import Logging
import Model
package import NIOCore
import NIOPosix
package import ProconsulKernel
package import ProconsulRPCFraming
import ProconsulServer
import ProconsulTelemetry
import Synchronization

/// Calls RPC methods of other servers. All calls to a server share one multiplexed connection; each call has its own stream,
/// and streams are reused (wire/rpc.md, section 5).
package final class RPCClient: Sendable {
  /// Adds TLS to a connection, on its event loop.
  package typealias Upgrade = @Sendable (any Channel) -> EventLoopFuture<Void>

  package struct Settings: Sendable {
    /// Timeout for connecting.
    package var dialTimeout = TimeAmount.seconds(10)
    /// Timeout of a non-blocking call.
    package var callTimeout = TimeAmount.seconds(60)
    /// Idle streams kept for reuse, per connection. Others are closed within a second.
    package var idleStreamsMax = 64
    /// How long an idle connection is kept.
    package var idleTimeout = TimeAmount.seconds(120)
    /// Limit of a response in bytes.
    package var replyBytesMax = 1 << 30
    /// Calls per second, and the burst (`limits.rpc_rate`, `rpc_max_burst`); infinite without a limit.
    package var rate = Double.infinity
    package var burst = 1000
    /// The source address of connections; nil lets the system choose.
    package var localAddress: String?
    /// How connections to an address are secured; nil for plaintext.
    package var upgrade: @Sendable (_ address: String) -> Upgrade? = { _ in nil }
    /// Nil unless datacenters are federated through mesh gateways.
    package var gateways: GatewayDialer?
    /// Why connecting is impossible at present; nil if it is possible. Calls then fail with this reason immediately.
    package var refusal: @Sendable () -> String? = { nil }
    package var yamux = YamuxSettings()
    /// The setting `tenancy.enabled`.
    package var hasTenancy = false
    /// Counts the connections opened for calls and for streams.
    let opened = ConnectionCounter()

    package init() {}
  }

  private enum State {
    case running([String: RPCConnection])
    case stopped
  }

  let settings: Settings
  let logger: Logger
  let group: any EventLoopGroup
  private let state = Mutex(State.running([:]))
  /// Nil without a rate limit.
  let bucket: Mutex<TokenBucket?>
  /// Outside the lock: without a limit, nothing is locked.
  private let isLimited: Atomic<Bool>
  /// Nanoseconds, initially `Settings.callTimeout`.
  private let callTimeoutNanoseconds: Atomic<Int64>

  package init(group: any EventLoopGroup, settings: Settings = Settings(), logger: Logger = Logger(label: "rpc")) {
    self.group = group
    self.settings = settings
    self.logger = logger
    bucket = Mutex(Self.bucket(settings.rate, burst: settings.burst))
    isLimited = Atomic(settings.rate.isFinite)
    callTimeoutNanoseconds = Atomic(settings.callTimeout.nanoseconds)
  }

  /// Timeout of a non-blocking call. A configuration reload changes it for later calls.
  package var callTimeout: TimeAmount {
    get { .nanoseconds(callTimeoutNanoseconds.load(ordering: .relaxed)) }
    set { callTimeoutNanoseconds.store(newValue.nanoseconds, ordering: .relaxed) }
  }

  private static func bucket(_ rate: Double, burst: Int) -> TokenBucket? {
    rate.isFinite ? TokenBucket(rate: rate, burst: Double(burst), now: MonotonicClock.now()) : nil
  }

  /// For configuration reloads.
  package func setRate(_ rate: Double, burst: Int) {
    bucket.withLock { $0 = Self.bucket(rate, burst: burst) }
    isLimited.store(rate.isFinite, ordering: .releasing)
  }

  /// Calls a method.
  ///
  /// - Parameters:
  ///   - address: `host:port` of the server.
  ///   - timeout: until the response; nil for `callTimeout`.
  ///   - isRateLimited: whether the call counts towards `Settings.rate`.
  ///   - completion: receives the result as MessagePack; runs on `loop`, once, unless the call is cancelled.
  @discardableResult
  package func call(
    _ method: String, _ argument: RPCArgument, to address: String, timeout: TimeAmount? = nil,
    isRateLimited: Bool = true, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<ByteBuffer, RPCError>) -> Void
  ) -> (any PendingQuery)? {
    if isRateLimited, isLimited.load(ordering: .acquiring),
      bucket.withLock({ $0?.take(now: MonotonicClock.now()) }) == false
    {
      ServerMetrics.callsExceeded.increment()
      completion(.failure(.rateLimited))
      return nil
    }
    if let reason = settings.refusal() {
      completion(.failure(.connecting(ConnectionFailure(.handshake, reason))))
      return nil
    }
    // The server would close the stream without a reason.
    guard argument.body.readableBytes <= RPCArgument.bytesMax else {
      completion(
        .failure(.malformed("the request is too large for a server, which reads \(RPCArgument.bytesMax) bytes")))
      return nil
    }
    guard let connection = connection(to: address, preferring: loop) else {
      completion(.failure(.shutDown))
      return nil
    }
    let call = RPCCall(
      ScopedMethod(method, in: argument.scope).text, argument.body, timeout: timeout ?? callTimeout, on: loop,
      connection, completion)
    connection.perform(call)
    return call
  }

  private func connection(to address: String, preferring loop: any EventLoop) -> RPCConnection? {
    state.withLock { state in
      guard case .running(var connections) = state else { return nil }
      if let known = connections[address], !known.isOver { return known }
      // Calls from the connection's own loop need no thread switch.
      let isOurs = group.makeIterator().contains { $0 === loop }
      let new = RPCConnection(to: address, client: self, on: isOurs ? loop : group.next())
      connections[address] = new
      state = .running(connections)
      return new
    }
  }

  /// Whether a call to the address could use an existing connection.
  func hasConnection(to address: String) -> Bool {
    state.withLock { state in
      guard case .running(let connections) = state else { return false }
      return connections[address]?.isOver == false
    }
  }

  /// An event loop for calls that belong to no request.
  var anyLoop: any EventLoop { group.next() }

  /// Removes a closed connection.
  func forget(_ connection: RPCConnection) {
    state.withLock { state in
      guard case .running(var connections) = state, connections[connection.address] === connection else { return }
      connections[connection.address] = nil
      state = .running(connections)
    }
  }

  /// Closes all connections; pending calls fail.
  package func shutdown() {
    let connections = state.withLock { state in
      guard case .running(let connections) = state else { return [RPCConnection]() }
      state = .stopped
      return Array(connections.values)
    }
    for connection in connections { connection.shutdown() }
  }
}
