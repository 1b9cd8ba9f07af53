import Basics
import Model
import NIOCore
import NIOSSL
import ProconsulCA
import ProconsulRPCFraming
package import TransportSecurity

/// TLS on the server port. Settings are read for each connection, so reloaded certificates apply to the next one.
package struct PortSecurity: Sendable {
  private let security: TransportSecurity
  private let datacenter: String

  package init(_ security: TransportSecurity, datacenter: String) {
    self.security = security
    self.datacenter = datacenter
  }

  /// Whether plaintext connections are rejected (`verify_incoming`).
  var requiresTLS: Bool { security.verifiesIncoming(.internalRPC) }

  /// TLS for a connection; nil without a certificate.
  func tls(_ opening: TransportSecurity.RPCOpening) -> ServerTLS? {
    security.acceptingContext(opening).map { ServerTLS($0) }
  }

  func isRevoked(_ tls: NIOSSLServerHandler?) -> Bool { security.isRevoked(tls?.peerCertificate) }

  /// Whether the peer may use this protocol: Raft requires a server certificate if certificates are verified.
  func allows(_ named: ServerProtocol, _ tls: NIOSSLServerHandler?) -> Bool {
    named != .raft || security.mayBeServer(tls?.peerCertificate, datacenter: datacenter)
  }

  /// Whether the peer's certificate is that of a server, in any datacenter.
  func isServer(_ tls: NIOSSLServerHandler?) -> Bool {
    guard let names = tls?.peerCertificate.map({ CertificateNames($0) }), !names.hasWorkloadIdentity else {
      return false
    }
    return names.dnsNames.contains(where: ServerNames(domain: security.settings.domain).areCovered)
  }

  /// Describes a failed handshake.
  func describe(_ error: any Error, _ tls: NIOSSLServerHandler?) -> ConnectionFailure {
    HandshakeFailure(expected: "", now: Int(clamping: WallClock.now().unixSeconds))
      .describe(error, certificate: tls?.peerCertificate)
  }
}
