import Model
import ProconsulAuthorization
import ProconsulCertificates
import ProconsulKernel
import ProconsulMeshRules

/// What somebody wants the authority to certify, read and checked against the rules. Pure.
package struct LeafSigningRequest: Sendable {
  /// Clocks differ: what is signed now counts from so many seconds ago.
  package static let clockSkew: Int64 = 60

  package let identity: SPIFFEIdentity
  private let request: SigningRequest

  /// - Throws: `ServerError.invalid` for what is no request for one identity of the mesh.
  package init(pem: String) throws(ServerError) {
    do throws(CertificatesError) {
      request = try SigningRequest(pem: pem)
    } catch {
      throw .invalid("\(error)")
    }
    guard request.names.uris.count == 1 else {
      throw .invalid("CSR SAN contains an invalid number of URIs: \(request.names.uris.count)")
    }
    guard let identity = SPIFFEIdentity(uri: request.names.uris[0]) else {
      throw .invalid("SPIFFE ID is not in the expected format: \(request.names.uris[0])")
    }
    self.identity = identity
  }

  /// For a server's own certificate. Whoever asks from outside gets none with the name of a server: see `check`.
  ///
  /// - Parameter domain: of the cluster's DNS names, without a dot at its end.
  package init(
    serverIn datacenter: String, trustDomain: String, domain: String, key: PrivateKey
  ) throws(CertificatesError) {
    identity = SPIFFEIdentity(trustDomain: trustDomain, .server(datacenter: datacenter))
    let names = ["server.\(datacenter).\(domain)", Self.peeringName(datacenter, trustDomain)]
    request = try SigningRequest(
      subject: SubjectName([]), names: AlternativeNames(dnsNames: names, uris: [identity.uri]), key: key)
  }

  /// What the one who asks has to be allowed.
  var permission: Permission {
    get throws(ServerError) {
      switch identity.kind {
      case .service(_, _, let name): .serviceWrite(name)
      case .agent(_, let node): .nodeWrite(node)
      case .meshGateway: .meshWrite
      case .server: .aclWrite
      case .authority: throw .invalid("SPIFFE ID in CSR must be a service, mesh-gateway, or agent ID")
      }
    }
  }

  /// - Parameters:
  ///   - trustDomain: of the cluster. Agents may name any, such as `unknown`: a new one cannot know it yet. What they get
  ///     has the right one.
  ///   - domain: of the cluster's DNS names.
  package func check(trustDomain: String, datacenter: String, domain: String = "consul.") throws(ServerError) {
    var mayNameAnyDomain = false
    let wanted: String
    switch identity.kind {
    case .service(_, let place, _), .meshGateway(let place), .server(let place): wanted = place
    case .agent(let place, _):
      wanted = place
      mayNameAnyDomain = true
    case .authority: throw .invalid("SPIFFE ID in CSR must be a service, mesh-gateway, or agent ID")
    }
    guard identity.trustDomain == trustDomain || mayNameAnyDomain else {
      throw .invalid("SPIFFE ID in CSR from a different trust domain: \(identity.trustDomain), we are \(trustDomain)")
    }
    guard wanted == datacenter else {
      throw .invalid("SPIFFE ID in CSR from a different datacenter: \(wanted), we are \(datacenter)")
    }
    if case .service(let namespace, _, let name) = identity.kind { try Self.check(service: name, namespace: namespace) }
    let servers = ServerNames(domain: domain)
    for name in request.names.dnsNames where servers.areCovered(by: name) && !isPeeringName(name, trustDomain) {
      throw .invalid("CSR asks for the name of a server: \(name)")
    }
  }

  /// The right to a service is one to its name alone. Namespaces do not exist here: an identity in another one than the
  /// default would mean something else to whoever knows them.
  private static func check(service: String, namespace: String) throws(ServerError) {
    guard namespace == "default" else {
      throw .invalid("SPIFFE ID in CSR from a different namespace: \(namespace), we are default")
    }
    if service == "*" { throw .invalid("SPIFFE ID in CSR must name one service: \(service)") }
  }

  /// Servers show other clusters a certificate for this name.
  private static func peeringName(_ datacenter: String, _ trustDomain: String) -> String {
    MeshNames(trustDomain: trustDomain).peeringServerName(datacenter: datacenter)
  }

  private func isPeeringName(_ name: String, _ trustDomain: String) -> Bool {
    guard case .server(let datacenter) = identity.kind else { return false }
    return name.lowercased() == Self.peeringName(datacenter, trustDomain).lowercased()
  }

  /// The certificate, in the name of the cluster's trust domain.
  ///
  /// - Parameter hosts: the DNS names that the certificate of a service may have, if asked for.
  package func sign(
    _ authority: CertificateAuthority, hosts: [String] = [], trustDomain: String, lifetime: GoDuration, serial: UInt64,
    now: Int64
  ) throws(CertificatesError) -> SignedCertificate {
    let from = now &- Self.clockSkew
    var template = CertificateTemplate(
      .leaf, subject: SubjectName([]), validity: try Validity(notBefore: from, notAfter: from &+ lifetime.wholeSeconds),
      usages: [.digitalSignature, .keyEncipherment, .dataEncipherment, .keyAgreement])
    template.names.uris = [SPIFFEIdentity(trustDomain: trustDomain, identity.kind).uri]
    switch identity.kind {
    case .agent, .server:
      template.names.dnsNames = request.names.dnsNames
      template.names.addresses = request.names.addresses
    case .service: template.names.dnsNames = request.names.dnsNames.filter { hosts.contains($0) }
    case .meshGateway, .authority: break
    }
    template.extendedUsages = [.clientAuthentication, .serverAuthentication]
    template.serial = CertificateSerial(UInt128(serial))
    return try authority.sign(template, for: request.publicKey)
  }

  /// What the one who asked is told, without what the log adds.
  package func answer(_ certificate: SignedCertificate, chain: [String], trustDomain: String) -> IssuedCertificate {
    var issued = IssuedCertificate()
    issued.serialNumber = certificate.serial?.hexadecimalPairs ?? ""
    issued.certPEM = certificate.pem + chain.joined()
    let uri = SPIFFEIdentity(trustDomain: trustDomain, identity.kind).uri
    switch identity.kind {
    case .service(_, _, let name): (issued.service, issued.serviceURI) = (name, uri)
    case .agent(_, let node): (issued.agent, issued.agentURI) = (node, uri)
    case .server: issued.serverURI = uri
    case .meshGateway: (issued.kind, issued.kindURI) = (ServiceKind.meshGateway, uri)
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
