package import Logging
package import Model
package import ProconsulCertificates
import ProconsulKernel

/// Holds the keys of the mesh's CA and signs with them: the built-in provider, Vault or AWS Private CA. An instance serves one
/// configuration. Creating it has no effects.
///
/// A change is prepared, committed to the Raft log, and then completed. Until `activate`, the configuration in force must be
/// able to sign as before, even if both use the same Vault.
///
/// Methods throw `CAProviderError` or `ServerError`.
package protocol CAProvider: AnyObject, Sendable {
  /// Whether the primary datacenter signs leaf certificates with an intermediate, as all others do.
  var usesIntermediate: Bool { get }
  var canCrossSign: Bool { get }
  /// What is stored as the configuration's `State`.
  var state: StringMap { get }

  // MARK: Preparing a change

  /// The root for this configuration, which is created if there is none: PEM, followed by the certificates above it.
  func makeRoot() async throws -> String
  /// A CSR in PEM for a new intermediate under a root.
  func requestIntermediate(under root: CARoot) async throws -> String
  /// Accepts the certificate for the last CSR.
  func importIntermediate(_ certificate: SignedCertificate, under root: CARoot) async throws

  // MARK: Completing it

  /// The change is committed, and this provider signs under `root`.
  ///
  /// - Parameter former: the certificate that signed before.
  func activate(_ root: CARoot, replacing former: SignedCertificate?) async throws
  /// The change is committed, and this provider no longer signs under `root`.
  func retire(_ root: CARoot, for successor: CAConfiguration) async throws
  /// The configuration was refused: removes what was prepared for it.
  func abandon() async throws

  // MARK: Signing

  /// The certificate under a root whose key this provider holds; nil if there is none.
  func signingChain(under root: CARoot) async throws -> SigningChain?
  /// - Parameter chain: from `signingChain`.
  func sign(_ order: LeafOrder, with chain: SigningChain) async throws -> SignedCertificate
  /// Signs the intermediate of any datacenter with the root.
  func sign(_ request: IntermediateSigningRequest, with root: CARoot) async throws -> SignedCertificate
  /// Certifies the next root with the present one.
  func crossSign(_ new: SignedCertificate, with root: CARoot) async throws -> SignedCertificate

  /// Keeps credentials alive and looks for trouble. The leader calls it regularly.
  ///
  /// - Parameter root: the active root in the primary datacenter; nil elsewhere.
  func maintain(root: CARoot?) async throws -> CAUpkeep
}

/// The result of `CAProvider.maintain`.
package struct CAUpkeep: Sendable {
  /// The latest time for the next call, from now; nil if it does not matter.
  package var next: Duration?
  /// Something that will stop the provider from signing later.
  package var warning: CAProviderError?

  package init() {}
}

/// What a provider is created from.
package struct CAProviderContext: Sendable {
  package let configuration: CAConfiguration
  /// The configuration in force, if this one is yet to replace it.
  package let former: CAConfiguration?
  package let options: ProviderOptions
  package let datacenter: String
  package let isPrimary: Bool
  package let logger: Logger
  /// Stores `State` at once, so that the next leader finds what has just been created. A configuration that is not in force gets
  /// its state when it is committed.
  package let saveState: @Sendable (StringMap) async throws -> Void

  package var trustDomain: String { "\(configuration.clusterID).consul" }

  /// A new common name for a CA of this datacenter.
  package func commonName(provider: String) -> String {
    RootCertificateBuilder.commonName(isPrimary: isPrimary, provider: provider, clusterID: configuration.clusterID)
  }
}

/// Creates the providers that need the network, which this module does not use.
package protocol ExternalCAProviders: Sendable {
  func make(_ context: CAProviderContext) throws -> any CAProvider
}

/// Why a provider failed, and what the operator can do.
package struct CAProviderError: Error, Equatable, CustomStringConvertible {
  package enum Kind: Sendable {
    /// The provider does not answer, or cannot serve anybody.
    case unavailable
    /// It does not accept the credentials, or they lack a permission.
    case denied
    /// It asks for fewer requests.
    case throttled
    case other
  }

  package var kind: Kind
  package var cause: String
  package var remedy: String

  package init(_ kind: Kind, _ cause: String, remedy: String) {
    self.kind = kind
    self.cause = cause
    self.remedy = remedy
  }

  package var description: String { "\(cause); \(remedy)" }

  package static let lostKey = CAProviderError(
    .other, "the CA provider does not have the key of this datacenter's signing certificate",
    remedy: "the leader replaces it, and `consul operator diagnose` says if it cannot")
}

extension ServerError {
  /// The response to a caller of the CA.
  init(authority error: any Error) {
    if let error = error as? ServerError {
      self = error
    } else if (error as? CAProviderError)?.kind == .throttled {
      self = .signingLimit
    } else {
      self = .rejected("\(error)")
    }
  }
}
