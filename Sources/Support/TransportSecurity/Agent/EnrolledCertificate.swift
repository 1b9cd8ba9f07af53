/// The certificate of an enrolled agent, in PEM, and what its datacenter requires of internal RPC. The requirements only add to
/// those of the configuration.
package struct EnrolledCertificate: Sendable, Equatable {
  /// The longest chain that all common clients accept from a server. Java refuses a longer one even if it trusts the
  /// leaf's issuer (`jdk.tls.client.maxInboundCertificateChainLength`, JDK-8313236). In runs of OpenJDK 17, Go, curl and
  /// Python, all of them followed a chain of this length to its oldest CA.
  static let serverChainMax = 10
  /// The longest chain that Java accepts from a client (`jdk.tls.server.maxInboundCertificateChainLength`, JDK-8313236).
  static let clientChainMax = 8

  /// The leaf, followed by the cross certificates from the newest to the oldest.
  package var chain: String
  package var key: String
  package var authorities: [String]
  /// The DNS domain in the names of the servers.
  package var domain: String
  /// Whether connections to servers use TLS, although the configuration may not ask for it.
  package var usesTLS = false
  /// Whether internal RPC presents this certificate even if the configuration names a certificate file.
  package var replacesFiles = false
  /// Whether servers must present a certificate with a server's name.
  package var verifiesOutgoing = false
  /// Whether callers must present a certificate. The CAs from files are then no longer trusted.
  package var verifiesIncoming = false

  package init(chain: String, key: String, authorities: [String], domain: String) {
    self.chain = chain
    self.key = key
    self.authorities = authorities
    self.domain = domain
  }

  var material: AutomaticCertificate { AutomaticCertificate(chain: chain, key: key, authorities: authorities) }

  func applied(to configured: AgentTLSSettings) -> AgentTLSSettings {
    var settings = configured
    if replacesFiles {
      settings.domain = domain
      settings.internalRPC.certificateFile = ""
      settings.internalRPC.keyFile = ""
    }
    if verifiesOutgoing {
      settings.internalRPC.verifiesOutgoing = true
      settings.internalRPC.verifiesServerHostname = true
    }
    if verifiesIncoming {
      settings.internalRPC.verifiesIncoming = true
      settings.internalRPC.authorityFile = ""
      settings.internalRPC.authorityDirectory = ""
    }
    return settings
  }
}
