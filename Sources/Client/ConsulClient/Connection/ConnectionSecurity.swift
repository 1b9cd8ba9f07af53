import NIOCore

#if TLS
  import Basics
  import NIOSSL
  import TransportSecurity

  /// TLS for the connections to an agent.
  struct ConnectionSecurity: Sendable {
    private let context: NIOSSLContext
    private let nameCheck: ServerNameCheck
    private let configuration: ClientConfiguration

    /// Nil for an address without TLS.
    init?(_ configuration: ClientConfiguration) throws(ClientError) {
      let settings = try configuration.tls.load()
      guard configuration.address.isSecure else { return nil }
      do { context = try NIOSSLContext(configuration: settings) } catch NIOSSLError.failedToLoadPrivateKey {
        throw .configuration(TLSError.Problem.keyMismatch.description)
      } catch { throw .configuration("tls: \(error)") }
      nameCheck = ServerNameCheck(expected: configuration.expectedServerName)
      self.configuration = configuration
    }

    func install(in channel: any Channel) throws {
      let name = IPAddress(nameCheck.expected) == nil ? nameCheck.expected : nil
      let pipeline = channel.pipeline.syncOperations
      let tls = try NIOSSLClientHandler(context: context, serverHostname: name)
      try pipeline.addHandler(tls)
      if configuration.tls.verifies { try pipeline.addHandler(ServerNameHandler(tls, nameCheck)) }
    }

    /// Returns once the agent's certificate is verified. Nothing may be sent before.
    func verify(_ connection: AgentConnection) async throws {
      do {
        try await connection.secured.get()
      } catch {
        guard "\(error)".contains("CERTIFICATE_VERIFY_FAILED"),
          case .host(let host, let port) = configuration.address.endpoint,
          let reason = await nameCheck.reason(at: host, port: port)
        else { throw error }
        throw CertificateRefused(reason: reason)
      }
    }

    /// Nil for errors that are not about TLS.
    func cause(of error: any Error) -> String? {
      if let error = error as? CertificateRefused { return error.reason }
      guard error is NIOSSLError || error is NIOSSLExtraError || error is BoringSSLError else { return nil }
      let text = "\(error)"
      if text.contains("WRONG_VERSION_NUMBER") || text.contains("HTTP_REQUEST") {
        return "http: server gave HTTP response to HTTPS client"
      }
      return HandshakeFailure(expected: nameCheck.expected, now: 0).describe(error, certificate: nil)
    }
  }
#else
  /// Without the package's `TLS` trait, TLS is unavailable.
  struct ConnectionSecurity: Sendable {
    init?(_ configuration: ClientConfiguration) throws(ClientError) {
      guard configuration.address.isSecure else { return nil }
      throw .configuration("HTTPS needs the TLS trait of the proconsul package")
    }

    func install(in channel: any Channel) throws {}
    func verify(_ connection: AgentConnection) async throws {}
    func cause(of error: any Error) -> String? { nil }
  }
#endif
