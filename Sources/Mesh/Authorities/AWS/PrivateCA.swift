import Basics
import Model
import ProconsulCA
import ProconsulCertificates

/// One CA in AWS Private CA.
struct PrivateCA: Sendable {
  enum Template: String {
    case root = "RootCACertificate"
    case intermediate = "SubordinateCACertificate_PathLen0"
    case leaf = "EndEntityCertificate"
  }

  struct Description {
    let status: String
    let isRoot: Bool

    var isActive: Bool { status == "ACTIVE" }
    var needsCertificate: Bool { status == "PENDING_CERTIFICATE" }
  }

  let arn: String
  let api: PrivateCAAPI

  private func body(_ members: [(key: String, value: Dynamic)] = []) -> Dynamic {
    .object(DynamicObject([("CertificateAuthorityArn", .string(arn))] + members))
  }

  /// Waits until a new CA has been created.
  func describe() async throws -> Description {
    try await PrivateCAAPI.poll(for: "creating \(arn)", upTo: .seconds(120)) {
      let found = try await api.call("DescribeCertificateAuthority", body())["CertificateAuthority"] ?? .null
      let status = try found.text("Status")
      return status == "CREATING" ? nil : Description(status: status, isRoot: found["Type"]?.string == "ROOT")
    }
  }

  func unusable(_ description: Description) -> CAProviderError {
    CAProviderError(
      .other, "the CA \(arn) has the status \(description.status.excerpt)",
      remedy: "enable or restore it in AWS, or set another ExistingARN")
  }

  func signingRequest() async throws -> SigningRequest {
    try SigningRequest(pem: try await api.result(of: "GetCertificateAuthorityCsr", body()).text("Csr"))
  }

  /// Its certificate, followed by those above it.
  func certificates() async throws -> [SignedCertificate] {
    let answer = try await api.call("GetCertificateAuthorityCertificate", body())
    let own = try SignedCertificate(pem: try answer.text("Certificate"))
    let above = try SignedCertificate.chain(pem: answer["CertificateChain"]?.string ?? "")
    return [own] + above.filter { $0.der != own.der }
  }

  /// - Parameter chain: PEM; "" for a root.
  func install(_ certificate: SignedCertificate, chain: String) async throws {
    let above = chain.isEmpty ? [] : [(key: "CertificateChain", value: Self.blob(chain))]
    _ = try await api.call(
      "ImportCertificateAuthorityCertificate", body([("Certificate", Self.blob(certificate.pem))] + above))
  }

  /// - Parameter issuer: this CA's certificate; nil if the request is for that.
  func issue(
    _ template: Template, for request: SigningRequest, lifetime: GoDuration, under issuer: SignedCertificate?
  ) async throws -> SignedCertificate {
    let isRSA = (issuer?.publicKey ?? request.publicKey).rsaBits != nil
    let partition = arn.split(separator: ":").dropFirst().first ?? "aws"
    let order = body([
      ("Csr", Self.blob(request.pem)), ("SigningAlgorithm", isRSA ? "SHA256WITHRSA" : "SHA256WITHECDSA"),
      ("TemplateArn", .string("arn:\(partition):acm-pca:::template/\(template.rawValue)/V1")),
      ("Validity", Self.validity(lifetime, end: issuer?.notAfter, now: WallClock.now().unixSeconds)),
      ("IdempotencyToken", PrivateCAAPI.idempotencyToken(for: arn, template.rawValue, request.pem, "\(lifetime)")),
    ])
    let issued = try await api.call("IssueCertificate", order).text("CertificateArn")
    let answer = try await api.result(of: "GetCertificate", body([("CertificateArn", .string(issued))]))
    return try SignedCertificate(pem: try answer.text("Certificate"))
  }

  /// Whole days, unless the certificate would outlive its issuer, which AWS refuses.
  static func validity(_ lifetime: GoDuration, end: Int64?, now: Int64) -> Dynamic {
    let days = max(lifetime.wholeSeconds / 86400, 1)
    guard let end, now + days * 86400 + LeafSigningRequest.clockSkew >= end else {
      return ["Type": "DAYS", "Value": .int(days)]
    }
    return ["Type": "ABSOLUTE", "Value": .int(end)]
  }

  /// AWS keeps it restorable for 30 days.
  func delete() async throws {
    if try await describe().isActive {
      _ = try await api.call("UpdateCertificateAuthority", body([("Status", "DISABLED")]))
    }
    _ = try await api.call("DeleteCertificateAuthority", body())
  }

  private static func blob(_ pem: String) -> Dynamic { .string(Base64.encode(Array(pem.utf8))) }
}

extension Dynamic {
  /// A string in an answer of AWS.
  func text(_ name: String) throws(CAProviderError) -> String {
    guard let text = self[name]?.string, !text.isEmpty else {
      throw CAProviderError(.other, "the answer of AWS Private CA has no \(name)", remedy: "check AWS_ENDPOINT_URL")
    }
    return text
  }
}
