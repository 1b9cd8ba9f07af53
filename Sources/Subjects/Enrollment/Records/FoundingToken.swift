import Basics
package import Model
import ProconsulCertificates

/// A join token for servers that also contains everything with which they create the datacenter, if it does not exist yet.
package struct FoundingToken: Record {
  private static let version = "found1"

  /// The text of the `JoinToken` for servers.
  package var joinToken = Secret()
  package var datacenter = EnrolledDatacenter()
  var joinTokens: [JoinTokenRecord] = []
  var managementToken = Secret()
  /// From this time on, the token only joins. Its keys may have been retired by then.
  package var deadline = Timestamp()

  package init() {}

  /// - Returns: nil if the text does not begin like a founding token.
  package static func parse(_ text: String) throws(JoinToken.Problem) -> FoundingToken? {
    guard text.drop(while: \.isWhitespace).hasPrefix(version + ".") else { return nil }
    let content = try TokenEnvelope(text, version: version).content
    guard let token = try? FoundingToken(from: Dynamic(json: content), DecodingContext(.api)) else { throw .damaged }
    return token
  }

  var text: Secret {
    TokenEnvelope(version: Self.version, id: datacenter.foundingTokenID, content: Array(json.utf8)).text
  }

  package static let schema = Schema<FoundingToken>("FoundingToken") {
    $0.field("JoinToken", \.joinToken)
    $0.field("Datacenter", \.datacenter)
    $0.field("JoinTokens", \.joinTokens)
    $0.field("ManagementToken", \.managementToken)
    $0.field("Deadline", \.deadline)
  }
}

/// The secrets of a datacenter that does not exist yet. All fields are strings, as Terraform's external data source needs.
package struct DatacenterSecrets: Record {
  package var serverToken = Secret()
  package var clientToken = Secret()
  package var managementToken = Secret()
  /// The agent CA, in PEM.
  package var authority = ""

  package init() {}

  /// - Parameters:
  ///   - clients: the order for the join token of the client agents. The servers' token gets the same addresses.
  ///   - deadline: see `FoundingToken.deadline`.
  package init(datacenter name: String, domain: String, clients: JoinTokenOrder, deadline: Timestamp, now: Timestamp)
    throws
  {
    var setup = HostSetup()
    setup.domain = domain
    var founding = FoundingToken()
    founding.datacenter = try EnrolledDatacenter(named: name, .enforced, setup, now: now.unixSeconds)
    var servers = JoinTokenRecord()
    servers.description = "Founding token"
    servers.isServer = true
    servers.createdAt = Timestamp(unixSeconds: now.unixSeconds)
    // The template of the servers has to work for as long as the datacenter exists. This is the latest time that fits.
    servers.expiresAt = Timestamp(unixSeconds: Int64(UInt32.max))
    let addresses = clients.addresses.compactMap { JoinTokenOrder.address($0, port: JoinTokenOrder.defaultPort) }
    let server = try servers.issue(in: founding.datacenter, servers: addresses)
    var record = clients.record(now: now)
    clientToken = try record.issue(in: founding.datacenter, servers: addresses)
    managementToken = Secret(Identifier.random())
    authority = founding.datacenter.authority.certificate
    founding.datacenter.foundingTokenID = servers.id
    founding.joinToken = server
    founding.joinTokens = [servers, record]
    founding.managementToken = managementToken
    founding.deadline = Timestamp(unixSeconds: deadline.unixSeconds)
    serverToken = founding.text
  }

  package static let schema = Schema<DatacenterSecrets>("DatacenterSecrets") {
    $0.field("ServerToken", \.serverToken)
    $0.field("ClientToken", \.clientToken)
    $0.field("ManagementToken", \.managementToken)
    $0.field("CACertificate", \.authority)
  }
}
