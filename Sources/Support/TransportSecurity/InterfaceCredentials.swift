import NIOCore
import NIOSSL

/// The certificates and contexts of one interface, from its files or issued by the servers.
struct InterfaceCredentials: Sendable {
  let serverContext: NIOSSLContext?
  /// For connections that begin with the handshake; nil on interfaces without them.
  let nativeContext: NIOSSLContext?
  /// For clients that have no certificate yet.
  let anonymousContext: NIOSSLContext?
  /// The server context for enrollment. It presents the enrolled server's certificate, even if other connections
  /// present a different one.
  let enrollmentContext: NIOSSLContext?
  let rpcClientContext: NIOSSLContext?
  /// For connections through mesh gateways, by the one ALPN protocol that each offers.
  let gatewayContexts: [String: NIOSSLContext]
  /// For the servers of peered clusters, which trust only the mesh's roots and have no certificate.
  let peeringContext: NIOSSLContext?
  private let certificate: CertificatePair?
  /// When the certificate expires, in seconds since 1970; nil for a mesh certificate or an enrolled agent's
  /// certificate.
  let expiry: Int?
  /// When the first of the CAs from files that this interface depends on expires, in seconds since 1970.
  let authorityExpiry: Int?
  let isCertificateFromFile: Bool
  /// The CAs from files, and the agent CA of an enrolled datacenter.
  let ownAuthorities: [NIOSSLCertificate]
  private let authorities: [NIOSSLCertificate]?
  private let settings: TLSSettings

  init(
    _ interface: TransportSecurity.Interface, _ settings: TLSSettings, _ automatic: AutomaticCertificate?,
    enrolled: AutomaticCertificate?, mesh: AutomaticCertificate?, clientAuthorities: [String]
  ) throws(TLSError) {
    self.settings = settings
    let own = try settings.loadAuthorities()
    // The CA files of HTTPS and gRPC decide who may connect there, so the agent CA is not added to them.
    let ofAgents = interface == .internalRPC || own == nil ? try enrolled?.loadAuthorities() : nil
    ownAuthorities = (own ?? []) + (ofAgents ?? [])
    let given = try automatic?.loadAuthorities()
    authorities = own == nil && given == nil && ofAgents == nil ? nil : ownAuthorities + (given ?? [])
    enrollmentContext = interface == .internalRPC ? try Self.enrollmentContext(settings, enrolled) : nil
    let mayUseAutomatic = interface != .grpc || settings.usesAutomaticCertificate
    var found = try settings.loadCertificate()
    isCertificateFromFile = found != nil
    let chain = found?.chain ?? []
    let ofIssuers = chain.first.flatMap { (Array(chain.dropFirst()) + (own ?? [])).expiry(ofIssuersOf: $0) }
    // Once the last CA has expired, no peer can be verified.
    authorityExpiry = [ofIssuers, own?.map { Int($0.notValidAfter) }.max()].compactMap(\.self).min()
    if found == nil, mayUseAutomatic { found = try automatic?.loadCertificate() }
    expiry = found?.chain.first.map { Int($0.notValidAfter) }
    if found == nil, mayUseAutomatic { found = try enrolled?.loadCertificate() }
    if found == nil { found = try mesh?.loadCertificate() }
    certificate = found
    rpcClientContext = try Self.rpcClientContext(interface, settings, authorities, certificate, automatic)
    gatewayContexts = try Self.gatewayContexts(settings, ownAuthorities, found)
    peeringContext = try Self.peeringContext(settings, try mesh?.loadCertificate())
    guard let certificate else {
      serverContext = nil
      nativeContext = nil
      anonymousContext = nil
      return
    }
    let trusted = (authorities ?? []) + (try AutomaticCertificate.load(clientAuthorities))
    func context(_ change: (inout TLSConfiguration) -> Void) throws(TLSError) -> NIOSSLContext {
      var configuration = Self.serverConfiguration(interface, settings, certificate, trusted)
      change(&configuration)
      return try Self.context(interface, configuration)
    }
    serverContext = try context { _ in }
    guard interface == .internalRPC else {
      nativeContext = nil
      anonymousContext = nil
      return
    }
    anonymousContext = try context { $0.certificateVerification = .none }
    nativeContext =
      trusted.isEmpty || settings.nativeProtocols.isEmpty
      ? nil
      : try context {
        $0.certificateVerification = .noHostnameVerification
        $0.applicationProtocols = settings.nativeProtocols
      }
  }

  private static func serverConfiguration(
    _ interface: TransportSecurity.Interface, _ settings: TLSSettings, _ certificate: CertificatePair,
    _ trusted: [NIOSSLCertificate]
  ) -> TLSConfiguration {
    var configuration = TLSConfiguration.makeServerConfiguration(
      certificateChain: certificate.chain.map { .certificate($0) }, privateKey: .privateKey(certificate.key))
    configuration.applicationProtocols = interface.applicationProtocols(settings)
    // A client that never sends close_notify must not delay shutdown.
    configuration.shutdownTimeout = .seconds(1)
    configuration.certificateVerification = settings.verifiesIncoming ? .noHostnameVerification : .none
    configuration.trustRoots = .certificates(trusted)
    // Browsers choose their client certificate by the CAs the server names.
    configuration.sendCANameList = settings.verifiesIncoming
    settings.apply(to: &configuration)
    return configuration
  }

  private static func gatewayContexts(
    _ settings: TLSSettings, _ authorities: [NIOSSLCertificate], _ certificate: CertificatePair?
  ) throws(TLSError) -> [String: NIOSSLContext] {
    var configuration = clientConfiguration(settings, authorities, certificate)
    configuration.certificateVerification = .noHostnameVerification
    configuration.shutdownTimeout = .seconds(1)
    var contexts: [String: NIOSSLContext] = [:]
    for name in settings.gatewayProtocols {
      configuration.applicationProtocols = [name]
      contexts[name] = try context(.internalRPC, configuration)
    }
    return contexts
  }

  private static func peeringContext(
    _ settings: TLSSettings, _ certificate: CertificatePair?
  ) throws(TLSError) -> NIOSSLContext? {
    guard let certificate else { return nil }
    var configuration = serverConfiguration(.grpc, settings, certificate, [])
    configuration.certificateVerification = .none
    configuration.sendCANameList = false
    return try context(.grpc, configuration)
  }

  private static func enrollmentContext(
    _ settings: TLSSettings, _ enrolled: AutomaticCertificate?
  ) throws(TLSError) -> NIOSSLContext? {
    guard let certificate = try enrolled?.loadCertificate() else { return nil }
    var configuration = serverConfiguration(.internalRPC, settings, certificate, [])
    configuration.certificateVerification = .none
    configuration.sendCANameList = false
    return try context(.internalRPC, configuration)
  }

  /// Created once, because every connection to another server needs it.
  private static func rpcClientContext(
    _ interface: TransportSecurity.Interface, _ settings: TLSSettings, _ authorities: [NIOSSLCertificate]?,
    _ certificate: CertificatePair?, _ automatic: AutomaticCertificate?
  ) throws(TLSError) -> NIOSSLContext? {
    let isWanted = authorities != nil || settings.verifiesOutgoing || settings.awaitsAutomaticCertificate
    guard interface == .internalRPC, isWanted else { return nil }
    // An agent requesting its first certificate may not know any CA.
    let usesMachine = authorities == nil && settings.awaitsAutomaticCertificate && !settings.trustsFirstServer
    var configuration = clientConfiguration(settings, usesMachine ? nil : authorities ?? [], certificate)
    configuration.certificateVerification =
      authorities == nil && settings.trustsFirstServer ? .none : settings.outgoingVerification(automatic)
    configuration.shutdownTimeout = .seconds(1)
    return try context(interface, configuration)
  }

  static func context(
    _ interface: TransportSecurity.Interface, _ configuration: TLSConfiguration
  ) throws(TLSError) -> NIOSSLContext {
    do {
      return try NIOSSLContext(configuration: configuration)
    } catch NIOSSLError.failedToLoadPrivateKey {
      // The key was parsed before, so what fails is matching it to the certificate.
      throw .certificate(.keyMismatch)
    } catch {
      throw .unusable(
        interface: interface, reason: HandshakeFailure(expected: "", now: 0).describe(error, certificate: nil))
    }
  }

  var leaf: NIOSSLCertificate? { certificate?.chain.first }

  var clientConfiguration: TLSConfiguration { Self.clientConfiguration(settings, authorities, certificate) }

  private static func clientConfiguration(
    _ settings: TLSSettings, _ authorities: [NIOSSLCertificate]?, _ certificate: CertificatePair?
  ) -> TLSConfiguration {
    var configuration = TLSConfiguration.makeClientConfiguration()
    if let authorities { configuration.trustRoots = .certificates(authorities) }
    if let certificate {
      configuration.certificateChain = certificate.chain.map { .certificate($0) }
      configuration.privateKey = .privateKey(certificate.key)
    }
    settings.apply(to: &configuration)
    return configuration
  }
}
