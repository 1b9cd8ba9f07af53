import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// The roots that certificates of the mesh are trusted by.
package struct ConnectCARoots: CacheableQuery, PlainQuery {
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

/// What everybody may know of the certificate authority.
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

/// What operators want of the certificate authority.
package struct ConnectCAConfigurationGet: PlainQuery, SinglePermissionQuery {
  package static let method = "ConnectCA.ConfigurationGet"
  package static var needsMesh: Bool { true }

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<CAConfiguration> {
    let configuration = state.caConfiguration
    return QueryResult(
      index: configuration?.modifyIndex ?? 0, value: configuration ?? CAConfiguration(), watch: [])
  }

  package var requiredPermission: Permission { .operatorWrite }
}

/// Changes that; another root takes the place of the active one where that needs it.
package struct ConnectCAConfigurationSet: WriteRequest {
  package static let method = "ConnectCA.ConfigurationSet"
  package var configuration: CAConfiguration

  package init(_ configuration: CAConfiguration) { self.configuration = configuration }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    let authority = try context.requireAuthority()
    try context.require(.operatorWrite)
    guard authority.isPrimary else { throw .invalid("not the primary datacenter") }
    return .work { [configuration] completion in authority.configure(configuration, completion) }
  }

  package var request: CARequest {
    var request = CARequest(.setConfiguration)
    request.config = configuration
    return request
  }

  package init(request: CARequest) throws(ServerError) {
    guard let configuration = request.config else { throw .invalid("Missing CA configuration") }
    self.init(configuration)
  }
}

extension CARequest: RPCWriteRequest {}

/// Has a certificate signed.
package struct ConnectCASign: WriteRequest {
  package static let method = "ConnectCA.Sign"
  /// PEM.
  package var signingRequest: String

  package init(signingRequest: String) { self.signingRequest = signingRequest }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<IssuedCertificate> {
    let authority = try context.requireAuthority()
    let request = try LeafSigningRequest(pem: signingRequest)
    let permission = try request.permission
    try context.require(permission)
    return .work { completion in authority.sign(request, completion) }
  }

  package var request: CASignRequest { CASignRequest(csr: signingRequest) }
  package init(request: CASignRequest) { self.init(signingRequest: request.csr) }
}

/// Has the authority of another datacenter certified.
package struct ConnectCASignIntermediate: WriteRequest {
  package static let method = "ConnectCA.SignIntermediate"
  /// PEM.
  package var signingRequest: String

  package init(signingRequest: String) { self.signingRequest = signingRequest }

  /// The certificate in PEM.
  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    let authority = try context.requireAuthority()
    try context.require(.operatorWrite)
    guard authority.isPrimary else { throw .invalid("not the primary datacenter") }
    let request = try IntermediateSigningRequest(pem: signingRequest)
    return .work { completion in authority.certify(request, completion) }
  }

  package var request: CASignRequest { CASignRequest(csr: signingRequest) }
  package init(request: CASignRequest) { self.init(signingRequest: request.csr) }
}

/// Asks for a signature.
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

/// The cluster's certificate authority, as far as requests need it.
package protocol CertificateSigner: Sendable {
  /// Whether the roots of all datacenters are made here.
  var isPrimary: Bool { get }
  func configure(
    _ new: CAConfiguration, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void)
  func sign(
    _ request: LeafSigningRequest, _ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void)
  /// Certifies the authority of another datacenter. The answer is PEM.
  func certify(
    _ request: IntermediateSigningRequest, _ completion: @escaping @Sendable (Result<String, ServerError>) -> Void)
}

extension WriteContext {
  /// - Throws: what Consul says where there is no service mesh.
  func requireAuthority() throws(ServerError) -> any CertificateSigner {
    guard let authority else { throw .meshDisabled }
    return authority
  }
}
