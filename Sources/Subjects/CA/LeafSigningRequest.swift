package import Model
import ProconsulAuthorization
package import ProconsulCertificates
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// A parsed and validated CSR for a leaf certificate. Pure.
package struct LeafSigningRequest: Sendable {
  /// Certificates are backdated by this many seconds to allow for clock skew.
  package static let clockSkew: Int64 = 60

  package let identity: SPIFFEIdentity
  package let request: SigningRequest

  /// - Throws: `ServerError.invalid` unless the CSR has exactly one mesh identity.
  package init(pem: String) throws(ServerError) {
    do throws(CertificatesError) {
      request = try SigningRequest(pem: pem)
    } catch {
      throw .invalid("\(error)")
    }
    guard request.names.uris.count == 1 else {
      throw .invalid("the CSR has \(request.names.uris.count) URI SANs: include exactly one, the SPIFFE ID")
    }
    guard let identity = SPIFFEIdentity(uri: request.names.uris[0]) else {
      throw .invalid("the CSR's URI is not the SPIFFE ID of a service, gateway or agent: \(request.names.uris[0])")
    }
    self.identity = identity
  }

  /// For a server's own certificate. External callers never get one with a server's name: see `check`.
  ///
  /// - Parameter domain: the cluster's DNS domain, without a trailing dot.
  package init(
    serverIn datacenter: String, trustDomain: String, domain: String, key: PrivateKey
  ) throws(CertificatesError) {
    identity = SPIFFEIdentity(trustDomain: trustDomain, .server(datacenter: datacenter))
    let names = ["server.\(datacenter).\(domain)", Self.peeringName(datacenter, trustDomain)]
    request = try SigningRequest(
      subject: SubjectName([]), names: AlternativeNames(dnsNames: names, uris: [identity.uri]), key: key)
  }

  /// The namespace in which the caller needs `permission`.
  package var scope: Scope { identity.service?.scope ?? Scope(partition: identity.partition) }

  /// A certificate for a namespace that does not exist could impersonate a service of a namespace created later, or of
  /// a peer's namespace.
  package func requireNamespace(in state: StateSnapshot) throws(ServerError) {
    guard state.tables.isWritable(scope.defaultNamespace) else {
      throw .invalid(
        "the CSR is for a different partition, \(identity.partition): use default, or an existing partition")
    }
    guard case .service(let namespace, _, _) = identity.kind else { return }
    guard identity.service != nil, state.tables.isWritable(scope) else {
      throw .invalid("the CSR is for a different namespace, \(namespace): use default, or an existing namespace")
    }
  }

  /// The permission that the caller needs.
  var permission: Permission {
    get throws(ServerError) {
      switch identity.kind {
      case .service(_, _, let name): .serviceWrite(name)
      case .agent(_, let node): .nodeWrite(node)
      case .meshGateway: .meshWrite
      case .server: .aclWrite
      case .authority: throw .invalid("the CSR names a CA: request a certificate for a service, mesh gateway or agent")
      }
    }
  }

  /// - Parameters:
  ///   - trustDomain: the cluster's. A new agent cannot know it yet, so agents may name any, such as `unknown`; their
  ///     certificates get the real one.
  ///   - domain: the cluster's DNS domain.
  package func check(trustDomain: String, datacenter: String, domain: String = "consul.") throws(ServerError) {
    var mayNameAnyDomain = false
    let wanted: String
    switch identity.kind {
    case .service(_, let place, _), .meshGateway(let place), .server(let place): wanted = place
    case .agent(let place, _):
      wanted = place
      mayNameAnyDomain = true
    case .authority: throw .invalid("the CSR names a CA: request a certificate for a service, mesh gateway or agent")
    }
    guard identity.trustDomain == trustDomain || mayNameAnyDomain else {
      throw .foreignTrustDomain(
        "the CSR is for a \(MatchedPhrase.differentTrustDomain), \(identity.trustDomain): use \(trustDomain)")
    }
    guard wanted == datacenter else {
      throw .invalid("the CSR is for a different datacenter, \(wanted): send it there, or use \(datacenter)")
    }
    if case .service(_, _, let name) = identity.kind { try Self.check(service: name) }
    let servers = ServerNames(domain: domain)
    for name in request.names.dnsNames where servers.areCovered(by: name) && !isPeeringName(name, trustDomain) {
      throw .invalid("CSR asks for the name of a server: \(name)")
    }
  }

  private static func check(service: String) throws(ServerError) {
    if service == "*" { throw .invalid("the CSR is for the wildcard \(service): name one service") }
  }

  /// Servers present a certificate with this name to peered clusters.
  private static func peeringName(_ datacenter: String, _ trustDomain: String) -> String {
    MeshNames(trustDomain: trustDomain).peeringServerName(datacenter: datacenter)
  }

  private func isPeeringName(_ name: String, _ trustDomain: String) -> Bool {
    guard case .server(let datacenter) = identity.kind else { return false }
    return name.lowercased() == Self.peeringName(datacenter, trustDomain).lowercased()
  }

  /// The names of the certificate: the identity in the cluster's trust domain, and what it may have of the others in the CSR.
  func names(hosts: [String], trustDomain: String) -> AlternativeNames {
    var names = AlternativeNames(uris: [
      SPIFFEIdentity(trustDomain: trustDomain, identity.kind, partition: identity.partition).uri
    ])
    switch identity.kind {
    case .agent, .server:
      names.dnsNames = request.names.dnsNames
      names.addresses = request.names.addresses
    case .service: names.dnsNames = request.names.dnsNames.filter { hosts.contains($0) }
    case .meshGateway, .authority: break
    }
    return names
  }

  /// Signs the certificate for the cluster's trust domain.
  ///
  /// - Parameter hosts: the DNS names that a service's certificate may have, if the CSR requests them.
  package func sign(
    _ authority: CertificateAuthority, hosts: [String] = [], trustDomain: String, lifetime: GoDuration, serial: UInt64,
    now: Int64
  ) throws(CertificatesError) -> SignedCertificate {
    let from = now &- Self.clockSkew
    var template = CertificateTemplate(
      .leaf, subject: SubjectName([]), validity: try Validity(notBefore: from, notAfter: from &+ lifetime.wholeSeconds),
      usages: [.digitalSignature, .keyEncipherment, .dataEncipherment, .keyAgreement])
    template.names = names(hosts: hosts, trustDomain: trustDomain)
    template.extendedUsages = [.clientAuthentication, .serverAuthentication]
    template.serial = CertificateSerial(UInt128(serial))
    return try authority.sign(template, for: request.publicKey)
  }

  /// The response to the caller, without the Raft indexes.
  package func issuedCertificate(_ certificate: SignedCertificate, chain: [String], trustDomain: String)
    -> IssuedCertificate
  {
    var issued = IssuedCertificate()
    issued.serialNumber = HexadecimalPairs.text(certificate.serialBytes)
    issued.certPEM = certificate.pem + chain.joined()
    let uri = SPIFFEIdentity(trustDomain: trustDomain, identity.kind, partition: identity.partition).uri
    switch identity.kind {
    case .service(_, _, let name):
      issued.service = name
      issued.serviceURI = uri
      issued.scope = scope
    case .agent(_, let node):
      issued.agent = node
      issued.agentURI = uri
    case .server: issued.serverURI = uri
    case .meshGateway:
      issued.kind = ServiceKind.meshGateway
      issued.kindURI = uri
    case .authority: break
    }
    issued.validAfter = Timestamp(unixSeconds: certificate.notBefore)
    issued.validBefore = Timestamp(unixSeconds: certificate.notAfter)
    return issued
  }
}

extension GoDuration {
  package var wholeSeconds: Int64 { nanoseconds / 1_000_000_000 }
}
