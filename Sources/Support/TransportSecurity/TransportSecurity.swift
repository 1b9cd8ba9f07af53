// TransportSecurity: the TLS of every connection.
//
// It owns the TLS library's contexts, the rules by which certificates are trusted and names compared, the texts that explain
// failed handshakes, and the certificates, keys and CAs that an agent has in force. It does not know who listens or connects,
// nor how certificates are issued.
//
//     TrustStore, CertificatePair ─▶ TLSContext.Options ─▶ TLSContext ─▶ ClientTLS, ServerTLS
//     an agent's settings, PEM files ─▶ TransportSecurity ─▶ a TLSContext for each of its interfaces

import Basics
public import NIOSSL
import Synchronization

/// The TLS settings of an agent, ready for use: contexts for what it listens on, configurations for what it connects to.
///
/// Listeners ask for the context per connection, so `update` takes effect without closing them; open connections keep the
/// context they began with.
public final class TransportSecurity: Sendable {
  /// The interfaces of an agent, each with its own TLS settings.
  public enum Interface: String, Sendable, CaseIterable {
    case internalRPC = "internal_rpc"
    case grpc
    case https

    /// The application protocols a server offers (ALPN, RFC 7301), the preferred one first.
    func applicationProtocols(_ settings: TLSSettings) -> [String] {
      switch self {
      case .internalRPC: []
      case .grpc: ["h2"]
      case .https: settings.hasCipherSuiteForHTTP2 ? ["h2", "http/1.1"] : ["http/1.1"]
      }
    }
  }

  /// How a connection to the server port begins.
  public enum RPCOpening: Sendable {
    /// A cleartext byte announced TLS.
    case announced
    /// The connection begins with the handshake, which names the protocol (ALPN); clients must always present a certificate.
    case native
    /// The client has no certificate yet and requests one.
    case withoutCertificate
    /// The client enrolls or renews its certificate, and trusts only the agent CA of the datacenter.
    case enrollment
  }

  /// Certificates issued at run time, in addition to the files.
  private struct Issued: Equatable {
    var automatic: AutomaticCertificate?
    /// A server's own certificate from the mesh CA.
    var mesh: AutomaticCertificate?
    /// Additional CAs (PEM) that may have issued the certificates of internal RPC clients.
    var clientAuthorities: [String] = []
    var enrolled: EnrolledCertificate?
  }

  private struct State {
    var configured: AgentTLSSettings
    var issued = Issued()
    var interfaces: [Interface: InterfaceCredentials]
    var revokedURIs: Set<String> = []

    var settings: AgentTLSSettings { issued.enrolled?.applied(to: configured) ?? configured }
  }

  private let state: Mutex<State>

  /// - Throws: `TLSError` for an unreadable file or a key that does not match its certificate.
  public init(_ settings: AgentTLSSettings) throws(TLSError) {
    state = Mutex(State(configured: settings, interfaces: try Self.load(settings, Issued())))
  }

  /// Reloads all files. On error nothing changes.
  public func update(_ settings: AgentTLSSettings) throws(TLSError) { try updating(to: settings)() }

  /// The same in two steps: reads all files and returns a closure that puts them into force.
  public func updating(to settings: AgentTLSSettings) throws(TLSError) -> @Sendable () -> Void {
    let issued = state.withLock { $0.issued }
    let interfaces = try Self.load(settings, issued)
    return { [self] in
      let latest = state.withLock { state in
        state.configured = settings
        state.interfaces = interfaces
        return state.issued
      }
      // Issued between the two steps.
      if latest != issued, let interfaces = try? Self.load(settings, latest) {
        state.withLock { $0.interfaces = interfaces }
      }
    }
  }

  /// The settings in force.
  public var settings: AgentTLSSettings { state.withLock { $0.settings } }

  /// Installs a certificate issued by the servers, for interfaces without configured certificate files.
  public func setAutomaticCertificate(_ certificate: AutomaticCertificate?) throws(TLSError) {
    try issue { $0.automatic = certificate }
  }

  /// Installs the certificate that the authority of the mesh has issued to this server. Proxies see it where no files are
  /// configured for gRPC.
  public func setMeshCertificate(_ certificate: AutomaticCertificate) throws(TLSError) {
    try issue { $0.mesh = certificate }
  }

  /// Replaces the additional CAs (PEM) accepted for internal RPC clients: servers accept certificates that the Connect CA
  /// issued to agents.
  public func setClientAuthorities(_ authorities: [String]) throws(TLSError) {
    try issue { $0.clientAuthorities = authorities }
  }

  /// Installs the certificate and the requirements of an enrolled agent.
  package func setEnrolledCertificate(_ certificate: EnrolledCertificate) throws(TLSError) {
    try issue { $0.enrolled = certificate }
  }

  /// Whether internal RPC no longer presents a certificate from a file.
  package var presentsEnrolledCertificate: Bool { state.withLock { $0.issued.enrolled?.replacesFiles == true } }

  /// Replaces the list of revoked URIs. Certificates with these URIs are rejected even if they are otherwise valid.
  package func setRevokedURIs(_ uris: Set<String>) { state.withLock { $0.revokedURIs = uris } }

  package func isRevoked(_ certificate: NIOSSLCertificate?) -> Bool {
    let revoked = state.withLock { $0.revokedURIs }
    guard !revoked.isEmpty, let certificate else { return false }
    return CertificateNames(certificate).uris.contains(where: revoked.contains)
  }

  /// Files are read without the lock, so this retries if something else changed in the meantime.
  private func issue(_ change: (inout Issued) -> Void) throws(TLSError) {
    var isDone = false
    while !isDone {
      let (settings, before) = state.withLock { ($0.configured, $0.issued) }
      var issued = before
      change(&issued)
      if issued == before { return }
      let interfaces = try Self.load(settings, issued)
      isDone = state.withLock { state in
        guard state.configured == settings, state.issued == before else { return false }
        state.issued = issued
        state.interfaces = interfaces
        return true
      }
    }
  }

  private static func load(
    _ configured: AgentTLSSettings, _ issued: Issued
  ) throws(TLSError) -> [Interface: InterfaceCredentials] {
    let settings = issued.enrolled?.applied(to: configured) ?? configured
    var interfaces: [Interface: InterfaceCredentials] = [:]
    for interface in Interface.allCases {
      interfaces[interface] = try InterfaceCredentials(
        interface, settings[interface], issued.automatic, enrolled: issued.enrolled?.material,
        mesh: interface == .grpc ? issued.mesh : nil,
        clientAuthorities: interface == .internalRPC ? issued.clientAuthorities : [])
    }
    return interfaces
  }

  // MARK: Servers

  /// The context for accepted connections; nil without a certificate.
  package func acceptingContext(_ interface: Interface) -> TLSContext? {
    state.withLock { $0.interfaces[interface]?.serverContext }
  }

  /// The context for a gRPC connection that is not from a peered cluster; nil without a certificate.
  ///
  /// - Parameter serverName: the SNI; "" if the client sent none.
  package func grpcContext(serverName: String) -> TLSContext? {
    let (credentials, isEnrolled) = state.withLock { ($0.interfaces[.grpc], $0.issued.enrolled?.replacesFiles == true) }
    // The first stage of adopting enrollment changes nothing for clients.
    return isEnrolled ? credentials?.serverContext(for: serverName) : credentials?.serverContext
  }

  /// The context for connections from peered clusters; nil until the mesh has issued a certificate to this server.
  package var peeringContext: TLSContext? { state.withLock { $0.interfaces[.grpc]?.peeringContext } }

  /// When the first of the agent's certificates expires, in seconds since 1970; nil without any. The mesh certificate
  /// does not count: it is renewed automatically.
  public var certificateExpiry: Int? {
    state.withLock { state in state.interfaces.values.compactMap(\.expiry).min() }
  }

  /// The same for the certificates that an operator has to replace. One from the servers lasts only days, and is renewed.
  package var fileCertificateExpiry: Int? {
    state.withLock { state in state.interfaces.values.filter(\.isCertificateFromFile).compactMap(\.expiry).min() }
  }

  /// When the first of the CAs from files that any interface depends on expires, in seconds since 1970.
  package var authorityExpiry: Int? {
    state.withLock { state in state.interfaces.values.compactMap(\.authorityExpiry).min() }
  }

  /// The context for a connection to the server port that began this way; nil without a certificate.
  package func acceptingContext(_ opening: RPCOpening) -> TLSContext? {
    state.withLock { state in
      guard let interface = state.interfaces[.internalRPC] else { return nil }
      switch opening {
      case .announced: return interface.serverContext
      case .native: return interface.nativeContext
      case .withoutCertificate: return interface.anonymousContext
      case .enrollment: return interface.enrollmentContext
      }
    }
  }

  /// Whether the peer may act as a server: with mutual verification, only if its certificate names one
  /// (`server.<datacenter>.<domain>`) and was not issued by the CA for client agents.
  public func mayBeServer(_ certificate: NIOSSLCertificate?, datacenter: String) -> Bool {
    let settings = state.withLock { $0.settings.internalRPC }
    guard settings.verifiesIncoming, settings.verifiesServerHostname else { return true }
    guard let names = certificate.map({ CertificateNames($0) }) else { return false }
    return names.cover(serverHostname(datacenter: datacenter)) && !names.hasWorkloadIdentity
  }

  /// Whether clients must present a certificate.
  public func verifiesIncoming(_ interface: Interface) -> Bool {
    state.withLock { $0.settings[interface].verifiesIncoming }
  }

  // MARK: Clients

  /// The context for connecting to another agent's server port; nil if TLS is not configured.
  package var diallingContext: TLSContext? { state.withLock { $0.interfaces[.internalRPC]?.rpcClientContext } }

  /// The context for connecting to a server through a mesh gateway. It verifies the chain, and the caller must verify the name.
  package func gatewayContext(for protocolName: String) -> TLSContext? {
    state.withLock { $0.interfaces[.internalRPC]?.gatewayContexts[protocolName] }
  }

  /// The context for a machine that enrolls or renews its certificate.
  ///
  /// - Parameter authorities: the trusted CA certificates in PEM. Nil accepts any server, for a call that sends no
  ///   secret.
  package static func enrollmentContext(trusting authorities: [String]?) throws -> TLSContext {
    var options = TLSContext.Options(trust: try authorities.map { TrustStore(try AutomaticCertificate.load($0)) })
    options.minimumVersion = .tlsv13
    return try TLSContext(.client, options)
  }

  /// The names in this agent's certificate for internal RPC; nil without one.
  package var rpcCertificateNames: CertificateNames? { rpcCertificate.map { CertificateNames($0) } }
  var rpcCertificate: NIOSSLCertificate? { state.withLock { $0.interfaces[.internalRPC] }?.leaf }

  /// Whether servers must present a certificate from a trusted CA, which rules out cleartext connections.
  public func verifiesOutgoing(_ interface: Interface) -> Bool {
    state.withLock { $0.settings[interface].verifiesOutgoing }
  }

  /// Whether that certificate must name a server.
  public func verifiesServerHostname(_ interface: Interface) -> Bool {
    state.withLock { state in
      state.settings[interface].verifiesServerHostname || state.issued.automatic?.verifiesServerHostname == true
    }
  }

  /// Whether this agent still waits for a certificate from the servers.
  public var awaitsAutomaticCertificate: Bool {
    state.withLock { $0.issued.automatic == nil && $0.settings.internalRPC.awaitsAutomaticCertificate }
  }

  /// The configured CAs of internal RPC in DER, which others need to verify this agent's certificate.
  public var manualAuthorities: [[UInt8]] {
    state.withLock { $0.interfaces[.internalRPC]?.ownAuthorities ?? [] }.compactMap { try? $0.toDERBytes() }
  }

  /// Whether connections to other agents and servers use TLS.
  public var usesTLSForRPC: Bool {
    state.withLock { state in
      let rpc = state.settings.internalRPC
      if let enrolled = state.issued.enrolled, enrolled.usesTLS { return true }
      return state.issued.automatic != nil || rpc.verifiesOutgoing || rpc.hasAuthority || rpc.awaitsAutomaticCertificate
    }
  }

  /// The name a server's certificate must contain: `server.dc1.consul`.
  public func serverHostname(datacenter: String) -> String {
    let domain = state.withLock { $0.settings.domain }
    return "server.\(datacenter).\(domain.hasSuffix(".") ? String(domain.dropLast()) : domain)"
  }

  /// What a server of this datacenter must be called.
  package func serverName(datacenter: String) -> ServerName {
    verifiesServerHostname(.internalRPC) ? ServerName(serverHostname(datacenter: datacenter)) : .any
  }

  /// The options of health checks that use the agent's certificate. They have no trust store if the agent has no CAs.
  package var checkOptions: TLSContext.Options { clientOptions(.internalRPC) }

  private func clientOptions(_ interface: Interface) -> TLSContext.Options {
    state.withLock { $0.interfaces[interface] }?.clientOptions ?? TLSContext.Options(trust: nil)
  }
}

/// The same settings in the types of NIOSSL, for programs that make their own handlers.
extension TransportSecurity {
  /// The context for accepted connections; nil without a certificate.
  public func serverContext(_ interface: Interface) -> NIOSSLContext? { acceptingContext(interface)?.library }

  /// The context for a connection to the server port that began this way; nil without a certificate.
  public func serverContext(_ opening: RPCOpening) -> NIOSSLContext? { acceptingContext(opening)?.library }

  /// The context for connecting to another agent's server port; nil if TLS is not configured.
  public var rpcClientContext: NIOSSLContext? {
    guard var configuration = diallingContext?.library.configuration else { return nil }
    if configuration.certificateVerification != .none, verifiesServerHostname(.internalRPC) {
      configuration.certificateVerification = .fullVerification
    }
    return try? NIOSSLContext(configuration: configuration)
  }

  /// The configuration for connecting to the same interface of another agent.
  ///
  /// With `verifiesServerHostname`, the caller must expect `serverHostname(datacenter:)`. NIOSSL also accepts a certificate
  /// for the socket's address, so compare the name with `CertificateNames`, too.
  public func clientConfiguration(_ interface: Interface) -> TLSConfiguration {
    let options = clientOptions(interface)
    let authorities = options.trust?.selection(for: .server, now: Int(WallClock.seconds))
    var configuration = options.configuration(authorities: authorities.map { $0.authorities + $0.pinned } ?? [])
    if authorities == nil { configuration.trustRoots = .default }
    let verifies = state.withLock { $0.settings[interface].verifiesServers($0.issued.automatic) }
    configuration.certificateVerification =
      verifiesServerHostname(interface) ? .fullVerification : verifies ? .noHostnameVerification : .none
    return configuration
  }

}
