import Glibc
import Model
import NIOSSL
import ProconsulProxySpec

/// Everything that a TLS context is made from. Equal recipes share one, and with it the keys of its session tickets.
struct TLSRecipe: Hashable, Sendable {
  let isServer: Bool
  /// PEM.
  private var certificate: String
  private var privateKey: Secret
  /// PEM; nil verifies nobody.
  private var roots: String?
  private var versions = ["", ""]
  private var ciphers: [String] = []
  var protocols: [String] = []

  private static let versions: [String: TLSVersion] = [
    "TLSv1_0": .tlsv1, "TLSv1_1": .tlsv11, "TLSv1_2": .tlsv12, "TLSv1_3": .tlsv13,
  ]

  /// For TLS 1.2, where no config entry names any: those with forward secrecy and authenticated encryption.
  private static let usualCiphers = ["AES128-GCM-SHA256", "CHACHA20-POLY1305", "AES256-GCM-SHA384"].flatMap {
    ["ECDHE-ECDSA-\($0)", "ECDHE-RSA-\($0)"]
  }

  /// Mutual TLS within the mesh.
  init(_ identity: ProxyIdentity, _ settings: MeshDirectionalTLSConfig = MeshDirectionalTLSConfig(), isServer: Bool) {
    self.isServer = isServer
    (certificate, privateKey, roots) = (
      identity.certificate, identity.privateKey, identity.roots.joined(separator: "\n")
    )
    (versions, ciphers) = ([settings.tlsMinVersion, settings.tlsMaxVersion], settings.cipherSuites)
  }

  /// Reads files.
  init(_ tls: ClusterTLS, of cluster: ProxyCluster, _ snapshot: ProxySnapshot) throws {
    self.init(snapshot.identity, tls.versions, isServer: false)
    guard let files = tls.files else { return }
    roots = files.authorities.isEmpty ? nil : try contents(of: files.authorities)
    (certificate, privateKey) = try (contents(of: files.certificate), Secret(contents(of: files.privateKey)))
    if cluster.speaksHTTP2 { protocols = ["h2"] }
  }

  /// Reads files.
  init(_ tls: ListenerTLS, of chain: ListenerChain, _ snapshot: ProxySnapshot) throws {
    guard tls.secret == nil else { throw ProxyError("certificates from SDS need Envoy") }
    self.init(snapshot.identity, tls.versions, isServer: true)
    if !tls.requiresCaller { roots = nil }
    if let name = tls.certificates.first {
      guard let own = snapshot.certificates.first(where: { $0.name == name }) else {
        throw ProxyError("there is no certificate \(name)")
      }
      (certificate, privateKey) =
        try own.certificate.isEmpty
        ? (contents(of: own.certificateFile), Secret(contents(of: own.privateKeyFile)))
        : (own.certificate, own.privateKey)
    }
    if let requests = chain.http { protocols = requests.protocol == "http" ? ["http/1.1"] : ["h2", "http/1.1"] }
    if tls.requiresCaller, snapshot.kind == ServiceKind.connectProxy { protocols.append(Tap.applicationProtocol) }
  }

  /// TLS verifies signatures and validity. Whose certificate it is, is asked after the handshake.
  func context() throws -> NIOSSLContext {
    var settings = TLSConfiguration.makeClientConfiguration()
    if isServer || !certificate.isEmpty {
      settings.certificateChain = try NIOSSLCertificate.fromPEMBytes(Array(certificate.utf8)).map { .certificate($0) }
      settings.privateKey = .privateKey(try NIOSSLPrivateKey(bytes: Array(privateKey.revealed.utf8), format: .pem))
    }
    settings.certificateVerification = roots == nil ? .none : .noHostnameVerification
    settings.trustRoots = .certificates(try roots.map { try NIOSSLCertificate.fromPEMBytes(Array($0.utf8)) } ?? [])
    settings.minimumTLSVersion = Self.versions[versions[0]] ?? .tlsv12
    settings.maximumTLSVersion = Self.versions[versions[1]]
    settings.cipherSuites = (ciphers.isEmpty ? Self.usualCiphers : ciphers).joined(separator: ":")
    settings.applicationProtocols = protocols
    return try NIOSSLContext(configuration: settings)
  }
}

/// The text of a file of certificates or keys; "" for no path. It blocks.
func contents(of path: String) throws(ProxyError) -> String {
  if path.isEmpty { return "" }
  let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
  guard descriptor >= 0 else { throw .system(path) }
  defer { close(descriptor) }
  let sizeMax = 4 << 20
  var count = 0
  let bytes = [UInt8](unsafeUninitializedCapacity: sizeMax) { memory, used in
    count = read(descriptor, memory.baseAddress, sizeMax)
    used = max(count, 0)
  }
  guard count >= 0 else { throw .system(path) }
  guard count < sizeMax else { throw ProxyError("\(path): larger than 4 MiB") }
  return String(decoding: bytes, as: UTF8.self)
}
