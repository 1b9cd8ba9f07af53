import Basics
import Model
import ProconsulCA
import ProconsulCertificates
import ProconsulMeshRules
import ProconsulOutbound

/// The PKI secrets engine that holds a datacenter's intermediates and signs its leaf certificates.
struct IntermediateMount: Sendable {
  /// An intermediate whose key Vault has.
  struct Issuer: Sendable {
    let id: String
    let keyID: String
    let certificate: SignedCertificate
  }

  /// Not Consul's `leaf-cert`, which copies whatever names a CSR asks for. That role stays as it is, for servers that run Consul.
  static let role = "mesh-leaf"
  /// How many issuers are read in search of one.
  private static let issuerMax = 200

  let mount: VaultOptions.Mount
  let session: VaultSession

  private func call(_ method: OutboundRequest.Method, _ path: String, _ body: Dynamic? = nil) -> VaultCall {
    VaultCall(method, "\(mount.path)/\(path)", body, in: mount.namespace)
  }

  private func system(_ method: OutboundRequest.Method, _ suffix: String = "", _ body: Dynamic? = nil) -> VaultCall {
    VaultCall(method, "sys/mounts/\(mount.path)\(suffix)", body, in: mount.namespace)
  }

  // MARK: The mount

  /// - Returns: whether it had to be mounted.
  func ensure(lifetime: GoDuration) async throws -> Bool {
    if try await session.send(system(.get).accepting(400, 404)).isSuccess { return false }
    let body: Dynamic = [
      "type": "pki", "description": "intermediate CA of a service mesh", "config": ["max_lease_ttl": lifetime.ttl],
    ]
    _ = try await session.send(system(.post, "", body).patient)
    return true
  }

  func tune(lifetime: GoDuration) async throws {
    _ = try await session.send(system(.post, "/tune", ["max_lease_ttl": lifetime.ttl]))
  }

  func unmount() async throws { _ = try await session.send(system(.delete)) }

  /// The role is the same for every configuration, so writing it cannot disturb the one in force.
  func writeRole() async throws {
    let role: Dynamic = [
      "allow_any_name": true, "allowed_uri_sans": "spiffe://*", "key_type": "any", "no_store": true,
      "require_cn": false,
      "enforce_hostnames": false, "use_csr_common_name": false, "use_csr_sans": false,
      "max_ttl": GoDuration.hours(8760).ttl,
    ]
    _ = try await session.send(call(.put, "roles/\(Self.role)", role))
  }

  // MARK: Issuers

  /// Generates a key.
  func generate(_ authority: Dynamic) async throws -> (request: String, keyID: String) {
    let response = try await session.send(call(.put, "intermediate/generate/internal", authority).patient)
    return (try response.data("csr"), try Self.identifier(try response.data("key_id")))
  }

  func add(_ certificate: SignedCertificate) async throws {
    _ = try await session.send(call(.put, "intermediate/set-signed", ["certificate": .string(certificate.pem)]).patient)
  }

  /// - Parameter known: where it was found the last time.
  func find(_ certificate: SignedCertificate, known: Issuer? = nil) async throws -> Issuer? {
    if let known, let issuer = try await read(known.id, ifItIs: certificate) { return issuer }
    let list = try await session.send(call(.get, "issuers?list=true").accepting(404))
    guard list.isSuccess else { return nil }
    guard let ids = list.json["data"]?["keys"]?.array else {
      throw CAProviderError.unexpectedAnswer(lacking: "issuers")
    }
    let details = list.json["data"]?["key_info"]
    let serial = HexadecimalPairs.text(certificate.serialBytes)
    // Older releases do not list serial numbers.
    let candidates = ids.compactMap(\.string).filter { (details?[$0]?["serial_number"]?.string ?? serial) == serial }
    for id in candidates.prefix(Self.issuerMax) {
      // A listed issuer that cannot be read is not known to be lost.
      let response = try await session.send(call(.get, "issuer/\(try Self.identifier(id))"))
      if let issuer = try Self.issuer(id, response, ifItIs: certificate) { return issuer }
    }
    return nil
  }

  private func read(_ id: String, ifItIs certificate: SignedCertificate) async throws -> Issuer? {
    // Vault answers 500 for an issuer that does not exist.
    let response = try await session.send(call(.get, "issuer/\(id)").accepting(400, 404, 500))
    return response.isSuccess ? try Self.issuer(id, response, ifItIs: certificate) : nil
  }

  private static func issuer(
    _ id: String, _ response: OutboundResponse, ifItIs certificate: SignedCertificate
  ) throws -> Issuer? {
    guard (try? SignedCertificate(pem: try response.data("certificate")))?.der == certificate.der,
      let keyID = try? response.data("key_id")
    else { return nil }
    return Issuer(id: id, keyID: try identifier(keyID), certificate: certificate)
  }

  /// Only the first issuer of a mount becomes its default by itself.
  func makeDefault(_ issuer: Issuer) async throws {
    var settings = try await session.send(call(.get, "config/issuers")).json["data"]?.object ?? DynamicObject()
    guard settings["default"]?.string != issuer.id else { return }
    settings["default"] = .string(issuer.id)
    _ = try await session.send(call(.put, "config/issuers", .object(settings)))
  }

  func delete(_ issuer: Issuer) async throws {
    _ = try await session.send(call(.delete, "issuer/\(issuer.id)"))
    try await delete(key: issuer.keyID)
  }

  func delete(key: String) async throws { _ = try await session.send(call(.delete, "key/\(key)")) }

  /// An id from an answer becomes part of a path.
  private static func identifier(_ text: String) throws(CAProviderError) -> String {
    guard !text.isEmpty, text.allSatisfy({ $0.isHexDigit || $0 == "-" }) else { throw .unexpectedAnswer(lacking: "id") }
    return text
  }

  // MARK: Signing

  /// Names the issuer, so that a new intermediate in the same mount has no effect before it is committed.
  func sign(_ order: LeafOrder, by issuer: Issuer) async throws -> SignedCertificate {
    let names = order.names
    var body = DynamicObject([
      ("csr", .string(order.request.request.pem)), ("uri_sans", .array(names.uris.map(Dynamic.string))),
      ("ip_sans", .array(names.addresses.map(Dynamic.string))),
      // Vault would take these for two names, or for an email address.
      ("alt_names", .string(names.dnsNames.filter { !$0.contains(",") && !$0.contains("@") }.joined(separator: ","))),
    ])
    body.limit(to: order.lifetime, under: issuer.certificate)
    let response = try await session.send(call(.put, "issuer/\(issuer.id)/sign/\(Self.role)", .object(body)))
    return try SignedCertificate(pem: try response.data("certificate"))
  }
}

extension GoDuration {
  /// As Vault takes it.
  var ttl: Dynamic { .string("\(wholeSeconds)s") }
}

extension DynamicObject {
  /// Adds the lifetime of a certificate. Vault refuses one that would outlive its issuer, by Vault's own clock.
  mutating func limit(to lifetime: GoDuration, under issuer: SignedCertificate) {
    if WallClock.now().unixSeconds + lifetime.wholeSeconds + LeafSigningRequest.clockSkew < issuer.notAfter {
      self["ttl"] = lifetime.ttl
    } else {
      self["not_after"] = .string(Timestamp(unixSeconds: issuer.notAfter).description)
    }
  }
}
