import ProconsulAgentConfiguration
import ProconsulChecks
import ProconsulRPC
import TransportSecurity

// Converts the TLS configuration.

extension AgentTLSSettings {
  init(_ configuration: RuntimeConfiguration) {
    self.init()
    https = TLSSettings(configuration.tls.https)
    grpc = TLSSettings(configuration.tls.grpc)
    internalRPC = TLSSettings(configuration.tls.internalRPC)
    internalRPC.awaitsAutomaticCertificate = configuration.autoEncrypt.tls || configuration.autoConfig.enabled
    internalRPC.trustsFirstServer = configuration.autoEncrypt.tls
    internalRPC.nativeProtocols = ServerProtocols.applicationProtocols
    if configuration.federatesThroughGateways { internalRPC.gatewayProtocols = GatewayDialer.applicationProtocols }
    domain = configuration.dns.domain
  }
}

extension TLSSettings {
  init(_ interface: RuntimeConfiguration.TLS.Interface) {
    self.init()
    authorityFile = interface.caFile
    authorityDirectory = interface.caPath
    certificateFile = interface.certFile
    keyFile = interface.keyFile
    minimumVersion =
      switch interface.minVersion {
      case .tls10: .tls10
      case .tls11: .tls11
      case .automatic, .tls12: .tls12
      case .tls13: .tls13
      }
    cipherSuites = interface.cipherSuites
    curves = interface.curves.map { curve in
      switch curve {
      case .x25519MLKEM768: .x25519MLKEM768
      case .x25519: .x25519
      case .p256: .p256
      case .p384: .p384
      case .p521: .p521
      }
    }
    verifiesIncoming = interface.verifyIncoming
    verifiesOutgoing = interface.verifyOutgoing
    verifiesServerHostname = interface.verifyServerHostname
    usesAutomaticCertificate = interface.useAutomaticCertificate
  }
}

extension RuntimeConfiguration {
  /// The TLS configuration for checks; nil unless `enable_agent_tls_for_checks` is set.
  func checkTLS(_ security: TransportSecurity) -> AgentTLS? {
    guard checkSettings.enableAgentTLS else { return nil }
    return AgentTLS(security.checkOptions, serverName: tls.serverName.isEmpty ? nodeName : tls.serverName)
  }

  /// The names of TLS ports that are enabled without a certificate.
  func portsWithoutCertificate(_ security: TransportSecurity) -> [String] {
    addresses.https.isEmpty || security.acceptingContext(.https) != nil ? [] : ["https"]
  }
}
