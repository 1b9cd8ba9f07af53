import Model
import ProconsulProxySpec

/// A certificate with its key, or a set of roots.
///
/// Envoy drains the connections of a listener or cluster that changes. It does not drain them when only a secret
/// changes that the listener or cluster refers to by name.
struct NamedSecret {
  static let rootsPrefix = "consul/roots"

  let name: String
  /// Builds the secret's content only when it is sent. Returns nil if no secret has this name.
  let content: () -> Dynamic?
  /// File-based certificates are never inline, so that Envoy reloads them when they change.
  var canBeInline = true
}

extension Translation {
  /// The Secret resources that listeners and clusters may refer to.
  var secrets: [Dynamic] {
    let presented = [leaf] + certificates(named: snapshot.certificates.map(\.name))
    // Nearly all clusters have the mesh's roots.
    var hasOwnRoots = false
    let ofClusters = snapshot.clusters.compactMap { cluster -> NamedSecret? in
      guard let tls = cluster.tls, !tls.roots.isEmpty || !exchange(&hasOwnRoots, with: true) else { return nil }
      return roots(of: tls, cluster: cluster.name)
    }
    var ofListeners: [NamedSecret] = []
    snapshot.forEachChain { if let tls = $0.tls { ofListeners.append(roots(of: tls)) } }
    var seen: Set<String> = []
    func messages(_ all: [NamedSecret], field: String) -> [Dynamic] {
      all.filter { !isInline($0) && seen.insert($0.name).inserted }.compactMap { secret in
        secret.content().map { .object(DynamicObject([("name", .string(secret.name)), (field, $0)])) }
      }
    }
    return messages(presented, field: "tlsCertificate") + messages(ofClusters + ofListeners, field: "validationContext")
  }

  // MARK: Certificates

  var leaf: NamedSecret {
    NamedSecret(name: "consul/leaf") { .certificate(snapshot.identity.certificate, snapshot.identity.privateKey) }
  }

  /// - Parameter names: names of `ProxySnapshot.certificates`.
  func certificates(named names: [String]) -> [NamedSecret] {
    let given = snapshot.certificates.filter { names.contains($0.name) && !$0.certificate.isEmpty }
    let inFiles = names.filter { name in !given.contains { $0.name == name } }.map { name in
      NamedSecret(name: name, content: { snapshot.certificates.first { $0.name == name }?.files }, canBeInline: false)
    }
    return given.map { it in
      NamedSecret(name: "consul/certificate/\(it.name)") { .certificate(it.certificate, it.privateKey) }
    } + inFiles
  }

  /// Adds certificates to a `CommonTlsContext`.
  func presenting(_ certificates: [NamedSecret], _ context: Dynamic) -> Dynamic {
    context.with([
      "tlsCertificates": .list(certificates.filter(isInline).compactMap { $0.content() }),
      "tlsCertificateSdsSecretConfigs": .list(certificates.filter { !isInline($0) }.map(reference)),
    ])
  }

  // MARK: Roots

  private var ownRoots: NamedSecret {
    NamedSecret(name: NamedSecret.rootsPrefix) { ["trustedCa": .roots(snapshot.identity.roots)] }
  }

  func roots(of tls: ClusterTLS, cluster: String) -> NamedSecret {
    tls.roots.isEmpty
      ? ownRoots
      : NamedSecret(name: NamedSecret.rootsPrefix + "/cluster/\(cluster)") { ["trustedCa": .roots(tls.roots)] }
  }

  /// With peers, Envoy's SPIFFE validator picks the roots by the trust domain in the caller's certificate.
  func roots(of tls: ListenerTLS) -> NamedSecret {
    if tls.peerRoots.isEmpty { return ownRoots }
    let peers = tls.peerRoots.sorted { $0.key < $1.key }
    return NamedSecret(name: NamedSecret.rootsPrefix + "/peers/" + peers.map(\.key).joined(separator: ",")) {
      let domains = ([(snapshot.trustDomain, snapshot.identity.roots)] + peers).map { name, roots -> Dynamic in
        ["name": .string(name), "trustBundle": .roots(roots)]
      }
      return [
        "customValidatorConfig": .part(
          "envoy.tls.cert_validator.spiffe", "transport_sockets.tls.v3.SPIFFECertValidatorConfig",
          ["trustDomains": .array(domains)])
      ]
    }
  }

  /// Adds roots to a `CommonTlsContext`.
  ///
  /// - Parameter names: name matchers. The other side's certificate must match at least one.
  func trusting(_ roots: NamedSecret, names: [Dynamic] = [], _ context: Dynamic) -> Dynamic {
    let rules: KeyValuePairs<String, Dynamic?> = ["matchTypedSubjectAltNames": .list(names)]
    if isInline(roots) { return context.with(["validationContext": roots.content()?.with(rules)]) }
    return context.with([
      "combinedValidationContext": [
        "defaultValidationContext": .message(rules), "validationContextSdsSecretConfig": reference(to: roots),
      ]
    ])
  }

  // MARK: References

  private func isInline(_ secret: NamedSecret) -> Bool { secret.canBeInline && !abilities.hasSecretDiscovery }

  /// A reference to a secret over ADS. The config source sets no timeout of its own: with a different source, Envoy
  /// would wait for a secret that it already has, without requesting it.
  private func reference(to secret: NamedSecret) -> Dynamic {
    ["name": .string(secret.name), "sdsConfig": ["ads": [:], "resourceApiVersion": "V3"]]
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

extension ProxyCertificate {
  fileprivate var files: Dynamic? {
    guard let certificate: Dynamic = .file(certificateFile), let privateKey: Dynamic = .file(privateKeyFile) else {
      return nil
    }
    return ["certificateChain": certificate, "privateKey": privateKey]
  }
}
