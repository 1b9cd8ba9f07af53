package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The CA roots that the mesh trusts.
package struct ConnectCARoots: CacheableQuery, PlainQuery {
  package typealias Reply = CARoots
  package static let method = "ConnectCA.Roots"
  package static var needsMesh: Bool { true }

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<CARoots> {
    let roots = state.caRoots
    let clusterID = state.caConfiguration?.clusterID ?? ""
    return QueryResult(
      index: roots.index,
      value: CARoots(
        activeID: state.activeCARoot?.id ?? "", trustDomain: clusterID.isEmpty ? "" : "\(clusterID).consul",
        roots: roots.value),
      watch: roots.watch)
  }

  /// Everyone needs the roots to know whom to trust.
  package var isOpen: Bool { true }
  package func limit(_ reply: inout CARoots, to reader: Reader) -> Bool { false }

  package typealias Response = IndexedCARoots
}

/// The public information about the CA.
package struct CARoots: ProtobufMessage, Record {
  package var activeID = ""
  package var trustDomain = ""
  package var roots: [Row<CARoot>] = []

  package init() {}
  init(activeID: String, trustDomain: String, roots: [Row<CARoot>]) {
    self.activeID = activeID
    self.trustDomain = trustDomain
    self.roots = roots
  }

  /// In PEM, intermediate ones included.
  package var certificates: [String] { roots.flatMap { [$0.value.rootCert] + $0.value.intermediateCerts } }

  package static let schema = Schema<CARoots>("connect.CARoots") {
    $0.field("ActiveRootID", \.activeID, number: 1)
    $0.field("TrustDomain", \.trustDomain, number: 2)
    $0.field("Roots", \.roots, number: 3)
    $0.message.emptyMessage(4)
  }
  package static let layout = schema.message
}

package typealias IndexedCARoots = IndexedReply<CARootsContent>
package enum CARootsContent: IndexedContent {
  package static let empty = CARoots()
  package static let schema = Schema<IndexedCARoots>("structs.IndexedCARoots") {
    $0.embed(\.value)
    $0.embed(\.meta)
  }
}

/// Reads the CA configuration, without the credentials for Vault.
package struct ConnectCAConfigurationGet: PlainQuery, SinglePermissionQuery {
  package static let method = "ConnectCA.ConfigurationGet"
  package static var needsMesh: Bool { true }

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<CAConfiguration> {
    let configuration = state.caConfiguration
    return QueryResult(
      index: configuration?.modifyIndex ?? 0, value: configuration?.withoutSecrets ?? CAConfiguration(), watch: [])
  }

  package var requiredPermission: Permission { .operatorWrite }
}

/// Changes the CA configuration, rotating the root if the change requires it. Each datacenter has its own.
package struct ConnectCAConfigurationSet: WriteRequest {
  package static let method = "ConnectCA.ConfigurationSet"
  package var configuration: CAConfiguration

  package init(_ configuration: CAConfiguration) { self.configuration = configuration }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    let authority = try context.requireAuthority()
    try context.require(.operatorWrite)
    return .work { [configuration] completion in authority.configure(configuration, completion) }
  }

  package var request: CARequest {
    var request = CARequest(.setConfiguration)
    request.config = configuration
    return request
  }

  package init(request: CARequest) throws(ServerError) {
    guard let configuration = request.config else { throw .invalid("the request has no CA configuration") }
    self.init(configuration)
  }
}

extension CARequest: RPCWriteRequest {}

/// Signs a leaf certificate.
package struct ConnectCASign: WriteRequest {
  package static let method = "ConnectCA.Sign"
  /// PEM.
  package var signingRequest: String

  package init(signingRequest: String) { self.signingRequest = signingRequest }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<IssuedCertificate> {
    let authority = try context.requireAuthority()
    let request = try LeafSigningRequest(pem: signingRequest)
    let permission = try request.permission
    try context.in(request.scope).require(permission)
    try request.requireNamespace(in: context.state)
    return .work { completion in authority.sign(request, completion) }
  }

  package var request: CASignRequest { CASignRequest(csr: signingRequest) }
  package init(request: CASignRequest) { self.init(signingRequest: request.csr) }
}

/// Signs the intermediate CA of another datacenter.
package struct ConnectCASignIntermediate: WriteRequest {
  package static let method = "ConnectCA.SignIntermediate"
  /// PEM.
  package var signingRequest: String

  package init(signingRequest: String) { self.signingRequest = signingRequest }

  /// The certificate in PEM.
  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    let authority = try context.requireAuthority()
    try context.require(.operatorWrite)
    guard authority.isPrimary else { throw .invalid(MatchedPhrase.notPrimaryDatacenter) }
    let request = try IntermediateSigningRequest(pem: signingRequest)
    return .work { completion in authority.certify(request, completion) }
  }

  package var request: CASignRequest { CASignRequest(csr: signingRequest) }
  package init(request: CASignRequest) { self.init(signingRequest: request.csr) }
}

/// The arguments of a signing request.
package struct CASignRequest: RPCWriteRequest {
  package var datacenter = ""
  /// PEM.
  package var csr = ""
  package var token = ""

  package init() {}
  package init(csr: String) { self.csr = csr }

  package static let schema = Schema<CASignRequest>("structs.CASignRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("CSR", \.csr)
    $0.field("Token", \.token)
  }
}

/// The interface of the cluster's CA that requests use.
package protocol CertificateSigner: Sendable {
  /// Whether this is the primary datacenter, which creates the roots.
  var isPrimary: Bool { get }
  func configure(
    _ new: CAConfiguration, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void)
  func rotate(_ step: RootRotationStep, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void)
  func sign(
    _ request: LeafSigningRequest, _ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void)
  /// Signs the intermediate CA of another datacenter. The result is PEM.
  func certify(
    _ request: IntermediateSigningRequest, _ completion: @escaping @Sendable (Result<String, ServerError>) -> Void)
}

extension WriteContext {
  /// - Throws: `ServerError.meshDisabled` if the service mesh is disabled.
  func requireAuthority() throws(ServerError) -> any CertificateSigner {
    guard let authority else { throw .meshDisabled }
    return authority
  }
}
