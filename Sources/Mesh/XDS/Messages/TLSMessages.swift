import Model
import ProconsulProxySpec

/// A proxy's certificate and trusted roots, built once for all clusters and listeners.
struct IdentityMessages {
  let certificates: Dynamic
  let roots: Dynamic

  init(_ identity: ProxyIdentity) {
    certificates = [.certificate(identity.certificate, identity.privateKey)]
    roots = .roots(identity.roots)
  }
}

extension Translation {
  /// TLS for connections that a proxy opens.
  func message(_ tls: ClusterTLS) -> Dynamic {
    let names: [Dynamic] = tls.identities.flatMap { identity -> [Dynamic] in
      // An external certificate may carry the name in any SAN type.
      let kinds: [Dynamic] = tls.files == nil ? ["URI"] : ["URI", "DNS", "EMAIL", "IP_ADDRESS"]
      return kinds.map { ["sanType": $0, "matcher": ["exact": .string(identity)]] }
    }
    let ofMesh = tls.roots.isEmpty ? identity.roots : .roots(tls.roots)
    let roots: Dynamic? = if let files = tls.files { .file(files.authorities) } else { ofMesh }
    return .part(
      "tls", "transport_sockets.tls.v3.UpstreamTlsContext",
      [
        "commonTlsContext": .message([
          "tlsParams": tls.versions.message,
          "tlsCertificates": tls.files == nil ? identity.certificates : tls.files?.certificates,
          "validationContext": roots.map {
            .message(["trustedCa": $0, "matchTypedSubjectAltNames": .list(names)])
          },
        ]),
        "sni": .text(tls.serverName),
      ])
  }

  /// TLS for connections that a proxy accepts.
  func message(_ tls: ListenerTLS, for requests: HTTPHandling?) -> Dynamic {
    let names = tls.secret.map { [$0.certResource] } ?? tls.certificates
    let given =
      tls.secret == nil
      ? snapshot.certificates.filter { names.contains($0.name) && !$0.certificate.isEmpty } : []
    let secrets = names.filter { name in !given.contains { $0.name == name } }
    // The sidecars of peers speak HTTP/2 to a mesh gateway without negotiating it.
    let offersHTTP2 = snapshot.kind != ServiceKind.meshGateway
    let protocols = requests.map { isHTTP2($0.protocol) && offersHTTP2 ? ["h2", "http/1.1"] : ["http/1.1"] }
    // Sidecars do not negotiate the protocol of services behind a terminating gateway.
    let negotiates = snapshot.kind != ServiceKind.terminatingGateway
    return .part(
      "tls", "transport_sockets.tls.v3.DownstreamTlsContext",
      [
        "commonTlsContext": .message([
          "tlsParams": tls.versions.message,
          "tlsCertificates": names.isEmpty
            ? identity.certificates : .list(given.map { .certificate($0.certificate, $0.privateKey) }),
          "tlsCertificateSdsSecretConfigs": .list(
            secrets.map { ["name": .string($0), "sdsConfig": tls.secret?.source ?? fromControlPlane] }),
          "validationContext": names.isEmpty || tls.requiresCaller ? validation(of: tls) : nil,
          "alpnProtocols": negotiates ? protocols.flatMap { .list($0) } : nil,
        ]),
        "requireClientCertificate": .bool(tls.requiresCaller),
      ])
  }

  /// With peers, Envoy's SPIFFE validator picks the roots by the trust domain in the caller's certificate.
  private func validation(of tls: ListenerTLS) -> Dynamic {
    if tls.peerRoots.isEmpty { return ["trustedCa": identity.roots] }
    let peers = tls.peerRoots.sorted { $0.key < $1.key }.map { ($0.key, Dynamic.roots($0.value)) }
    let domains = ([(snapshot.trustDomain, identity.roots)] + peers).map { name, roots -> Dynamic in
      ["name": .string(name), "trustBundle": roots]
    }
    return [
      "customValidatorConfig": .part(
        "envoy.tls.cert_validator.spiffe", "transport_sockets.tls.v3.SPIFFECertValidatorConfig",
        ["trustDomains": .array(domains)])
    ]
  }
}

extension Dynamic {
  fileprivate static func roots(_ roots: [String]) -> Dynamic {
    ["inlineString": .string(roots.map { $0.hasSuffix("\n") ? $0 : $0 + "\n" }.joined())]
  }

  fileprivate static func certificate(_ certificate: String, _ privateKey: Secret) -> Dynamic {
    [
      "certificateChain": ["inlineString": .string(certificate)],
      "privateKey": ["inlineString": .string(privateKey.revealed)],
    ]
  }
}

extension Optional where Wrapped == Dynamic {
  fileprivate static func file(_ path: String) -> Dynamic? { path.isEmpty ? nil : ["filename": .string(path)] }
}

extension TLSFiles {
  fileprivate var certificates: Dynamic? {
    guard let certificate: Dynamic = .file(certificate), let privateKey: Dynamic = .file(privateKey) else { return nil }
    return [["certificateChain": certificate, "privateKey": privateKey]]
  }
}

extension ProxyCertificate {
  /// File-based certificates are delivered through SDS, so that Envoy reloads them when they change.
  var secret: Dynamic? {
    guard certificate.isEmpty, let certificate: Dynamic = .file(certificateFile),
      let privateKey: Dynamic = .file(privateKeyFile)
    else { return nil }
    return [
      "name": .string(name), "tlsCertificate": ["certificateChain": certificate, "privateKey": privateKey],
    ]
  }
}

extension GatewayTLSSDSConfig {
  /// A user-run SDS server, which is a cluster in Envoy's bootstrap configuration.
  fileprivate var source: Dynamic {
    let server: Dynamic = ["envoyGrpc": ["clusterName": .string(clusterName)], "timeout": "5s"]
    return [
      "apiConfigSource": ["apiType": "GRPC", "grpcServices": [server], "transportApiVersion": "V3"],
      "resourceApiVersion": "V3",
    ]
  }
}

extension MeshDirectionalTLSConfig {
  fileprivate var message: Dynamic {
    func version(_ name: String) -> Dynamic? { name == "TLS_AUTO" ? nil : .text(name) }
    return .message([
      "tlsMinimumProtocolVersion": version(tlsMinVersion),
      "tlsMaximumProtocolVersion": version(tlsMaxVersion),
      "cipherSuites": .list(cipherSuites.map { Self.envoyNames[$0] ?? $0 }),
      "ecdhCurves": .list(ecdhCurves),
    ])
  }

  /// Maps the IANA names of cipher suites, which config entries use, to Envoy's.
  private static let envoyNames = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256": "ECDHE-ECDSA-AES128-GCM-SHA256",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256": "ECDHE-ECDSA-CHACHA20-POLY1305",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256": "ECDHE-RSA-AES128-GCM-SHA256",
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256": "ECDHE-RSA-CHACHA20-POLY1305",
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA": "ECDHE-ECDSA-AES128-SHA",
    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA": "ECDHE-RSA-AES128-SHA",
    "TLS_RSA_WITH_AES_128_GCM_SHA256": "AES128-GCM-SHA256",
    "TLS_RSA_WITH_AES_128_CBC_SHA": "AES128-SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": "ECDHE-ECDSA-AES256-GCM-SHA384",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": "ECDHE-RSA-AES256-GCM-SHA384",
    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA": "ECDHE-ECDSA-AES256-SHA",
    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA": "ECDHE-RSA-AES256-SHA",
    "TLS_RSA_WITH_AES_256_GCM_SHA384": "AES256-GCM-SHA384",
    "TLS_RSA_WITH_AES_256_CBC_SHA": "AES256-SHA",
  ]
}
