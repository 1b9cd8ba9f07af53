import NIOCore

#if TLS
  import Basics
  import NIOSSL
  import TransportSecurity

  /// TLS for the connections to an agent.
  struct ConnectionSecurity: Sendable {
    private static let handshakeTimeout = TimeAmount.seconds(30)

    private let context: TLSContext
    private let server: ServerName

    /// Nil for an address without TLS. All files are read now, so that a wrong path is reported before anything is sent.
    init?(_ configuration: ClientConfiguration) throws(ClientError) {
      let (authorities, certificate) = (
        try configuration.tls.loadAuthorities(), try configuration.tls.loadCertificate()
      )
      guard configuration.address.isSecure else { return nil }
      let trust = configuration.tls.verifies ? authorities ?? .system() : nil
      do { context = try TLSContext(.client, .init(trust: trust, certificate: certificate)) } catch {
        throw .configuration(error.description)
      }
      server = ServerName(configuration.expectedServerName)
    }

    /// Completes when the agent's certificate is verified.
    func secure(_ channel: any Channel) -> EventLoopFuture<Void> {
      ClientTLS.secure(channel, context, server, timeout: Self.handshakeTimeout)
    }

    /// Whether the server has closed the connection without a close_notify, as many do.
    static func isAbruptClose(_ error: any Error) -> Bool { error as? NIOSSLError == .uncleanShutdown }

    /// Nil for errors that are not about TLS.
    static func cause(of error: any Error) -> String? {
      HandshakeFailure.explains(error) ? "\(HandshakeFailure.describe(error))" : nil
    }
  }

  extension ClientConfiguration.TLS {
    fileprivate func loadCertificate() throws(ClientError) -> CertificatePair? {
      if certificateFile == nil, keyFile == nil { return nil }
      guard let certificateFile, let keyFile else {
        throw .configuration("both client cert and client key must be provided")
      }
      do { return try CertificatePair(file: certificateFile, keyFile: keyFile) } catch {
        throw .configuration(error.description)
      }
    }

    fileprivate func loadAuthorities() throws(ClientError) -> TrustStore? {
      do {
        return try PEMFiles.authorities(file: authorityFile ?? "", directory: authorityDirectory ?? "").map(
          TrustStore.init)
      } catch {
        throw .configuration("Error loading CA \(authorityFile == nil ? "Path" : "File"): \(error)")
      }
    }
  }
#else
  /// Without the package's `TLS` trait, TLS is unavailable.
  struct ConnectionSecurity: Sendable {
    init?(_ configuration: ClientConfiguration) throws(ClientError) {
      guard configuration.address.isSecure else { return nil }
      throw .configuration("HTTPS needs the TLS trait of the proconsul package")
    }

    func secure(_ channel: any Channel) -> EventLoopFuture<Void> { channel.eventLoop.makeSucceededVoidFuture() }
    static func isAbruptClose(_ error: any Error) -> Bool { false }
    static func cause(of error: any Error) -> String? { nil }
  }
#endif
