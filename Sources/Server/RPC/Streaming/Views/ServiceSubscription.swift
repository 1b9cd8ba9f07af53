import Basics
import Model
import NIOCore
import NIOHPACK
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulKernel
import Synchronization

/// The subscription to one service. Its view outlasts each stream, so that the next stream delivers only the changes
/// since.
final class ServiceSubscription: EventStream {
  fileprivate struct State {
    var view: HealthView
    var failures = 0
    /// The only stream that may change the view. A previous server may still send events on an earlier stream.
    var current: ObjectIdentifier?
    var call: GRPCClientCall?
    /// The server that the next stream uses instead of the first server.
    var standby: String?
  }

  fileprivate let request: SubscribeRequest
  fileprivate let scope: Scope
  fileprivate let streams: HealthStreams
  fileprivate let state: Mutex<State>

  init(_ service: StreamedService, _ options: QueryOptions, notBefore index: UInt64, _ streams: HealthStreams) {
    var subject = NamedSubject()
    subject.key = service.name.folded
    subject.peerName = service.peer.folded
    if !options.scope.isDefault {
      subject.namespace = options.scope.namespace
      subject.partition = options.scope.partition
    }
    var request = SubscribeRequest()
    request.topic = (service.connect ? StreamTopic.serviceHealthConnect : .serviceHealth).rawValue
    request.token = options.token
    request.datacenter = options.datacenter.isEmpty ? streams.datacenter : options.datacenter
    request.namedSubject = subject
    self.request = request
    self.streams = streams
    scope = options.scope
    state = Mutex(State(view: HealthView(notBefore: index)))
  }

  func open(_ report: @escaping @Sendable (CacheUpdate) -> Void) -> (any PendingQuery)? {
    guard let address = state.withLock({ $0.standby.take() }) ?? streams.servers.first else {
      report(.failed(.noServers))
      return nil
    }
    let stream = SubscribeCall(self, at: address, report)
    stream.connect()
    return stream
  }
}

/// One call to one server.
private final class SubscribeCall: GRPCResponses, ServerUser, PendingQuery {
  private static let backoff = Backoff(from: .milliseconds(200), upTo: .seconds(30))

  private let subscription: ServiceSubscription
  private let server: ServerUsers.Server
  private let report: @Sendable (CacheUpdate) -> Void
  private var streams: HealthStreams { subscription.streams }

  init(_ subscription: ServiceSubscription, at address: String, _ report: @escaping @Sendable (CacheUpdate) -> Void) {
    self.subscription = subscription
    self.report = report
    server = ServerUsers.Server(address: address)
  }

  /// Runs `body` on the subscription's state; returns nil once the stream has ended.
  private func ifCurrent<Value: Sendable>(_ body: (inout ServiceSubscription.State) -> Value?) -> Value? {
    subscription.state.withLock { $0.current == ObjectIdentifier(self) ? body(&$0) : nil }
  }

  func connect() {
    subscription.state.withLock { $0.current = ObjectIdentifier(self) }
    streams.open.add(1, ordering: .relaxed)
    streams.servers.users.add(self, at: server)
    streams.connections.connection(to: server.address) { [self] result in
      switch result {
      case .success(let connection): connection.loop.execute { self.subscribe(on: connection) }
      case .failure(let status): ended(status)
      }
    }
  }

  /// Runs on the connection's loop, so that nothing arrives before it is done.
  private func subscribe(on connection: GRPCConnection) {
    guard let (index, metadata) = ifCurrent({ ($0.view.resumeIndex, $0.view.subscribed()) }) else { return }
    var request = subscription.request
    request.index = index
    let call = connection.call(
      SubscribeService.path(in: subscription.scope), request.protobuf(), metadata: metadata, self)
    if ifCurrent({ $0.call = call }) == nil { call.cancel() }
  }

  func begun(_ metadata: HPACKHeaders) {
    let resumed = ifCurrent { state in
      state.view.streamBegan(metadata)
      return state.view.isReplacing ? nil : answer(of: state.view)
    }
    if let resumed { report(.answer(resumed)) }
    streams.keepStandby()
  }

  func received(_ message: ByteBuffer) {
    guard let event = try? streams.events.decode(message) else {
      ifCurrent { $0.view.requireSnapshot() }
      return ended(GRPCStatus(.internal, "an event cannot be decoded"))
    }
    let news: CacheUpdate? = ifCurrent { state in
      let before = event.endOfSnapshot ? state.view : nil
      guard state.view.receive(event, share: { streams.rows.share($0, on: streams.loop) }) else { return nil }
      state.failures = 0
      return .answer(
        answer(of: state.view),
        isReplacement: before?.index == state.view.index && before?.instances != state.view.instances)
    }
    if let news { report(news) }
  }

  private func answer(of view: HealthView) -> UntypedAnswer {
    // A server that knows nothing of peers streams its local instances.
    let isImported = subscription.request.namedSubject?.peerName.isEmpty == false
    let instances = isImported ? view.instances.filter { !$0.node.value.peerName.isEmpty } : view.instances
    var answer = Answer(value: instances, at: view.position).untyped
    answer.isStreamed = true
    answer.isFiltered = view.isFiltered
    return answer
  }

  func ended(_ status: GRPCStatus) {
    let failures = ifCurrent { state in
      state.view.streamEnded(status)
      state.failures += 1
      return state.failures
    }
    guard let failures, close() else { return }
    var pause = TimeAmount(Self.backoff.delay(after: failures, jitter: 1...2))
    switch status.code {
    case .unimplemented, .failedPrecondition:
      if status.code == .unimplemented, subscription.scope.isDefault { streams.refused() }
      return report(.unsupported)
    case .permissionDenied, .unauthenticated:
      return report(.failed(RemoteError(status.message).meaning, retryIn: pause))
    case .unavailable, .unknown, .internal, .deadlineExceeded:
      // Use the standby only after the first failure, because it may be the server that keeps failing.
      guard failures == 1, let standby = streams.standby(besides: server.address) else {
        streams.servers.failed(server.address)
        break
      }
      // Move calls to the same server as the streams. Otherwise the agent would need both kinds of connection to two
      // servers.
      streams.servers.replace(server.address, by: standby)
      subscription.state.withLock { $0.standby = standby }
      // Subscribing on an open connection costs the server little.
      pause = .milliseconds(.random(in: 0...100))
    default: break
    }
    report(.failed(.rejected(status.description), retryIn: pause))
  }

  func leave(server address: String) { if close() { report(.failed(.noLeader, retryIn: .zero)) } }

  func cancel() { _ = close() }

  /// - Returns: false if the subscription was already closed.
  private func close() -> Bool {
    let call: GRPCClientCall?? = ifCurrent { state in
      state.current = nil
      return .some(state.call.take())
    }
    guard let call else { return false }
    call?.cancel()
    streams.open.subtract(1, ordering: .relaxed)
    streams.servers.users.remove(self, at: server)
    return true
  }
}
