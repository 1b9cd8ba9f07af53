import Basics
import NIOSSL

/// The certificates and contexts of one interface, from its files or issued by the servers.
struct InterfaceCredentials: Sendable {
  let serverContext: TLSContext?
  /// For connections that begin with the handshake; nil on interfaces without them.
  private(set) var nativeContext: TLSContext?
  /// For clients that have no certificate yet.
  private(set) var anonymousContext: TLSContext?
  /// The server context for enrollment. It presents the enrolled server's certificate, even if other connections
  /// present a different one, and with the whole chain, for machines and join tokens that know only an old CA.
  private(set) var enrollmentContext: TLSContext?
  private(set) var rpcClientContext: TLSContext?
  /// For connections through mesh gateways, by the one ALPN protocol that each offers.
  private(set) var gatewayContexts: [String: TLSContext] = [:]
  /// For the servers of peered clusters, which trust only the mesh's roots and have no certificate.
  let peeringContext: TLSContext?
  /// For gRPC on an enrolled server whose `serverContext` presents the mesh certificate: the enrolled certificate.
  private var alternative: (context: TLSContext?, names: CertificateNames)?
  private let certificate: CertificatePair?
  /// What the agent presents to other programs as a client.
  private let clientCertificate: CertificatePair?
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
    let mayUseAutomatic = interface != .grpc || settings.usesAutomaticCertificate
    var found = try settings.loadCertificate()
    isCertificateFromFile = found != nil
    let chain = found?.chain ?? []
    let ofIssuers = chain.first.flatMap { (Array(chain.dropFirst()) + (own ?? [])).expiry(ofIssuersOf: $0) }
    // Once the last CA has expired, no peer can be verified.
    authorityExpiry = [ofIssuers, own?.map { Int($0.notValidAfter) }.max()].compactMap(\.self).min()
    if found == nil, mayUseAutomatic { found = try automatic?.loadCertificate() }
    expiry = found?.chain.first.map { Int($0.notValidAfter) }
    // Remote proxies verify a server's gRPC port with the mesh's roots, unless `use_auto_cert` is set.
    let prefersMesh = found == nil && mesh != nil && (enrolled == nil || !mayUseAutomatic)
    if prefersMesh { found = try mesh?.loadCertificate() }
    let wholeChain = try enrolled?.loadCertificate()
    let shortChain = wholeChain?.shortened(to: EnrolledCertificate.serverChainMax)
    clientCertificate = found ?? wholeChain?.shortened(to: EnrolledCertificate.clientChainMax)
    found = found ?? shortChain
    certificate = found
    func context(_ role: TLSRole, _ options: TLSContext.Options) throws(TLSError) -> TLSContext {
      do { return try TLSContext(role, options) } catch {
        throw error == .keyMismatch
          ? .certificate(.keyMismatch) : .unusable(interface: interface, reason: error.description)
      }
    }
    /// Nil without a certificate. Clients need one of their own if there is a trust store.
    func server(_ certificate: CertificatePair?, clients: TrustStore?, protocols: [String]? = nil) throws(TLSError)
      -> TLSContext?
    {
      guard let certificate else { return nil }
      var options = settings.options(
        trust: clients, certificate: certificate, protocols: protocols ?? interface.applicationProtocols(settings))
      options.namesAuthorities = settings.verifiesIncoming
      return try context(.server, options)
    }

    let ofClients = (authorities ?? []) + (try AutomaticCertificate.load(clientAuthorities))
    let clients = TrustStore(ofClients)
    serverContext = try server(found, clients: settings.verifiesIncoming ? clients : nil)
    peeringContext = try server(mesh?.loadCertificate(), clients: nil)
    if prefersMesh, let leaf = shortChain?.chain.first {
      alternative = (try server(shortChain, clients: settings.verifiesIncoming ? clients : nil), CertificateNames(leaf))
    }
    guard interface == .internalRPC else { return }
    anonymousContext = try server(found, clients: nil)
    enrollmentContext = try server(wholeChain, clients: nil)
    if !ofClients.isEmpty, !settings.nativeProtocols.isEmpty {
      nativeContext = try server(found, clients: clients, protocols: settings.nativeProtocols)
    }
    if authorities != nil || settings.verifiesOutgoing || settings.awaitsAutomaticCertificate {
      rpcClientContext = try context(.client, settings.options(trust: trustInServers(automatic), certificate: found))
    }
    let behindGateways = TrustStore(ownAuthorities)
    for name in settings.gatewayProtocols {
      gatewayContexts[name] = try context(
        .client, settings.options(trust: behindGateways, certificate: found, protocols: [name]))
    }
  }

  /// The context for one client, which gets the enrolled certificate if only that one has the name that it asks for.
  ///
  /// - Parameter name: the SNI; "" if the client sent none.
  func serverContext(for name: String) -> TLSContext? {
    guard let alternative, let leaf else { return serverContext }
    let isAlternative = !name.isEmpty && alternative.names.cover(name) && !CertificateNames(leaf).cover(name)
    return isAlternative ? alternative.context : serverContext
  }

  /// Nil accepts any server.
  private func trustInServers(_ automatic: AutomaticCertificate?) -> TrustStore? {
    guard settings.verifiesServers(automatic) else { return nil }
    if let authorities { return TrustStore(authorities) }
    // An agent requesting its first certificate may not know any CA.
    if settings.trustsFirstServer { return nil }
    return settings.awaitsAutomaticCertificate ? .system() : TrustStore([])
  }

  var leaf: NIOSSLCertificate? { certificate?.chain.first }

  /// For connections to other programs. Without CAs of its own, the agent has no trust store here.
  var clientOptions: TLSContext.Options {
    settings.options(trust: authorities.map(TrustStore.init), certificate: clientCertificate)
  }
}
