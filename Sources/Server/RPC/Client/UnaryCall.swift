import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC
import ProconsulKernel
import Synchronization

/// A gRPC call with one request and one response.
final class UnaryCall: GRPCResponses, PendingQuery {
  struct Response: Sendable {
    var metadata = HPACKHeaders()
    var message: [UInt8] = []
  }

  typealias Completion = @Sendable (Result<Response, GRPCStatus>) -> Void

  private struct State {
    var completion: Completion?
    var response = Response()
    var call: GRPCClientCall?
    var timer: Scheduled<Void>?
    var isCancelled = false
  }

  private let loop: any EventLoop
  private let state = Mutex(State())

  /// - Parameter loop: runs the completion.
  init(on loop: any EventLoop) { self.loop = loop }

  /// Calls a server of this cluster.
  func start(
    _ path: String, _ message: [UInt8], _ metadata: HPACKHeaders, to address: String, _ connections: StreamConnections,
    timeout: TimeAmount, _ completion: @escaping Completion
  ) {
    start(path, message, metadata, timeout: timeout, connect: { connections.connection(to: address, $0) }, completion)
  }

  func start(
    _ path: String, _ message: [UInt8], _ metadata: HPACKHeaders, timeout: TimeAmount,
    connect: (@escaping StreamConnections.Completion) -> Void, _ completion: @escaping Completion
  ) {
    state.withLock { $0.completion = completion }
    after(timeout) { [self] in ended(GRPCStatus(.deadlineExceeded, "no answer in time")) }
    connect { [self] result in
      switch result {
      case .failure(var status):
        status.wasSent = false
        ended(status)
      case .success(let connection):
        connection.loop.execute { [self] in
          guard state.withLock({ $0.completion != nil }) else { return }
          let call = connection.call(path, message, metadata: metadata, self)
          let isOver = state.withLock { state in
            if state.completion != nil { state.call = call }
            return state.completion == nil
          }
          if isOver { call.cancel() }
        }
      }
    }
  }

  /// Runs `work` on the loop unless the call is cancelled first.
  func after(_ delay: TimeAmount, _ work: @escaping @Sendable () -> Void) {
    state.withLock { if !$0.isCancelled { $0.timer = loop.scheduleTask(in: delay, work) } }
  }

  func begun(_ metadata: HPACKHeaders) { state.withLock { $0.response.metadata = metadata } }
  func received(_ message: ByteBuffer) { state.withLock { $0.response.message = Array(message.readableBytesView) } }

  func ended(_ status: GRPCStatus) {
    let last = stop(cancelling: false)
    guard let completion = last.completion else { return }
    loop.execute { [response = last.response] in completion(status.code == .ok ? .success(response) : .failure(status))
    }
  }

  func cancel() { _ = stop(cancelling: true) }

  private func stop(cancelling: Bool) -> State {
    let last = state.withLock { state in
      // A late end must not stop the timer that the completion has set.
      guard cancelling || state.completion != nil else { return State() }
      defer { state = State(isCancelled: cancelling) }
      return state
    }
    last.timer?.cancel()
    last.call?.cancel()
    return last
  }
}

// MARK: Options and query metadata as gRPC metadata (wire/rpc.md, section 10)

extension HPACKHeaders {
  init(_ options: QueryOptions) {
    self.init()
    if !options.token.isEmpty { add(name: "x-consul-token", value: options.token, indexing: .neverIndexed) }
    if !options.scope.isDefault { add(name: "proconsul-partition", value: options.scope.partition) }
    if options.minIndex > 0 { add(name: "min-query-index", value: String(options.minIndex)) }
    if options.maxTime > .zero { add(name: "max-query-time", value: "\(options.maxTime.nanoseconds)ns") }
    if options.consistency == .stale { add(name: "allow-stale", value: "true") }
    if options.consistency == .consistent { add(name: "require-consistent", value: "true") }
  }

  init<Reply>(_ answer: Answer<Reply>) {
    self = [
      "index": String(answer.index), "lastcontact": "\(answer.lastContactMilliseconds)ms",
      "knownleader": String(answer.knownLeader), "consistencylevel": "", "notmodified": "false",
      "backend": "blocking-query", "resultsfilteredbyacls": String(answer.isFiltered),
    ]
  }
}

extension QueryOptions {
  init(_ metadata: HPACKHeaders) {
    self.init(in: Scope(partition: metadata.first(name: "proconsul-partition") ?? ""))
    token = metadata.first(name: "x-consul-token") ?? ""
    minIndex = metadata.first(name: "min-query-index").flatMap { UInt64($0) } ?? 0
    maxTime = metadata.first(name: "max-query-time").flatMap { GoDuration($0) } ?? .zero
    if metadata.first(name: "allow-stale") == "true" { consistency = .stale }
    if metadata.first(name: "require-consistent") == "true" { consistency = .consistent }
  }
}

extension Answer {
  init(_ value: Reply, _ metadata: HPACKHeaders) {
    self.init(value: value, index: max(metadata.first(name: "index").flatMap { UInt64($0) } ?? 1, 1))
    let contact = metadata.first(name: "lastcontact").flatMap { GoDuration($0) } ?? .zero
    lastContactMilliseconds = UInt64(clamping: contact.nanoseconds / 1_000_000)
    knownLeader = metadata.first(name: "knownleader") == "true"
    isFiltered = metadata.first(name: "resultsfilteredbyacls") == "true"
  }
}
