import Basics
import Model
import NIOCore
import ProconsulKernel
import ProconsulProxyConfiguration
import ProconsulProxySpec
import Synchronization

extension ControlPlane {
  /// A blocking query for the snapshot of a local proxy other than Envoy. Completes when the snapshot's hash differs
  /// from `hash`, or after `wait`. The caller has verified that the reader may act for the proxy.
  ///
  /// - Parameters:
  ///   - unregistered: the registration to assume for a proxy that has none.
  ///   - completion: runs on `loop`, with nil if no snapshot was available in time.
  package func snapshot(
    of id: String, unregistered: NodeService?, hash: String, token: String, wait: TimeAmount, on loop: any EventLoop,
    _ completion: @escaping @Sendable (HashedSnapshot?) -> Void
  ) -> any PendingQuery {
    let reader = SnapshotReader(hash: hash, on: loop, completion)
    let computation = Computation(watches, token: token) { [weak reader] inputs -> Made? in
      guard let registration = reader?.registration else { return nil }
      var snapshot = ProxySnapshot.make(for: registration, from: &inputs)
      snapshot.addEndpoints(from: &inputs)
      return inputs.missing.isEmpty ? (HashedSnapshot(snapshot), inputs.isProvisional) : nil
    } made: { [weak reader] in
      if let made = $0 { reader?.take(made) }
    }
    let changed: @Sendable (ProxyRegistration?) -> Void = { [weak reader] in
      reader?.registration = $0
      computation.run()
    }
    if let unregistered { changed(settings.registration(of: unregistered, on: Node())) }
    let observation = unregistered == nil ? registrations.observe(id, changed) : nil
    reader.begin(computation, observation, wait: wait)
    return reader
  }
}

private typealias Made = (snapshot: HashedSnapshot, isProvisional: Bool)

/// A pending request for a proxy's snapshot.
private final class SnapshotReader: PendingQuery {
  private struct State {
    var completion: (@Sendable (HashedSnapshot?) -> Void)?
    var registration: ProxyRegistration?
    var latest: HashedSnapshot?
    var computation: Computation<Made?>?
    var observation: (any PendingQuery)?
    var timer: Scheduled<Void>?
  }

  private let hash: String
  private let loop: any EventLoop
  private let state: Mutex<State>

  init(hash: String, on loop: any EventLoop, _ completion: @escaping @Sendable (HashedSnapshot?) -> Void) {
    self.hash = hash
    self.loop = loop
    state = Mutex(State(completion: completion))
  }

  var registration: ProxyRegistration? {
    get { state.withLock { $0.registration } }
    set { state.withLock { $0.registration = newValue } }
  }

  func begin(_ computation: Computation<Made?>, _ observation: (any PendingQuery)?, wait: TimeAmount) {
    let timer = loop.scheduleTask(in: wait) { self.finish() }
    let isStopped = state.withLock { state in
      if state.completion != nil {
        state.computation = computation
        state.observation = observation
        state.timer = timer
      }
      return state.completion == nil
    }
    guard isStopped else { return }
    computation.stop()
    observation?.cancel()
    timer.cancel()
  }

  /// A provisional snapshot is held back briefly: after an agent restart, it would remove working endpoints.
  func take(_ made: Made) {
    state.withLock { $0.latest = made.snapshot }
    guard made.snapshot.hash != hash else { return }
    if made.isProvisional { loop.scheduleTask(in: .seconds(1)) { self.finish() } } else { finish() }
  }

  private func finish() {
    guard let (completion, latest) = end() else { return }
    loop.execute { completion(latest) }
  }

  func cancel() { _ = end() }

  private func end() -> (@Sendable (HashedSnapshot?) -> Void, HashedSnapshot?)? {
    let ended = state.withLock { state in
      defer { state = State() }
      return state
    }
    ended.timer?.cancel()
    ended.observation?.cancel()
    ended.computation?.stop()
    return ended.completion.map { ($0, ended.latest) }
  }
}

extension HashedSnapshot {
  init(_ snapshot: ProxySnapshot) {
    var writer = JSONWriter(capacity: 16 << 10)
    snapshot.encodeJSON(&writer)
    let json = Array(writer.bytes)
    self.init(json: json, hash: StructureHash(String(decoding: json, as: UTF8.self)).text)
  }
}
