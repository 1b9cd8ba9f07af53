import NIOSSL

/// The TLS settings of one interface.
public struct TLSSettings: Sendable, Equatable {
  public enum Version: Sendable {
    case tls10, tls11, tls12, tls13
  }

  /// A group for the key exchange.
  package enum Curve: Sendable {
    case x25519MLKEM768, x25519, p256, p384, p521

    var group: NIOTLSCurve {
      switch self {
      case .x25519MLKEM768: .x25519_MLKEM768
      case .x25519: .x25519
      case .p256: .secp256r1
      case .p384: .secp384r1
      case .p521: .secp521r1
      }
    }
  }

  /// PEM file with the trusted CAs. Takes precedence over `authorityDirectory`.
  public var authorityFile = ""
  /// Directory of such files.
  public var authorityDirectory = ""
  /// PEM file with the certificate and its intermediates.
  public var certificateFile = ""
  public var keyFile = ""
  public var minimumVersion = Version.tls12
  /// IANA names of cipher suites up to TLS 1.2; empty for the library's defaults.
  public var cipherSuites: [String] = []
  /// The preferred one first; empty for the library's defaults.
  package var curves: [Curve] = []
  /// Clients must present a certificate from a trusted CA.
  public var verifiesIncoming = false
  /// Servers must present one.
  public var verifiesOutgoing = false
  /// The certificates of servers must name a server.
  public var verifiesServerHostname = false
  /// Whether to present the certificate issued by the servers; gRPC only.
  public var usesAutomaticCertificate = false
  /// The ALPN protocols accepted when a connection begins with the handshake; internal RPC only.
  public var nativeProtocols: [String] = []
  /// The ALPN protocols of connections through mesh gateways; internal RPC only.
  package var gatewayProtocols: [String] = []
  /// The agent requests a certificate from the servers (`auto_encrypt.tls`, `auto_config`).
  public var awaitsAutomaticCertificate = false
  /// Without any configured CA, the first request trusts any server (`auto_encrypt.tls`). With `auto_config`, which sends a
  /// secret, it trusts the system's CAs instead.
  public var trustsFirstServer = false

  public init() {}

  public var hasAuthority: Bool { !authorityFile.isEmpty || !authorityDirectory.isEmpty }

  /// Over TLS 1.2, clients end an HTTP/2 connection without ephemeral keys and AEAD (RFC 9113 section 9.2.2).
  var hasCipherSuiteForHTTP2: Bool {
    cipherSuites.isEmpty
      || cipherSuites.contains { $0.hasPrefix("TLS_ECDHE_") && !$0.split(separator: "_").contains("CBC") }
  }

  func verifiesServers(_ automatic: AutomaticCertificate?) -> Bool {
    verifiesServerHostname || verifiesOutgoing || automatic != nil
  }

  func loadAuthorities() throws(TLSError) -> [NIOSSLCertificate]? {
    do {
      return try PEMFiles.authorities(file: authorityFile, directory: authorityDirectory)
    } catch {
      throw .authority(path: authorityFile.isEmpty ? authorityDirectory : authorityFile, error)
    }
  }

  func loadCertificate() throws(TLSError) -> CertificatePair? {
    guard !certificateFile.isEmpty, !keyFile.isEmpty else { return nil }
    do {
      return try CertificatePair(file: certificateFile, keyFile: keyFile)
    } catch {
      throw .certificate(.file(error))
    }
  }

  func options(trust: TrustStore?, certificate: CertificatePair?, protocols: [String] = []) -> TLSContext.Options {
    var options = TLSContext.Options(trust: trust, certificate: certificate, protocols: protocols)
    options.minimumVersion =
      switch minimumVersion {
      case .tls10: .tlsv1
      case .tls11: .tlsv11
      case .tls12: .tlsv12
      case .tls13: .tlsv13
      }
    options.cipherSuites = cipherSuites
    options.curves = curves.map(\.group)
    return options
  }
}

/// The TLS settings of an agent.
public struct AgentTLSSettings: Sendable, Equatable {
  public var https = TLSSettings()
  public var grpc = TLSSettings()
  public var internalRPC = TLSSettings()
  /// The cluster's DNS domain, the suffix of server names.
  public var domain = "consul."

  public init() {}

  public subscript(interface: TransportSecurity.Interface) -> TLSSettings {
    switch interface {
    case .https: https
    case .grpc: grpc
    case .internalRPC: internalRPC
    }
  }
}

/// A certificate that the servers issued to an agent, all parts in PEM.
public struct AutomaticCertificate: Sendable, Equatable {
  public var chain: String
  public var key: String
  public var authorities: [String]
  /// The servers require that their certificates name a server.
  public var verifiesServerHostname: Bool

  public init(chain: String, key: String, authorities: [String], verifiesServerHostname: Bool = false) {
    self.verifiesServerHostname = verifiesServerHostname
    self.chain = chain
    self.key = key
    self.authorities = authorities
  }

  func loadAuthorities() throws(TLSError) -> [NIOSSLCertificate] { try Self.load(authorities) }

  static func load(_ authorities: [String]) throws(TLSError) -> [NIOSSLCertificate] {
    var all: [NIOSSLCertificate] = []
    for pem in authorities {
      guard let found = PEMFiles.certificates(in: Array(pem.utf8)) else { throw .certificate(.malformed) }
      all += found
    }
    return all
  }

  func loadCertificate() throws(TLSError) -> CertificatePair { try CertificatePair(pem: chain, key: key) }
}
