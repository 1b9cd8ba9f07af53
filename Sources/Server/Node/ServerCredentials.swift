package import Logging
import Model
package import NIOCore
import ProconsulCA
import ProconsulKernel
import ProconsulStore
import Synchronization
package import TransportSecurity

/// What a server's listeners need from the mesh CA: the certificate presented to proxies (`ports.grpc_tls`) and, with
/// `auto_encrypt.allow_tls`, the roots for verifying agents.
///
/// Watches the roots in the server's own state, and has the CA's provider sign, with or without a leader.
package final class ServerCredentials: Sendable {
  private static let retryDelay = TimeAmount.seconds(10)

  private struct State {
    var roots = CARoots()
    var query: (any PendingQuery)?
    var renewal: Scheduled<Void>?
    var isStopped = false
  }

  private let server: ServerNode
  private let security: TransportSecurity
  private let trustsAgents: Bool
  private let loop: any EventLoop
  private let logger: Logger
  private let state = Mutex(State())

  /// - Parameter trustsAgents: whether to accept the certificates that servers issue to agents.
  package init(
    _ server: ServerNode, security: TransportSecurity, trustsAgents: Bool, on loop: any EventLoop, logger: Logger
  ) {
    self.server = server
    self.security = security
    self.trustsAgents = trustsAgents
    self.loop = loop
    self.logger = logger
  }

  package func start() { loop.execute { self.follow() } }

  package func stop() {
    let query = state.withLock { state in
      state.isStopped = true
      state.renewal?.cancel()
      return state.query
    }
    query?.cancel()
  }

  /// A server that starts without a quorum answers no query, but must still verify its clients with the stored CA
  /// roots.
  private func takeStoredRoots() {
    guard !server.answersStaleReads, !state.withLock({ $0.isStopped }) else { return }
    let roots = ConnectCARoots().evaluate(server.store.current).value
    if !roots.activeID.isEmpty { take(roots) }
    loop.scheduleTask(in: .milliseconds(250)) { [weak self] () -> Void in self?.takeStoredRoots() }
  }

  private func follow() {
    takeStoredRoots()
    let watch = RepeatedQuery.roots(after: 0, backend: server, on: loop) { [weak self] in self?.take($0.value) }
    let isStopped = state.withLock { state in
      state.query = watch
      return state.isStopped
    }
    if isStopped { watch.cancel() }
  }

  private func take(_ roots: CARoots) {
    let isNew = state.withLock { state in
      defer { state.roots = roots }
      return state.roots != roots
    }
    guard isNew else { return }
    if trustsAgents {
      do throws(TLSError) {
        try security.setClientAuthorities(roots.certificates)
      } catch {
        logger.error("failed to load the CA roots", metadata: ["error": "\(error)"])
      }
    }
    certify()
  }

  private func certify() {
    server.leaderTasks.components[CAManager.self]?.certifyServer { [weak self] result in self?.use(result) }
  }

  private func use(_ result: Result<IssuedCertificate, ServerError>) {
    do {
      let issued = try result.get()
      try security.setMeshCertificate(
        AutomaticCertificate(chain: issued.certPEM, key: issued.privateKeyPEM.revealed, authorities: []))
      renew(in: issued.untilRenewal())
    } catch {
      logger.error("failed to issue this server's gRPC certificate", metadata: ["error": "\(error)"])
      renew(in: Self.retryDelay)
    }
  }

  private func renew(in delay: TimeAmount) {
    state.withLock { state in
      if state.isStopped { return }
      state.renewal?.cancel()
      state.renewal = loop.scheduleTask(in: delay) { [weak self] in self?.certify() }
    }
  }
}
