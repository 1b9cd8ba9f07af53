import Basics
import Logging
import Model
import ProconsulCA
import ProconsulCertificates
import ProconsulMeshRules
import Synchronization

/// The provider `aws-pca`: each datacenter has one CA in AWS Private CA, the root in the primary and a subordinate elsewhere.
/// AWS charges for every CA, so the ARN of a new one is stored before anything else is done with it.
final class PrivateCAProvider: CAProvider {
  private struct State {
    /// Nil until there is a CA.
    var arn: String?
    /// A CA that this provider has created and that is not in force yet.
    var created: String?
    /// The certificate of a root that is yet to be activated. Each attempt would otherwise pay for another.
    var root: SignedCertificate?
    var isInForce: Bool
  }

  /// The key in the configuration's `State`, as Consul has it.
  static let arnKey = "CA_ARN"

  private let options: PrivateCAOptions
  private let context: CAProviderContext
  private let api: PrivateCAAPI
  private let memory: Mutex<State>
  /// Makes the idempotency token of a configuration that is not in force unique: its CA is deleted if it is refused.
  private let attempt: String

  init(_ options: PrivateCAOptions, _ context: CAProviderContext, api: PrivateCAAPI) {
    self.options = options
    self.context = context
    self.api = api
    attempt = context.former == nil ? "" : String(UInt64.random(in: 0...(.max)))
    let existing = options.existingARN.isEmpty ? nil : options.existingARN
    let stored = Self.keepsAuthority(options, after: context.former) ? context.configuration.state[Self.arnKey] : nil
    // A secondary datacenter replaces an existing CA that is not under the primary's root.
    memory = Mutex(
      State(arn: context.isPrimary ? existing ?? stored : stored ?? existing, isInForce: context.former == nil))
  }

  /// Whether the CA of the configuration in force also fits these options.
  private static func keepsAuthority(_ options: PrivateCAOptions, after former: CAConfiguration?) -> Bool {
    guard let former else { return true }
    guard former.provider == CAProviderKind.aws.rawValue, let before = try? PrivateCAOptions(former.config) else {
      return false
    }
    return before.existingARN == options.existingARN && before.keyAlgorithm == options.keyAlgorithm
  }

  var usesIntermediate: Bool { false }
  var canCrossSign: Bool { false }
  var state: StringMap { authority.map { [Self.arnKey: $0.arn] } ?? StringMap() }

  private var authority: PrivateCA? { memory.withLock { $0.arn }.map { PrivateCA(arn: $0, api: api) } }

  private func requireAuthority() throws(CAProviderError) -> PrivateCA {
    guard let authority else {
      throw CAProviderError(
        .other, "the CA configuration does not name the CA in AWS",
        remedy: "set ExistingARN with `consul connect ca set-config`")
    }
    return authority
  }

  // MARK: Changes

  func makeRoot() async throws -> String {
    let authority = if let authority { authority } else { try await create(under: "") }
    let description = try await authority.describe()
    if description.needsCertificate, description.isRoot {
      try await authority.install(try await selfSigned(authority), chain: "")
    } else if !description.isActive {
      throw authority.unusable(description)
    }
    return try await authority.certificates().map(\.pem).joined()
  }

  private func selfSigned(_ authority: PrivateCA) async throws -> SignedCertificate {
    if let known = memory.withLock({ $0.root }) { return known }
    let request = try await authority.signingRequest()
    let root = try await authority.issue(.root, for: request, lifetime: context.options.rootLifetime, under: nil)
    memory.withLock { $0.root = root }
    return root
  }

  func requestIntermediate(under root: CARoot) async throws -> String {
    if let authority, try await mayCertify(authority, under: root) { return try await authority.signingRequest().pem }
    let new = try await create(under: root.id)
    _ = try await new.describe()
    return try await new.signingRequest().pem
  }

  /// A CA that somebody else has certified is left as it is.
  private func mayCertify(_ authority: PrivateCA, under root: CARoot) async throws -> Bool {
    let description = try await authority.describe()
    if description.isRoot { return false }
    guard description.isActive || description.needsCertificate || description.status == "EXPIRED" else {
      throw authority.unusable(description)
    }
    if description.needsCertificate || authority.arn != options.existingARN { return true }
    return try await authority.certificates()[0].isSigned(by: root.certificate)
  }

  func importIntermediate(_ certificate: SignedCertificate, under root: CARoot) async throws {
    try await requireAuthority().install(certificate, chain: root.rootCert)
  }

  /// - Parameter rootID: "" for a root.
  private func create(under rootID: String) async throws -> PrivateCA {
    let clusterID = context.configuration.clusterID
    let request: Dynamic = [
      "CertificateAuthorityType": context.isPrimary ? "ROOT" : "SUBORDINATE",
      "CertificateAuthorityConfiguration": [
        "Subject": ["CommonName": .string(context.commonName(provider: "aws"))],
        "KeyAlgorithm": .string(options.keyAlgorithm),
        "SigningAlgorithm": options.keyAlgorithm.hasPrefix("RSA") ? "SHA256WITHRSA" : "SHA256WITHECDSA",
      ],
      "IdempotencyToken": PrivateCAAPI.idempotencyToken(
        for: clusterID, context.datacenter, options.keyAlgorithm, rootID, attempt),
      "Tags": [
        ["Key": "consul_cluster_id", "Value": .string(clusterID)],
        ["Key": "consul_datacenter", "Value": .string(context.datacenter)],
      ],
    ]
    let arn = try await api.call("CreateCertificateAuthority", request).text("CertificateAuthorityArn")
    memory.withLock { $0 = State(arn: arn, created: arn, isInForce: $0.isInForce) }
    context.logger.info("created a CA in AWS Private CA", metadata: ["arn": "\(arn)"])
    if memory.withLock({ $0.isInForce }) { try await context.saveState(state) }
    return PrivateCA(arn: arn, api: api)
  }

  func activate(_ root: CARoot, replacing former: SignedCertificate?) {
    memory.withLock { $0 = State(arn: $0.arn, isInForce: true) }
  }

  func retire(_ root: CARoot, for successor: CAConfiguration) async throws {
    guard let authority, authority.arn != options.existingARN, authority.arn != successor.state[Self.arnKey] else {
      return
    }
    if options.deletesOnExit { return try await authority.delete() }
    context.logger.warning(
      "the mesh no longer uses its CA in AWS, which costs money until you delete it",
      metadata: ["arn": "\(authority.arn)"])
  }

  func abandon() async throws {
    guard let created = memory.withLock({ $0.created }) else { return }
    try await PrivateCA(arn: created, api: api).delete()
  }

  func maintain(root: CARoot?) async throws -> CAUpkeep {
    guard let authority else { return CAUpkeep() }
    let description = try await authority.describe()
    // A subordinate in these states gets a new certificate.
    let isRenewable = root == nil && (description.needsCertificate || description.status == "EXPIRED")
    guard description.isActive || isRenewable else { throw authority.unusable(description) }
    return CAUpkeep()
  }

  // MARK: Signing

  func signingChain(under root: CARoot) async throws -> SigningChain? {
    guard let authority else { return nil }
    if !context.isPrimary, try await !authority.describe().isActive { return nil }
    let own = try await authority.certificates()[0]
    let top = try root.certificate
    guard own.publicKey == top.publicKey || (!context.isPrimary && own.isSigned(by: top)) else { return nil }
    return try SigningChain(own, under: root)
  }

  func sign(_ order: LeafOrder, with chain: SigningChain) async throws -> SignedCertificate {
    try order.requireVerbatim()
    return try await requireAuthority()
      .issue(.leaf, for: order.request.request, lifetime: order.lifetime, under: chain.certificate)
  }

  func sign(_ request: IntermediateSigningRequest, with root: CARoot) async throws -> SignedCertificate {
    try await requireAuthority().issue(
      .intermediate, for: request.request, lifetime: context.options.intermediateLifetime, under: try root.certificate)
  }

  func crossSign(_ new: SignedCertificate, with root: CARoot) throws -> SignedCertificate {
    throw CAProviderError(.other, "AWS Private CA cannot cross-sign", remedy: "keep its root")
  }
}
