import Model
import NIOCore
import NIOSSL
import ProconsulProxySpec
import TransportSecurity

/// The inputs of a TLS context. Equal parameters share one context, and with it the keys of its session tickets.
struct TLSParameters: Hashable, Sendable {
  let isServer: Bool
  /// PEM.
  private var certificate: String
  private var privateKey: Secret
  /// A listener's certificates after the first, for clients whose SNI names them.
  private var alternatives: [CertificateSelector.Source] = []
  /// PEM; nil if the peer is not verified.
  private var roots: String?
  /// `CallerVerifier` applies them. They are here so that no session is resumed that other roots have verified.
  private var peerRoots: [String: [String]] = [:]
  private let minimumVersion: String
  private let maximumVersion: String
  private let cipherSuites: [String]
  private let curves: [String]
  /// For ALPN.
  var protocols: [String] = []

  private static let versions: [String: TLSVersion] = [
    "TLSv1_0": .tlsv1, "TLSv1_1": .tlsv11, "TLSv1_2": .tlsv12, "TLSv1_3": .tlsv13,
  ]

  private static let knownCurves: [String: NIOTLSCurve] = [
    "X25519MLKEM768": .x25519_MLKEM768, "X25519": .x25519, "P-256": .secp256r1, "P-384": .secp384r1,
    "P-521": .secp521r1,
  ]

  /// For TLS 1.2, unless a config entry names others: those with forward secrecy and authenticated encryption.
  private static let defaultCipherSuites = ["AES128-GCM-SHA256", "CHACHA20-POLY1305", "AES256-GCM-SHA384"].flatMap {
    ["ECDHE-ECDSA-\($0)", "ECDHE-RSA-\($0)"]
  }

  /// Mutual TLS within the mesh.
  init(_ identity: ProxyIdentity, _ settings: MeshDirectionalTLSConfig = MeshDirectionalTLSConfig(), isServer: Bool) {
    self.isServer = isServer
    certificate = identity.certificate
    privateKey = identity.privateKey
    roots = identity.roots.joined(separator: "\n")
    minimumVersion = settings.tlsMinVersion
    maximumVersion = settings.tlsMaxVersion
    cipherSuites = settings.cipherSuites
    curves = settings.ecdhCurves
  }

  /// Reads files.
  init(_ tls: ClusterTLS, of cluster: ProxyCluster, in snapshot: ProxySnapshot) throws {
    self.init(snapshot.identity, tls.versions, isServer: false)
    if !tls.roots.isEmpty { roots = tls.roots.joined(separator: "\n") }
    // gRPC servers require `h2` in ALPN, including those that are native to the mesh.
    if cluster.speaksHTTP2 { protocols = ["h2"] }
    guard let files = tls.files else { return }
    roots = files.authorities.isEmpty ? nil : try contents(of: files.authorities)
    certificate = try contents(of: files.certificate)
    privateKey = Secret(try contents(of: files.privateKey))

  }

  /// Reads files.
  init(_ tls: ListenerTLS, of chain: ListenerChain, in snapshot: ProxySnapshot) throws {
    guard tls.secret == nil else { throw ProxyError("certificates from SDS need Envoy") }
    self.init(snapshot.identity, tls.versions, isServer: true)
    if !tls.requiresCaller { roots = nil }
    peerRoots = tls.peerRoots
    alternatives = try tls.certificates.map { name in
      guard let named = snapshot.certificates.first(where: { $0.name == name }) else {
        throw ProxyError("there is no certificate \(name)")
      }
      let isInline = !named.certificate.isEmpty
      return CertificateSelector.Source(
        certificate: isInline ? named.certificate : try contents(of: named.certificateFile),
        privateKey: isInline ? named.privateKey : Secret(try contents(of: named.privateKeyFile)))
    }
    if !alternatives.isEmpty {
      let first = alternatives.removeFirst()
      certificate = first.certificate
      privateKey = first.privateKey
    }
    if let http = chain.http { protocols = http.protocol == "http" ? ["http/1.1"] : ["h2", "http/1.1"] }
    if tls.requiresCaller, chain.http == nil { protocols.append(PersistentConnection.applicationProtocol) }
    if tls.requiresCaller, snapshot.kind == ServiceKind.connectProxy { protocols.append(Tap.applicationProtocol) }
  }

  /// The context verifies the peer's certificate chain. The peer's identity is checked after the handshake.
  func makeContext() throws -> TLSContext {
    let trust = try roots.map { TrustStore(try NIOSSLCertificate.fromPEMBytes(Array($0.utf8))) }
    var options = TLSContext.Options(trust: trust, protocols: protocols)
    if isServer || !certificate.isEmpty {
      options.certificate = try CertificatePair(pem: certificate, key: privateKey.revealed)
    }
    options.minimumVersion = Self.versions[minimumVersion] ?? .tlsv12
    options.maximumVersion = Self.versions[maximumVersion]
    options.cipherSuites = cipherSuites.isEmpty ? Self.defaultCipherSuites : cipherSuites
    options.curves = try curves.map { name in
      guard let curve = Self.knownCurves[name] else { throw ProxyError("there is no curve \(name.goQuoted)") }
      return curve
    }
    options.shutdownTimeout = .seconds(5)
    if !alternatives.isEmpty {
      let first = CertificateSelector.Source(certificate: certificate, privateKey: privateKey)
      options.certificateByName = try CertificateSelector([first] + alternatives).certificate
    }
    return try TLSContext(isServer ? .server : .client, options)
  }
}
