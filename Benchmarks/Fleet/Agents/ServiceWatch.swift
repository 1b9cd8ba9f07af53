import Basics
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

/// Follows the health of a service as an agent's cache would: with a stream, or else with stale blocking queries.
final class ServiceWatch: Sendable {
  private struct State {
    var instances: [ServiceInstance] = []
    var pending: (any PendingQuery)?
    var isCancelled = false
  }

  private static let backoff = Backoff(from: .milliseconds(250), upTo: .seconds(8))

  let service: Int
  private let query: HealthServiceNodes
  private let backend: any Backend
  private let stream: (any EventStream)?
  private let options: QueryOptions
  private let loop: any EventLoop
  private let received: @Sendable ([ServiceInstance]) -> Void
  private let state = Mutex(State())

  init(
    _ service: Int, named name: String, _ backend: any Backend, _ streams: (any EventStreams)?, in scope: Scope,
    token: String,
    on loop: any EventLoop, received: @escaping @Sendable ([ServiceInstance]) -> Void
  ) {
    self.service = service
    query = HealthServiceNodes(service: name)
    self.backend = backend
    var options = QueryOptions(in: scope)
    options.token = token
    options.consistency = .stale
    self.options = options
    stream = streams?.stream(of: (name: name, connect: false, peer: ""), options, notBefore: 0)
    self.loop = loop
    self.received = received
  }

  /// The latest answer.
  var instances: [ServiceInstance] { state.withLock { $0.instances } }

  func start() { if let stream { follow(stream) } else { ask(after: 0, failures: 0) } }

  func cancel() {
    let pending = state.withLock { state in
      state.isCancelled = true
      return state.pending.take()
    }
    pending?.cancel()
  }

  private func show(_ instances: [ServiceInstance]) {
    state.withLock { $0.instances = instances }
    received(instances)
  }

  private func follow(_ stream: any EventStream) {
    guard !state.withLock({ $0.isCancelled }) else { return }
    let pending = stream.open { [self] update in
      switch update {
      case .answer(let answer, _): show(answer.typed(as: [ServiceInstance].self)?.value ?? [])
      case .failed(_, let pause): loop.scheduleTask(in: pause ?? .seconds(1)) { self.follow(stream) }
      case .unsupported: loop.execute { self.ask(after: 0, failures: 0) }
      }
    }
    state.withLock { $0.pending = pending }
  }

  private func ask(after index: UInt64, failures: Int) {
    guard !state.withLock({ $0.isCancelled }) else { return }
    var options = options
    options.minIndex = index
    let done: @Sendable (Result<Answer<[ServiceInstance]>, ServerError>) -> Void = { [self] result in
      guard case .success(let answer) = result else {
        let pause = TimeAmount(Self.backoff.delay(after: failures + 1, jitter: 1...2))
        loop.scheduleTask(in: pause) { self.ask(after: index, failures: failures + 1) }
        return
      }
      show(answer.value)
      loop.execute { self.ask(after: answer.index, failures: 0) }
    }
    let pending = backend.query(query, options, on: loop, done)
    state.withLock { $0.pending = pending }
  }
}
