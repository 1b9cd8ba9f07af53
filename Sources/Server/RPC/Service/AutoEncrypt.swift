import Model
import NIOCore
import ProconsulCA
import ProconsulCertificates
import ProconsulKernel
import ProconsulServer
package import TransportSecurity

/// What a server provides to agents without a certificate (`auto_encrypt.allow_tls`).
package struct AutoEncryptSettings: Sendable {
  fileprivate static let authoritiesMethod = "Status.AgentCAs"

  private let security: TransportSecurity

  package init(_ security: TransportSecurity) { self.security = security }

  /// The CAs of the servers' own certificates, in PEM.
  var manualAuthorities: [String] { security.manualAuthorities.map { SignedCertificate.pem(der: $0) } }
  var verifiesServerHostname: Bool { security.verifiesServerHostname(.internalRPC) }
}

extension ClusterBackend {
  /// The CAs in the TLS files of this client's server; nil if the server does not provide them.
  package func manualAuthorities() async -> [String]? {
    guard !servers.includesConsul, let address = servers.first else { return nil }
    return try? await ask(address, AutoEncryptSettings.authoritiesMethod, DCSpecificRequest(), on: client.anyLoop)
      as [String]
  }
}

extension RPCMethodTable {
  /// The method needs no token, because CA certificates are public.
  mutating func registerAuthorities(_ settings: AutoEncryptSettings) {
    thisServer(AutoEncryptSettings.authoritiesMethod) { (_, _: DCSpecificRequest) in settings.manualAuthorities }
  }

  /// The methods for agents without a certificate.
  mutating func registerUncertified(_ settings: AutoEncryptSettings?) {
    registerAutoConfiguration()
    answer("AutoEncrypt.Sign") {
      [backend, server] (request: CASignRequest, loop, completion: @escaping RPCAnswer<AutoEncryptReply>) in
      guard let settings else {
        return completion(
          .failure(
            .invalid("this server does not issue certificates to agents; set auto_encrypt.allow_tls on the servers")))
      }
      guard request.datacenter == server.datacenter else {
        return completion(
          .failure(
            .invalid(
              "the agent is in datacenter '\(request.datacenter)', but this server is in '\(server.datacenter)'; "
                + "correct the agent's datacenter setting or its join addresses")))
      }
      AutoEncryptCall(backend: backend, settings: settings, loop: loop, completion: completion).start(request)
    }
  }
}

/// Issues a certificate to a new agent, together with the CAs that it needs.
private struct AutoEncryptCall: Sendable {
  let backend: ClusterBackend
  let settings: AutoEncryptSettings
  let loop: any EventLoop
  let completion: @Sendable (Result<AutoEncryptReply, ServerError>) -> Void

  func start(_ request: CASignRequest) {
    do throws(ServerError) {
      // Other identities require a certificate.
      guard case .agent = try LeafSigningRequest(pem: request.csr).identity.kind else {
        throw .invalid("SPIFFE ID in CSR must be an agent ID")
      }
    } catch {
      return completion(.failure(error))
    }
    backend.write(
      ConnectCASign(signingRequest: request.csr), in: .default, datacenter: "", token: request.token, on: loop
    ) {
      result in
      switch result {
      case .failure(let error): completion(.failure(error))
      case .success(let issued): addRoots(to: issued)
      }
    }
  }

  private func addRoots(to issued: IssuedCertificate) {
    backend.query(ConnectCARoots(), QueryOptions(in: .default), on: loop) { result in
      completion(
        result.map { answer in
          var reply = AutoEncryptReply()
          reply.issuedCert = issued
          reply.connectCARoots = IndexedCARoots(answer.value)
          reply.connectCARoots.meta = RPCQueryMeta(answer)
          reply.manualCARoots = settings.manualAuthorities
          reply.verifyServerHostname = settings.verifiesServerHostname
          return reply
        })
    }
  }
}
