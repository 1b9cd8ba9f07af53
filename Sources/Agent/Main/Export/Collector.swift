import Basics
import ConsulClient
import Model
import NIOCore
import NIOHPACK
import NIOPosix
import ProconsulDialing
import ProconsulGRPC
import ProconsulOutbound
import ProconsulSystem
import ProconsulTelemetry
import Synchronization
import TransportSecurity

/// A receiver of spans or metrics. It gets one batch at a time.
final class Collector: Sendable {
  enum Interface {
    /// The path applies if the URL has none.
    case http(path: String, contentType: String)
    case grpc(method: String)
  }

  private static let timeout = TimeAmount.seconds(10)
  private static let retries = MetricsRegistry.shared.counter("telemetry.export.retries")

  private let address: WebAddress
  private let interface: Interface
  private let headers: [(String, String)]
  private let route: OutboundRoute
  private let isFailing = Atomic(false)

  /// Nil for an empty URL.
  ///
  /// - Parameter authorities: a PEM file or a directory of such files; empty for the system's CAs.
  init?(_ url: String, _ interface: Interface, headers: [String: String], authorities path: String) {
    guard let address = WebAddress(url) else { return nil }
    self.address = address
    self.interface = interface
    self.headers = headers.map { ($0.lowercased(), $1) }
    var route = OutboundRoute()
    if !path.isEmpty {
      route.trust = FileSystem.kind(of: path) == .directory ? .files(file: "", directory: path) : .files(file: path)
    }
    self.route = route
  }

  /// Sends a batch, and again after each failure that may pass, until `patience` is used up.
  ///
  /// - Returns: how many of its items are lost.
  func deliver(_ message: [UInt8], items: Int, within patience: Duration) async -> Int {
    let deadline = ContinuousClock.now + patience
    var failures = 0
    while true {
      switch await send(message) {
      case .accepted(0, _):
        isFailing.store(false, ordering: .relaxed)
        return 0
      case .accepted(let rejected, let reason):
        logFailure("the collector rejected a part: \(reason)")
        return min(rejected, items)
      case .refused(let reason):
        logFailure(reason)
        return items
      case .retryable(let reason, let requested):
        logFailure(reason)
        failures += 1
        let pause = ExportRetry.pause(after: failures, requested: requested, jitter: .random(in: 0...1))
        let isLast = .now + pause > deadline
        // A pause that the collector asks for also holds for the next batch.
        if !isLast || requested != nil { try? await Task.sleep(for: pause) }
        if isLast || Task.isCancelled { return items }
        Self.retries.increment()
      }
    }
  }

  /// Only the first of consecutive failures is logged.
  private func logFailure(_ reason: String) {
    if Task.isCancelled || isFailing.exchange(true, ordering: .relaxed) { return }
    LogOutput.shared.log(
      .warn, "agent.telemetry", "failed to export", ["collector": address.authority, "error": reason])
  }

  private func send(_ message: [UInt8]) async -> ExportOutcome {
    do {
      switch interface {
      case .http(let path, let contentType): return await post(message, path, contentType)
      case .grpc(let method): return try await call(method, message)
      }
    } catch {
      return .retryable(reason: plainReason(of: error))
    }
  }

  private func post(_ message: [UInt8], _ path: String, _ contentType: String) async -> ExportOutcome {
    let origin = "\(address.isSecure ? "https" : "http")://\(address.authority)"
    let target = address.target.count > 1 ? address.target : path
    var request = OutboundRequest(.post, origin + target, trust: route.trust)
    request.headers = headers + [("content-type", contentType)]
    request.body = message
    request.timeout = GoDuration(nanoseconds: Self.timeout.nanoseconds)
    request.isBodyOptional = true
    return switch await OutboundClient.shared.send(request) {
    case .success(let it):
      ExportOutcome(httpStatus: it.status, retryAfter: it.retryAfter, body: it.body, now: WallClock.seconds)
    case .failure(let failure): .retryable(reason: failure.reason)
    }
  }

  private func call(_ method: String, _ message: [UInt8]) async throws -> ExportOutcome {
    let context = address.isSecure ? try await route.tlsContext(offering: "h2") : nil
    let channel = try await Connector(on: MultiThreadedEventLoopGroup.singleton.any(), timeout: Self.timeout)
      .option(.autoRead, false).connect(host: address.host, port: address.port).get()
    defer { channel.close(promise: nil) }
    let outcome = Outcome(channel.eventLoop.makePromise())
    let deadline = channel.eventLoop.scheduleTask(in: Self.timeout) {
      outcome.ended(GRPCStatus(.deadlineExceeded, "no answer"))
    }
    defer { deadline.cancel() }
    channel.eventLoop.flatSubmit { [address, headers] in
      channel.eventLoop.makeCompletedFuture {
        if let context {
          try ClientTLS.add(to: channel, context, ServerName(address.host), timeout: nil)
          ClientTLS.handshake(of: channel).cascadeFailure(to: outcome.promise)
        }
        try GRPCConnection(on: channel, authority: address.authority).call(
          method, message, metadata: HPACKHeaders(headers), outcome)
        try channel.syncOptions?.setOption(.autoRead, value: true)
      }
    }.cascadeFailure(to: outcome.promise)
    return try await outcome.promise.futureResult.get()
  }

  private final class Outcome: GRPCResponses {
    let promise: EventLoopPromise<ExportOutcome>
    private let response = Mutex<[UInt8]>([])

    init(_ promise: EventLoopPromise<ExportOutcome>) { self.promise = promise }

    func received(_ message: ByteBuffer) { response.withLock { $0 = Array(message.readableBytesView) } }

    func ended(_ status: GRPCStatus) {
      guard status.isFromServer else { return promise.fail(status) }
      promise.succeed(
        ExportOutcome(
          grpcStatus: status.code.rawValue, message: status.message, details: status.details,
          response: response.withLock { $0 }))
    }
  }
}
