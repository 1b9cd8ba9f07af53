import CNIOBoringSSL
import NIOSSL

/// The newest TLS session that an instance has offered to resume. Resuming spares both ends their signatures and the verification
/// of certificates, which are most of the cost of a new connection.
///
/// swift-nio-ssl has no API for sessions, so this calls its BoringSSL: docs/decisions/0008-tls-sessions.md.
final class SessionTicket {
  /// Where a connection retains its ticket.
  private static let slot = SSL_get_ex_new_index(0, nil, nil, nil) { _, ticket, _, _, _, _ in
    if let ticket { Unmanaged<SessionTicket>.fromOpaque(ticket).release() }
  }

  /// The certificate and roots of the session. Retained, so that the pointer cannot come to mean another.
  private var origin: (context: NIOSSLContext, pointer: OpaquePointer)?
  private var session: OpaquePointer? { didSet { SSL_SESSION_free(oldValue) } }

  deinit { SSL_SESSION_free(session) }

  /// Has a client's context, before its first use, give new sessions to the tickets of their connections.
  static func collect(from context: NIOSSLContext) {
    guard let pointer = Mirror(reflecting: context).descendant("sslContext") as? OpaquePointer else { return }
    SSL_CTX_set_session_cache_mode(pointer, SSL_SESS_CACHE_CLIENT)
    SSL_CTX_sess_set_new_cb(pointer) { connection, session in
      guard let stored = SSL_get_ex_data(connection, SessionTicket.slot) else { return 0 }
      let ticket = Unmanaged<SessionTicket>.fromOpaque(stored).takeUnretainedValue()
      // A connection from before a renewal must not bring the former certificate back.
      guard ticket.origin?.pointer == SSL_get_SSL_CTX(connection) else { return 0 }
      ticket.session = session
      // The session is ours to free.
      return 1
    }
  }

  /// Offers the session in a handshake that has not begun, and keeps the one that it yields.
  ///
  /// - Returns: tells, once the handshake is over, whether it was resumed.
  func offer(in handler: NIOSSLClientHandler, of context: NIOSSLContext) -> () -> Bool {
    guard let owner = Mirror(reflecting: handler).superclassMirror?.descendant("connection"),
      let connection = Mirror(reflecting: owner).descendant("ssl") as? OpaquePointer
    else { return { false } }
    if origin?.context !== context { (origin, session) = ((context, SSL_get_SSL_CTX(connection)), nil) }
    if let session { SSL_set_session(connection, session) }
    if SSL_set_ex_data(connection, Self.slot, Unmanaged.passUnretained(self).toOpaque()) == 1 {
      _ = Unmanaged.passRetained(self)
    }
    return { withExtendedLifetime(owner) { SSL_session_reused(connection) == 1 } }
  }

  func forget() { session = nil }
}
