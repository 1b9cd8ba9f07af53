import Model
import Synchronization
import Basics
import Logging
import NIOCore
import ProconsulBaseSubjects
package import ProconsulGRPC
import ProconsulKernel
import ProconsulStore

/// Runs a `PeerWorker` for each peering of one partition while this server leads. The default partition's manager
/// accepts all streams that dialers open, and hands those of other partitions to their managers.
package final class PeeringManager: LeaderTask, Sendable {
  private static let metricsInterval = TimeAmount.seconds(5)
  /// How long a dialer may take to send its first message.
  private static let openTimeout = TimeAmount.seconds(10)
  /// The first message holds two UUIDs and a few names.
  private static let openBytesMax = 4096

  /// The state that only the event loop may access.
  private final class Confined {
    var isLeading = false
    /// By the id of the peering.
    var workers: [String: PeerWorker] = [:]
    var watch: StateWatch?
    /// The peerings that have gauges.
    var peerings: [Peering] = []
    var metricsTimer: RepeatedTask?
  }

  let settings: PeeringSettings
  private let context: PeeringContext
  private let box: NIOLoopBoundBox<Confined>
  /// The default partition's manager; nil in that manager itself.
  private let parent: PeeringManager?
  /// The running managers of the other partitions.
  private let children = Mutex<[Scope: PeeringManager]>([:])
  private var confined: Confined { box.value }

  init(_ settings: PeeringSettings, _ leader: LeaderContext) {
    self.settings = settings
    context = PeeringContext(settings, leader)
    parent = leader.scope.isDefault ? nil : leader.components[PeeringManager.self]
    box = .makeBoxSendingValue(Confined(), eventLoop: context.loop)
  }

  var reports: StreamReports { context.reports }
  var remote: PeeringRemote { context.remote }

  func `in`(_ scope: Scope) -> PeeringManager? { scope == context.scope ? self : children.withLock { $0[scope] } }
  /// Names the servers that are too old for a new peering; nil if there are none.
  var outdatedServers: String? { context.proposals.obstacle(to: .peeringStreams) }

  package func startLeading() {
    parent?.children.withLock { $0[context.scope] = self }
    context.loop.execute { [self] in
      confined.isLeading = true
      reconcile()
    }
  }

  package func stopLeading() {
    parent?.children.withLock { if $0[context.scope] === self { $0[context.scope] = nil } }
    context.loop.execute { [self] in
      confined.isLeading = false
      stop(GRPCStatus(.failedPrecondition, "node is not a leader anymore; cannot continue streaming"))
    }
  }

  /// Peers send only changes, so after a restore the streams have to begin again.
  package func stateReplaced() {
    context.loop.execute { [self] in
      stop(GRPCStatus(.unavailable, "this cluster was restored from a snapshot"))
      reconcile()
    }
  }

  private func stop(_ status: GRPCStatus) {
    if let watch = confined.watch.take() { context.store.cancel(watch) }
    for worker in confined.workers.values { worker.stop(status) }
    confined.workers = [:]
    publishMetrics(of: [])
  }

  private func reconcile() {
    guard confined.isLeading else { return }
    let state = context.current
    if let watch = confined.watch { context.store.cancel(watch) }
    let again: @Sendable () -> Void = { [weak self, loop = context.loop] in
      loop.execute { [weak self] in self?.reconcile() }
    }
    confined.watch = context.store.register([.index(IndexName.peerings)], seen: state) { _ in again() }
    if confined.watch == nil { again() }
    let peerings = state.tables.allPeerings
    for id in confined.workers.keys where state.tables.peering(id: id) == nil {
      confined.workers.removeValue(forKey: id)?.stop(.ok)
    }
    for peering in peerings { worker(for: peering).reconcile() }
    publishMetrics(of: peerings)
  }

  private func worker(for peering: Peering) -> PeerWorker {
    let worker = confined.workers[peering.id] ?? PeerWorker(peering, context)
    confined.workers[peering.id] = worker
    return worker
  }

  private func publishMetrics(of peerings: [Peering]) {
    guard !confined.peerings.isEmpty || !peerings.isEmpty else { return }
    confined.peerings = peerings
    reports.keep(only: Set(peerings.map(\.id)))
    (parent ?? self).publishMetrics()
  }

  /// Publishes the metrics of all partitions together, since they share the names of their gauges.
  private func publishMetrics() {
    confined.metricsTimer.take()?.cancel()
    let all = ([self] + children.withLock { Array($0.values) }).map {
      (reports: $0.reports, peerings: $0.confined.peerings)
    }
    let publish: @Sendable () -> Void = { [context] in StreamReports.publishMetrics(of: all, now: context.now()) }
    publish()
    if all.allSatisfy(\.peerings.isEmpty) { return }
    confined.metricsTimer = context.loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: Self.metricsInterval) {
      _ in
      publish()
    }
  }

  // MARK: Requests

  /// `completion` runs on any thread.
  func establish(
    _ peering: Peering, secret: Secret, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    context.loop.execute { [context] in Establishment(peering, secret: secret, context, completion).begin() }
  }

  // MARK: Accepting streams

  /// Takes over a stream that a dialer has opened. May be called from any thread.
  ///
  /// - Parameter decided: learns the name of the admitted peer, or the refusal.
  package func accept(
    _ link: any PeerLink, decided: @escaping @Sendable (Result<String, GRPCStatus>) -> Void = { _ in }
  ) -> PeerEvents {
    let connection = PeerConnection(on: context.loop)
    connection.attach(link)
    context.loop.execute { [self] in
      let refuse: @Sendable (GRPCStatus) -> Void = { status in
        connection.close(status)
        decided(.failure(status))
      }
      let deadline = context.loop.scheduleTask(in: Self.openTimeout) {
        refuse(GRPCStatus(.deadlineExceeded, "the dialer has sent no Open message"))
      }
      connection.onChange = { [self] in
        guard let event = connection.take() else { return }
        deadline.cancel()
        connection.onChange = nil
        guard case .message(let bytes) = event, bytes.count <= Self.openBytesMax,
          let open = (try? PeerMessage(protobuf: bytes))?.open
        else { return refuse(GRPCStatus(.invalidArgument, "first message when initiating a peering must be: Open")) }
        let manager = context.current.scope(ofPeering: open.peeringID).flatMap(self.in) ?? self
        manager.admit(open, connection, refuse: refuse) { decided(.success($0)) }
      }
    }
    return { connection.receive($0) }
  }

  private func admit(
    _ open: PeerMessage.Open, _ connection: PeerConnection, refuse: @escaping (GRPCStatus) -> Void,
    admitted: @escaping (String) -> Void
  ) {
    guard confined.isLeading else {
      return refuse(GRPCStatus(.failedPrecondition, "cannot establish a peering stream on a follower node"))
    }
    switch StreamAdmission(open, in: context.current) {
    case .refused(let status): refuse(status)
    case .deleted(let status):
      connection.send(PeerMessage(terminated: EmptyMessage()))
      refuse(status)
    case .afterPromoting(let command):
      context.commit(command) { [self] error in
        if let error { return refuse(GRPCStatus(.unavailable, "cannot store the stream secret: \(error)")) }
        admit(open, connection, refuse: refuse, admitted: admitted)
      }
    case .admitted(let peering):
      let worker = worker(for: peering)
      guard !worker.hasStream else {
        return refuse(GRPCStatus(.unknown, "there is an active stream for the given PeerID \(peering.id.goQuoted)"))
      }
      admitted(peering.name)
      worker.run(peering, on: connection)
    }
  }
}
