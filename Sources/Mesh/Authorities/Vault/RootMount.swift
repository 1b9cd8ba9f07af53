import Model
import ProconsulCA
import ProconsulCertificates
import ProconsulMeshRules
import ProconsulOutbound

/// The PKI secrets engine that holds the mesh's root. It is filled if it is empty, and never changed or unmounted.
struct RootMount: Sendable {
  let mount: VaultOptions.Mount
  let session: VaultSession

  private func call(_ method: OutboundRequest.Method, _ path: String, _ body: Dynamic? = nil) -> VaultCall {
    VaultCall(method, "\(mount.path)/\(path)", body, in: mount.namespace)
  }

  /// Nil if the engine is missing or empty.
  func certificate() async throws -> SignedCertificate? { try Self.certificate(in: try await read()) }

  private func read() async throws -> OutboundResponse { try await session.send(call(.get, "ca/pem").accepting(404)) }

  private static func certificate(in response: OutboundResponse) throws(CAProviderError) -> SignedCertificate? {
    guard response.isSuccess, !response.body.isEmpty else { return nil }
    guard let certificate = try? SignedCertificate(pem: response.text), certificate.isAuthority else {
      throw .unexpectedAnswer(lacking: "CA certificate")
    }
    return certificate
  }

  /// The root in PEM, followed by the certificates above it. Mounts the engine and generates the root if necessary.
  func ensure(_ authority: Dynamic, lifetime: GoDuration) async throws -> String {
    let found = try await read()
    if let root = try Self.certificate(in: found) {
      let chain = try SignedCertificate.chain(pem: try await session.send(call(.get, "ca_chain")).text)
      return (chain.first?.der == root.der ? chain : [root]).map(\.pem).joined()
    }
    if !found.isSuccess {
      let body: Dynamic = [
        "type": "pki", "description": "root CA of a service mesh",
        "config": ["max_lease_ttl": lifetime.ttl, "default_lease_ttl": lifetime.ttl],
      ]
      _ = try await session.send(VaultCall(.post, "sys/mounts/\(mount.path)", body, in: mount.namespace).patient)
    }
    var body = authority.object ?? DynamicObject()
    body["ttl"] = lifetime.ttl
    let response = try await session.send(call(.put, "root/generate/internal", .object(body)).patient)
    return try SignedCertificate(pem: try response.data("certificate")).pem
  }

  /// Signs an intermediate that may sign leaf certificates, but no further CAs.
  func sign(_ request: SigningRequest, lifetime: GoDuration, under root: SignedCertificate) async throws
    -> SignedCertificate
  {
    var body = DynamicObject([("csr", .string(request.pem)), ("use_csr_values", true), ("max_path_length", 0)])
    body.limit(to: lifetime, under: root)
    let response = try await session.send(call(.put, "root/sign-intermediate", .object(body)))
    return try SignedCertificate(pem: try response.data("certificate"))
  }

  func crossSign(_ other: SignedCertificate) async throws -> SignedCertificate {
    do {
      let response = try await session.send(call(.put, "root/sign-self-issued", ["certificate": .string(other.pem)]))
      return try SignedCertificate(pem: try response.data("certificate"))
    } catch let error as CAProviderError where error.kind == .denied {
      let remedy = "give the current token the capabilities update and sudo on \(mount.path)/root/sign-self-issued"
      throw CAProviderError(.denied, error.cause, remedy: remedy)
    }
  }
}
