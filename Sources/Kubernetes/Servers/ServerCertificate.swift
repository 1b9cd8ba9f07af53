import ConsulClient
import Logging
import Model
import ProconsulCertificates

/// Issues a server's certificate with the CA in the cluster's Secrets.
struct ServerCertificate: Sendable {
  private static let authorityLifetime = Duration.seconds(10 * 365 * 86400)

  let secrets: ServerSecrets

  /// Certificate and key share a file, so that the server never reloads one without the other.
  func renewIfDue() async throws {
    let lifetime = secrets.settings.certificateLifetime
    let present = try? FileReader.readTrimmed(secrets.path("server.pem"))
    guard IssuedCertificate.isDue(present, lifetime: lifetime) else { return }
    let authority = try await authority()
    let issued = try IssuedCertificate(
      names: Self.dnsNames(secrets.settings, namespace: secrets.api.namespace), addresses: ["127.0.0.1", "::1"],
      lifetime: lifetime, by: authority)
    try secrets.write(Secret(authority.certificate.pem), secrets.path("ca.pem"))
    try secrets.write(Secret(issued.certificate + issued.key), secrets.path("server.pem"))
    secrets.logger.info("issued the server's certificate")
  }

  /// The names by which agents verify a server, and those of its two Services.
  static func dnsNames(_ settings: ServerCompanion.Settings, namespace: String) -> [String] {
    let role = "server.\(settings.datacenter).\(settings.domain)"
    let services = ["\(settings.prefix)-server", "\(settings.prefix)-api"]
    return [role, "\(settings.nodeName).\(role)", "localhost"]
      + services.flatMap { [$0, "\($0).\(namespace)", "\($0).\(namespace).svc"] }
  }

  /// Key and certificate are stored in one write. The copy without the key is for everybody else.
  private func authority() async throws -> CertificateAuthority {
    let values = try await secrets.secret("ca-key").values { present in
      guard present["tls.key", default: ""].isEmpty else { return nil }
      try secrets.inUse.requireUnused(secrets.secret("ca-key").name)
      let new = try IssuedCertificate.authority("Consul Agent CA", lifetime: Self.authorityLifetime)
      return ["tls.key": new.key.pem, "tls.crt": new.certificate.pem]
    }
    let published = try await secrets.secret("ca-cert").value("tls.crt") { values["tls.crt", default: ""] }
    return try CertificateAuthority(
      SignedCertificate(pem: published), key: PrivateKey(pem: values["tls.key", default: ""]))
  }
}
