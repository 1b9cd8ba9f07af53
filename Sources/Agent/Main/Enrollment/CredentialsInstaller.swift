import Basics
import Model
import ProconsulAgentConfiguration
import ProconsulCertificates
import ProconsulEnrollment
import Synchronization
import TransportSecurity

/// Hands the certificate, the gossip keys and the tokens of an enrolled machine to the components that use them.
final class CredentialsInstaller: Sendable {
  private struct Installed {
    var chain: String
    var key: Secret
    var certificate: SignedCertificate
    /// The CA with which a server signed its own certificate.
    var signer: String?
    /// The number of seconds by which renewal is delayed, so that machines that joined together do not renew together.
    var delay: Int64
  }

  private let configuration: RuntimeConfiguration
  private let security: TransportSecurity
  private let keyrings: KeyringStore
  private let tokens: AgentTokenStore
  private let installed = Mutex<Installed?>(nil)

  init(
    _ configuration: RuntimeConfiguration, security: TransportSecurity, keyrings: KeyringStore, tokens: AgentTokenStore
  ) {
    self.configuration = configuration
    self.security = security
    self.keyrings = keyrings
    self.tokens = tokens
  }

  /// The installed certificate; nil unless the machine is enrolled.
  var certificate: SignedCertificate? { installed.withLock { $0?.certificate } }

  var isCertificateDue: Bool {
    installed.withLock { $0.map { $0.certificate.isDue(at: WallClock.seconds, delay: $0.delay) } } ?? false
  }

  /// Reads and writes files, so it must not run on an event loop. A server signs a new certificate for itself if one is due.
  func install(_ credentials: MachineCredentials) throws {
    guard let grant = credentials.grant else { return }
    var next = installed.withLock { $0 }
    if let signer = grant.signer {
      if next?.signer != signer.certificate || isCertificateDue {
        next = try sign(for: credentials, grant, with: signer)
      }
    } else if next?.chain != credentials.certificate {
      next = try Self.installed(chain: credentials.certificate, key: credentials.key, signer: nil)
    }
    guard let next else { preconditionFailure("both branches provide the first certificate") }
    try security.setEnrolledCertificate(EnrolledCertificate(chain: next.chain, key: next.key, grant))
    installed.withLock { $0 = next }
    keyrings.take(grant.gossip, areManaged: grant.stage > .adopting)
    tokens.setEnrolled(agent: grant.agentToken.revealed, dns: grant.dnsToken.revealed)
  }

  private func sign(for credentials: MachineCredentials, _ grant: Grant, with signer: AgentAuthority) throws
    -> Installed
  {
    let key = try PrivateKey.generate(.p256)
    let names = credentials.machine(nodeID: "").certificateNames(
      datacenter: grant.datacenter, domain: grant.domain, address: configuration.addresses.advertiseLAN.description,
      extra: configuration.enrollment.certificateNames)
    let chain = try signer.chain(
      for: key.publicKey, named: credentials.node, names,
      lifetime: configuration.enrollment.certificateLifetime.duration,
      now: WallClock.seconds)
    return try Self.installed(chain: chain, key: Secret(key.pem), signer: signer.certificate)
  }

  private static func installed(chain: String, key: Secret, signer: String?) throws -> Installed {
    let certificate = try SignedCertificate(pem: chain)
    let delay = Int64.random(in: 0...max(certificate.agentLifetime.components.seconds / 10, 0))
    return Installed(chain: chain, key: key, certificate: certificate, signer: signer, delay: delay)
  }
}
