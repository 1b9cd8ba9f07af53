package import Basics
import NIOCore
package import NIOSSL
import Synchronization
import X509

/// One end of any number of TLS connections. They share the keys of session tickets.
///
/// Every connection of an agent, a proxy, a command and the client library gets its TLS from here.
package final class TLSContext: Sendable {
  private struct State {
    let library: NIOSSLContext
    let trusted: TrustStore.Selection?

    init(_ role: TLSRole, _ options: Options, now: Int) throws {
      trusted = options.trust?.selection(for: role.peer, now: now)
      // A server with pinned certificates verifies all clients by a callback, and the library only announces the names.
      let announced = role == .server ? trusted?.pinned ?? [] : []
      let authorities = (trusted?.authorities ?? []) + announced
      library = try NIOSSLContext(configuration: options.configuration(authorities: authorities))
    }
  }

  private let role: TLSRole
  let options: Options
  private let now: @Sendable () -> Int
  private let state: Mutex<State>

  /// - Parameter now: the wall clock, in seconds since 1970.
  package init(
    _ role: TLSRole, _ options: Options, now: @escaping @Sendable () -> Int = { Int(WallClock.seconds) }
  ) throws(ConnectionFailure) {
    self.role = role
    self.options = options
    self.now = now
    do {
      state = Mutex(try State(role, options, now: now()))
    } catch NIOSSLError.failedToLoadPrivateKey {
      // The key was parsed before, so what fails is matching it to the certificate.
      throw .keyMismatch
    } catch {
      throw HandshakeFailure.describe(error)
    }
  }

  /// The state is made again when a trusted CA has expired.
  private var current: State {
    state.withLock { state in
      if let expiry = state.trusted?.expiry, expiry < now(), let next = try? State(role, options, now: now()) {
        state = next
      }
      return state
    }
  }

  var library: NIOSSLContext { current.library }

  /// Whether a handshake may verify the peer on another thread.
  var hasPinnedCertificates: Bool { current.trusted?.pinned.isEmpty == false }

  /// The first handler of an accepted connection.
  ///
  /// - Parameter verification: replaces the verification of the client's chain.
  package func serverHandler(verification: NIOSSLCustomVerificationCallback? = nil) -> NIOSSLServerHandler {
    precondition(role == .server)
    let state = current
    guard let verification = verification ?? pinning(state.trusted, peer: .any) else {
      return NIOSSLServerHandler(context: state.library)
    }
    return NIOSSLServerHandler(context: state.library, customVerificationCallback: verification)
  }

  /// The first handler of a connection in the mesh, whose caller compares SPIFFE IDs. All others use `ClientTLS`.
  ///
  /// - Parameter verification: replaces the verification of the server's chain.
  package func clientHandlerWithoutNameCheck(
    _ server: ServerName, verification: NIOSSLCustomVerificationCallback? = nil
  ) throws -> NIOSSLClientHandler {
    precondition(role == .client)
    let state = current
    guard let verification = verification ?? pinning(state.trusted, peer: server) else {
      return try NIOSSLClientHandler(context: state.library, serverHostname: server.indication)
    }
    return try NIOSSLClientHandler(
      context: state.library, serverHostname: server.indication, customVerificationCallback: verification)
  }

  /// The TLS library can trust a certificate only as a CA, which would let its key sign for any name. So a peer that
  /// might present a pinned certificate is verified here.
  private func pinning(_ trusted: TrustStore.Selection?, peer: ServerName) -> NIOSSLCustomVerificationCallback? {
    guard let trusted, let store = options.trust else { return nil }
    let pinned = trusted.pinned.filter { HandshakeFailure(peer, trust: nil, now: now()).refusal($0) == nil }
    // The library of a server has the pinned certificates, too, and so must not verify even if they have expired.
    if role == .server ? trusted.pinned.isEmpty : pinned.isEmpty { return nil }
    return { [role] chain, verdict in
      if let leaf = chain.first, pinned.contains(leaf) { return verdict.succeed(.certificateVerified) }
      let issuers = chain.prefix(ChainVerifier.chainMax).flatMap(store.issuers).filter(trusted.authorities.contains)
      if issuers.isEmpty { return verdict.succeed(.failed) }
      verdict.completeWithTask {
        let authorities = issuers.compactMap(\.parsed)
        try await ChainVerifier(authorities: authorities).verify(chain.map { try $0.toDERBytes() }, as: role.peer)
        return .certificateVerified
      }
    }
  }
}

extension ConnectionFailure {
  static let keyMismatch = ConnectionFailure(.certificate, TLSError.Problem.keyMismatch.description)
}
