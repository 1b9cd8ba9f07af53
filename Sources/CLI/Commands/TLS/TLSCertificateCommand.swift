import ConsulClient
import Model
import ProconsulCertificates
import ProconsulSystem

/// `consul tls cert create`: a certificate for a server, a client or the command line.
enum TLSCertificateCommand {
  private enum Holder: String {
    case server, client, cli
  }

  private static let additionalName = Flag.strings(
    "additional-dnsname",
    "Additional DNS name for the certificate; localhost is always included. May be given several times.")
  private static let additionalAddress = Flag.strings(
    "additional-ipaddress",
    "Additional IP address for the certificate; 127.0.0.1 is always included for servers and clients. May be given several times."
  )
  private static let authority = Flag.string(
    "ca", default: "#DOMAIN#-agent-ca.pem", "File with the CA certificate.")
  private static let authorityKey = Flag.string(
    "key", default: "#DOMAIN#-agent-ca-key.pem", "File with the CA's private key.")
  private static let cli = Flag.bool("cli", "Create a certificate for the command line.")
  private static let client = Flag.bool("client", "Create a certificate for a client agent.")
  private static let datacenter = Flag.string("dc", default: "dc1", "Datacenter of the agent.")
  private static let days = Flag.int("days", default: 365, "Validity of the certificate in days.")
  private static let domain = Flag.string("domain", default: "consul", "DNS domain of the cluster.")
  private static let node = Flag.string(
    "node", "Node name of the server, to include <node>.server.<datacenter>.<domain> in the certificate.")
  private static let server = Flag.bool("server", "Create a certificate for a server.")

  static var command: Command {
    Command(
      usage: "Usage: consul tls cert create [options] [filename-prefix]",
      about: """
        Creates a private key and a certificate signed by the CA from "consul tls ca create". The files are numbered:
        <dc>-server-<domain>-0.pem, <dc>-server-<domain>-0-key.pem and so on.

            $ consul tls cert create -server
            $ consul tls cert create -client
            $ consul tls cert create -cli

        Anyone with a server certificate can join as a server and read the whole state of the cluster.
        """,
      flags: [
        additionalName.any, additionalAddress.any, authority.any, authorityKey.any, cli.any, client.any, datacenter.any,
        days.any, domain.any, node.any, server.any,
      ],
      run: run)
  }

  private static let serverWarning = """
    \(MatchedPhrase.Output.serverCertificateWarning)
        server. Whoever holds this key can read every ACL token and the keys of
        the mesh's CA, so copy it only to the server that it is meant for.
    """

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    try invocation.requireArguments(atMost: 1)
    let holder = try holder(invocation)
    let (path, keyPath) = try authorityPaths(invocation)
    let certificate = try read(path, as: "CA")
    let key = try read(keyPath, as: "CA key")
    if holder == .server { invocation.console.out(serverWarning) }
    invocation.console.out("==> Using \(path) and \(keyPath)")
    let made: (SignedCertificate, PrivateKey)
    do {
      let authority = try CertificateAuthority(SignedCertificate(pem: certificate), key: PrivateKey(pem: key))
      let key = try PrivateKey.generate(.p256)
      made = (try authority.sign(try template(holder, invocation), for: key.publicKey), key)
    } catch let error as CertificatesError {
      throw CommandFailure("failed to create certificate: \(error)")
    }
    let prefix = invocation.arguments.first ?? prefix(holder, invocation)
    let name = freeName(prefix)
    try TLSCommands.save(
      certificate: made.0.pem, to: "\(name).pem", key: made.1.pem, to: "\(name)-key.pem", invocation.console)
    return 0
  }

  private static func holder(_ invocation: Invocation) throws -> Holder {
    let wanted: [Holder] =
      (invocation[server] ? [.server] : []) + (invocation[client] ? [.client] : []) + (invocation[cli] ? [.cli] : [])
    guard wanted.count == 1, let holder = wanted.first else {
      throw CommandFailure("Missing certificate type: pass exactly one of -server, -client and -cli")
    }
    if !invocation[node].isEmpty, holder != .server { throw CommandFailure("-node requires -server") }
    return holder
  }

  private static func authorityPaths(_ invocation: Invocation) throws -> (String, String) {
    guard !invocation[authority].isEmpty else {
      throw CommandFailure("-ca is empty: pass the file with the CA certificate")
    }
    guard !invocation[authorityKey].isEmpty else {
      throw CommandFailure("-key is empty: pass the file with the CA's private key")
    }
    func path(_ pattern: String) -> String {
      let parts = pattern.split(separator: "#DOMAIN#", omittingEmptySubsequences: false)
      return parts.joined(separator: invocation[domain])
    }
    return (path(invocation[authority]), path(invocation[authorityKey]))
  }

  private static func read(_ path: String, as what: String) throws -> String {
    do {
      return String(decoding: try FileReader.readText(path), as: UTF8.self)
    } catch {
      throw CommandFailure("Error reading \(what): \(error)")
    }
  }

  private static func template(_ holder: Holder, _ invocation: Invocation) throws -> CertificateTemplate {
    let name = "\(holder.rawValue).\(invocation[datacenter]).\(invocation[domain])"
    var template = CertificateTemplate(
      .leaf, subject: SubjectName(commonName: name),
      validity: try Validity(from: TLSCommands.now, days: invocation[days]),
      usages: [.digitalSignature, .keyEncipherment])
    template.names.dnsNames = invocation[additionalName].map(\.trimmed)
    if !invocation[node].isEmpty { template.names.dnsNames.append("\(invocation[node]).\(name)") }
    template.names.dnsNames += [name, "localhost"]
    template.names.addresses = invocation[additionalAddress].map(\.trimmed)
    switch holder {
    case .server:
      template.names.addresses.append("127.0.0.1")
      template.extendedUsages = [.serverAuthentication, .clientAuthentication]
    case .client:
      template.names.addresses.append("127.0.0.1")
      template.extendedUsages = [.clientAuthentication, .serverAuthentication]
    case .cli: break
    }
    return template
  }

  private static func prefix(_ holder: Holder, _ invocation: Invocation) -> String {
    "\(invocation[datacenter])-\(holder.rawValue)-\(invocation[domain])"
  }

  /// The first number without an existing certificate or key file.
  private static func freeName(_ prefix: String) -> String {
    var number = 0
    while FileSystem.exists("\(prefix)-\(number).pem") || FileSystem.exists("\(prefix)-\(number)-key.pem") {
      number += 1
    }
    return "\(prefix)-\(number)"
  }
}
