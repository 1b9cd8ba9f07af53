import Model
import ProconsulProxySpec

extension Translation {
  /// TLS for connections that a proxy opens.
  func message(_ tls: ClusterTLS, of cluster: String) -> Dynamic {
    let names: [Dynamic] = tls.identities.flatMap { identity -> [Dynamic] in
      // An external certificate may carry the name in any SAN type.
      let kinds: [Dynamic] = tls.files == nil ? ["URI"] : ["URI", "DNS", "EMAIL", "IP_ADDRESS"]
      return kinds.map { ["sanType": $0, "matcher": ["exact": .string(identity)]] }
    }
    var context = Dynamic.message(["tlsParams": tls.versions.message])
    if let files = tls.files {
      let roots: Dynamic? = .file(files.authorities)
      context = context.with([
        "tlsCertificates": files.certificates,
        "validationContext": roots.map { .message(["trustedCa": $0, "matchTypedSubjectAltNames": .list(names)]) },
      ])
    } else {
      context = trusting(roots(of: tls, cluster: cluster), names: names, presenting([leaf], context))
    }
    return .part(
      "tls", "transport_sockets.tls.v3.UpstreamTlsContext", ["commonTlsContext": context, "sni": .text(tls.serverName)])
  }

  /// TLS for connections that a proxy accepts.
  func message(_ tls: ListenerTLS, for requests: HTTPHandling?) -> Dynamic {
    var context = Dynamic.message(["tlsParams": tls.versions.message])
    let hasOwnCertificates = tls.secret != nil || !tls.certificates.isEmpty
    if let secret = tls.secret {
      context.set(
        "tlsCertificateSdsSecretConfigs", [["name": .string(secret.certResource), "sdsConfig": secret.source]])
    } else {
      context = presenting(hasOwnCertificates ? certificates(named: tls.certificates) : [leaf], context)
    }
    if !hasOwnCertificates || tls.requiresCaller { context = trusting(roots(of: tls), context) }
    // The sidecars of peers speak HTTP/2 to a mesh gateway without negotiating it.
    let offersHTTP2 = snapshot.kind != ServiceKind.meshGateway
    let protocols = requests.map { isHTTP2($0.protocol) && offersHTTP2 ? ["h2", "http/1.1"] : ["http/1.1"] }
    // Sidecars do not negotiate the protocol of services behind a terminating gateway.
    let negotiates = snapshot.kind != ServiceKind.terminatingGateway
    return .part(
      "tls", "transport_sockets.tls.v3.DownstreamTlsContext",
      [
        "commonTlsContext": context.with(["alpnProtocols": negotiates ? protocols.flatMap { .list($0) } : nil]),
        "requireClientCertificate": .bool(tls.requiresCaller),
      ])
  }
}

extension Optional where Wrapped == Dynamic {
  static func file(_ path: String) -> Dynamic? { path.isEmpty ? nil : ["filename": .string(path)] }
}

extension TLSFiles {
  fileprivate var certificates: Dynamic? {
    guard let certificate: Dynamic = .file(certificate), let privateKey: Dynamic = .file(privateKey) else { return nil }
    return [["certificateChain": certificate, "privateKey": privateKey]]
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
