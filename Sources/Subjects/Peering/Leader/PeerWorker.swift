import Basics
import Logging
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry

/// The leader's work for one peering: keeps its stream open while it lasts, and removes what was imported once it has ended.
final class PeerWorker {
  private static let retryDelay = Duration.seconds(1)
  /// A stream that lasts this long counts as a success, so that the next one is dialed at once.
  private static let stableAfter = TimeAmount.seconds(2)

  private let id: String
  private let context: PeeringContext
  private let logger: Logger
  private var session: PeerSession?
  /// The stream secret that the dialer last used.
  private var secret = Secret()
  private var plan = DialPlan()
  private var pause: Scheduled<Void>?
  /// Whether a connection attempt or a command is on its way.
  private var isBusy = false
  /// Whether the peer has deleted the peering, and the log does not say so yet.
  private var wasTerminated = false
  private var isStopped = false
  private var throttle = LogThrottle(burst: 3, interval: .seconds(60))

  init(_ peering: Peering, _ context: PeeringContext) {
    id = peering.id
    self.context = context
    logger = context.logger(for: peering)
  }

  var hasStream: Bool { session != nil }

  func stop(_ status: GRPCStatus) {
    isStopped = true
    pause?.cancel()
    session?.end(.closed(status))
  }

  /// Takes the next step that the state calls for. It is called after every step, and when a peering has changed.
  func reconcile() {
    let state = context.current
    guard !isStopped, let peering = state.tables.peering(id: id) else { return }
    let current = state.tables.secrets(ofPeering: id)?.stream?.active ?? Secret()
    if let session {
      if peering.hasEnded { session.announceDeletion() }
      if peering.peerID != session.peering.peerID { session.end(.closed(.ok)) }
      return
    }
    if peering.isDialer, current != secret {
      // Deleting the peering removes the secret, so that does not wait for the end of a pause either.
      secret = current
      plan.reset()
      pause.take()?.cancel()
    }
    guard !isBusy, pause == nil else { return }
    if peering.hasEnded {
      wasTerminated = false
      commit(Self.cleanup(of: peering, in: state))
    } else if wasTerminated {
      commit([Command(PeeringCommand.terminate(id: id))])
    } else if peering.isDialer, !secret.isEmpty {
      dial(peering, in: state)
    }
  }

  private func reconcile(after delay: Duration) {
    pause = context.loop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { [self] in
      pause = nil
      reconcile()
    }
  }

  // MARK: Streams

  /// Runs a stream whose `Open` message has been sent or accepted.
  func run(_ peering: Peering, on connection: PeerConnection, address: String = "") {
    let start = context.loop.now
    let session = PeerSession(peering, connection, context) { [self] ending in
      let wasOpen = self.session.take()?.isConfirmed ?? false
      if wasOpen, context.loop.now - start > Self.stableAfter { plan.reset() }
      switch ending {
      case .deletedByPeer:
        logger.info("the peer has deleted the peering")
        wasTerminated = true
      case .failed(let status): failed(status, peering, at: address, wasOpen: wasOpen)
      case .closed: break
      }
      context.loop.assumeIsolated().execute { self.reconcile() }
    }
    self.session = session
    session.start()
  }

  private func dial(_ peering: Peering, in state: StateSnapshot) {
    guard let transport = context.transport,
      let address = plan.address(among: DialPlan.addresses(of: peering, in: state))
    else { return }
    isBusy = true
    let connection = PeerConnection(on: context.loop)
    let opened = context.loop.hopping { [self] (result: Result<any PeerLink, GRPCStatus>) in
      isBusy = false
      if isStopped { return connection.close(.ok) }
      if case .failure(let status) = result {
        failed(status, peering, at: address, wasOpen: false)
      } else {
        connection.send(PeerMessage(open: .init(peeringID: peering.peerID, secret: secret, remote: context.remote)))
        run(peering, on: connection, address: address)
      }
      reconcile()
    }
    transport.openStream(to: PeerTarget(address, of: peering), events: connection.receive) { result in
      if case .success(let link) = result { connection.attach(link) }
      opened(result)
    }
  }

  private func failed(_ status: GRPCStatus, _ peering: Peering, at address: String, wasOpen: Bool) {
    if isStopped { return }
    if peering.isDialer {
      let addresses = DialPlan.addresses(of: peering, in: context.current)
      let delay = plan.failed(status, addresses: addresses.count)
      reconcile(after: delay)
      // Reaching followers while looking for the leader is not a failure, unless it persists.
      if status.code == .failedPrecondition, !wasOpen, delay < Self.retryDelay { return }
    }
    let reason = (address.isEmpty ? "" : "\(address): ") + status.message.excerpt
    PeeringMetrics.failed.increment()
    // These are the codes with which an acceptor turns away an unknown peering or a wrong secret.
    let isRefused =
      status.isFromServer && [.permissionDenied, .invalidArgument, .aborted, .internal].contains(status.code)
    let needsNewToken = !wasOpen && (isRefused || status.failureKind.concernsCertificate)
    context.reports.update(id) { $0.failure = (reason, needsNewToken) }
    guard throttle.admit(now: context.now()) != nil else { return }
    logger.warning(wasOpen ? "the peering stream has ended" : "cannot reach the peer", metadata: ["error": "\(reason)"])
  }

  // MARK: After the end

  /// The next commands for a peering that has ended. A terminated record stays until its operator deletes it.
  private static func cleanup(of peering: Peering, in state: StateSnapshot) -> [Command] {
    let peer = peering.name
    if state.tables.trustBundles[.of(peer)] != nil { return [Command(PeeringCommand.deleteBundle(peer: peer))] }
    let nodes = state.tables.nodes.rows.values(prefix: .of(peer, closed: true)).prefix(PeeringContext.window / 8)
    let removals = Array(nodes).map { Command(DeregisterRequest(importedNode: $0.name, peer: peer)) }
    return removals.isEmpty && peering.state == .deleting ? [Command(PeeringCommand.delete(name: peer))] : removals
  }

  private func commit(_ commands: [Command]) {
    guard !commands.isEmpty else { return }
    isBusy = true
    context.commit(commands[...]) { [self] error in
      isBusy = false
      guard let error, !isStopped else { return reconcile() }
      logger.warning("failed to end a peering", metadata: ["error": "\(error)"])
      reconcile(after: Self.retryDelay)
    }
  }
}
