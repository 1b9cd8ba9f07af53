import ConsulClient
import Logging
import Model
import ProconsulCertificates

/// Issues a server's certificate with the CA in the cluster's Secrets.
struct ServerCertificate: Sendable {
  private static let authorityName = "Consul Agent CA"

  let secrets: ServerSecrets

  /// Certificate and key share a file, so that the server never reloads one without the other.
  func renewIfDue() async throws {
    let lifetime = secrets.settings.certificateLifetime
    let present = try? FileReader.readTrimmed(secrets.path("server.pem"))
    let (authority, bundle) = try await authority()
    let isKnown = (try? FileReader.readTrimmed(secrets.path("ca.pem"))) == bundle.trimmed
    guard !isKnown || IssuedCertificate.isDue(present, lifetime: lifetime) else { return }
    let issued = try IssuedCertificate(
      names: Self.dnsNames(secrets.settings, namespace: secrets.api.namespace),
      addresses: AlternativeNames.loopback.addresses + secrets.settings.addresses,
      lifetime: lifetime, by: authority)
    try secrets.write(Secret(bundle + "\n"), secrets.path("ca.pem"))
    try secrets.write(Secret(issued.certificate + issued.key), secrets.path("server.pem"))
    secrets.logger.info("issued the server's certificate")
  }

  /// The names by which agents verify a server, and those of its two Services.
  static func dnsNames(_ settings: ServerCompanion.Settings, namespace: String) -> [String] {
    // A client agent must not get a server's name, because it could then impersonate a server.
    if settings.isOfNode { return ["client.\(settings.datacenter).\(settings.domain)", "localhost"] }
    let own = AlternativeNames.server(settings.nodeName, datacenter: settings.datacenter, domain: settings.domain)
    let services = ["\(settings.prefix)-server", "\(settings.prefix)-api"]
    return own.dnsNames + services.flatMap { [$0, "\($0).\(namespace)", "\($0).\(namespace).svc"] } + settings.dnsNames
  }

  /// The CA's key and certificate are stored in one write. A copy without the key is published for all other users.
  ///
  /// - Returns: the CA, and the bundle of all certificates that are published with it.
  private func authority() async throws -> (CertificateAuthority, bundle: String) {
    let lifetime = secrets.settings.authorityLifetime
    let keyName = secrets.key(in: "ca-key", usually: "tls.key")
    let values = try await secrets.secret("ca-key").values { present in
      guard present[keyName, default: ""].isEmpty else {
        return try Self.renewal(of: present["tls.crt"], key: present[keyName, default: ""], lifetime: lifetime).map {
          ["tls.crt": $0]
        }
      }
      try secrets.requireCreatable(secrets.secret("ca-key").name, key: keyName)
      let new = try IssuedCertificate.authority(Self.authorityName, lifetime: lifetime)
      return [keyName: new.key.pem, "tls.crt": new.certificate.pem]
    }
    let name = secrets.key(in: "ca-cert", usually: "tls.crt")
    let bundle = try await secrets.secret("ca-cert").values { present in
      Self.publication(of: values["tls.crt", default: ""], over: present[name, default: ""]).map { [name: $0] }
    }[name, default: ""].trimmed
    return (
      try CertificateAuthority(SignedCertificate(pem: bundle), key: PrivateKey(pem: values[keyName, default: ""])),
      bundle
    )
  }

  /// The renewed certificate of a CA that was generated here; nil if no renewal is due. It has the same name and key,
  /// so holders of the old certificate can still verify the servers until it expires.
  static func renewal(of pem: String?, key: String, lifetime: Duration) throws -> String? {
    guard let pem, IssuedCertificate.isDue(pem, lifetime: lifetime) else { return nil }
    let renewed = try IssuedCertificate.authority(authorityName, lifetime: lifetime, key: PrivateKey(pem: key))
      .certificate
    return try SignedCertificate(pem: pem).isSigned(by: renewed) ? renewed.pem : nil
  }

  /// The published CAs, with the first one replaced by a newer certificate; nil if nothing changes.
  static func publication(of pem: String, over published: String) -> String? {
    if published.isEmpty { return pem }
    guard let new = try? SignedCertificate(pem: pem), let all = try? SignedCertificate.chain(pem: published),
      let old = all.first,
      old.isSigned(by: new), new.notBefore > old.notBefore
    else { return nil }
    return ([new] + all.dropFirst()).map(\.pem).joined()
  }
}
