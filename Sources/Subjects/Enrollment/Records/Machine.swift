import Basics
import Crypto
package import Model
import ProconsulCA
package import ProconsulCertificates

/// An enrolled agent, or one that was expelled.
package struct Machine: Record {
  package var node = ""
  /// The machine's partition; "" for the default partition.
  package var partition = ""
  /// Distinguishes the partition from a later partition with the same name.
  var partitionID = ""
  package var nodeID = ""
  package var isServer = false
  /// The hash of the secret that the machine generated for itself, and with which it renews its certificate.
  package var secretHash = ""
  /// The join token that the machine used; "" if it needed none.
  package var joinTokenID = ""
  package var enrolledAt = Timestamp()
  /// How long the machine may be gone before it is forgotten; zero if it stays enrolled.
  var forgetAfter = GoDuration.zero
  /// The `ExtraNames` of a server. They are not recorded for client agents.
  package var extraNames: [String] = []

  package init() {}

  /// The machine's ID. It is not secret: certificates contain it.
  package var id: String { String(secretHash.prefix(32)) }
  package var scope: Scope { Scope(partition: partition) }
  var isEphemeral: Bool { forgetAfter > .zero }
  /// The machine's name in messages.
  package var label: String { scope.isDefault ? node : "\(scope.partition)/\(node)" }

  /// Node names end up in ACL rules, certificates and join tokens, so they are limited to the characters of host names.
  package static func problem(withName name: String) -> String? {
    if name.utf8.count <= 253, name.isName(allowing: "-_.") { return nil }
    return
      "the node name \(name.goQuoted) cannot be enrolled: use up to 253 letters, digits, dots, hyphens and underscores"
  }

  // MARK: Certificates

  /// The URI in the machine's certificates. Once the machine is expelled, servers reject certificates with this URI.
  package var uri: String { "urn:proconsul:machine:\(id)" }
  private var clientURI: String { "urn:proconsul:client:\(scope.partition):\(node)" }

  /// Marks a certificate that cannot readmit its machine.
  private static let ephemeralURI = "urn:proconsul:ephemeral"

  /// - Parameters:
  ///   - address: the address at which other agents reach the machine; "" if it is not known.
  ///   - extra: `ExtraNames` that the machine is allowed to have.
  package func certificateNames(datacenter: String, domain: String, address: String, extra: [String] = [])
    -> AlternativeNames
  {
    var names = isServer ? AlternativeNames.server(node, datacenter: datacenter, domain: domain) : .loopback
    let own = "\(node).node.\(datacenter).\(domain)"
    if scope.isDefault, isServer || !ServerNames(domain: domain).areCovered(by: own) { names.dnsNames.append(own) }
    if isServer { names.dnsNames += ["consul.service.\(domain)", "consul.service.\(datacenter).\(domain)"] }
    if !address.isEmpty, !names.addresses.contains(address) { names.addresses.append(address) }
    for name in extra where !names.dnsNames.contains(name) && !names.addresses.contains(name) {
      if IPAddress(name) == nil { names.dnsNames.append(name) } else { names.addresses.append(name) }
    }
    names.uris = isServer ? [uri] : [uri, clientURI]
    if isEphemeral { names.uris.append(Self.ephemeralURI) }
    return names
  }

  /// The certificate of a forgotten machine is not revoked, so it has to expire soon.
  func certificateLifetime(atMost configured: Duration) -> Duration {
    isEphemeral ? min(configured, .seconds(86400)) : configured
  }

  /// Whether one of these CAs has certified this same client agent, and not as an ephemeral one. The certificate may
  /// have expired.
  func isCertified(by authorities: [String], in pem: String) -> Bool {
    guard !isServer, let leaf = try? SignedCertificate(pem: pem), leaf.names.uris == [uri, clientURI] else {
      return false
    }
    return authorities.contains { (try? SignedCertificate(pem: $0)).map(leaf.isSigned(by:)) == true }
  }

  package static let schema = Schema<Machine>("Machine") {
    $0.field("Node", \.node)
    $0.field("Partition", \.partition)
    $0.field("PartitionID", \.partitionID, .omitEmpty)
    $0.field("NodeID", \.nodeID)
    $0.field("Server", \.isServer)
    $0.field("SecretHash", \.secretHash)
    $0.field("JoinTokenID", \.joinTokenID)
    $0.field("EnrolledAt", \.enrolledAt)
    $0.field("ForgetAfter", \.forgetAfter, [.omitEmpty, .durationText])
    $0.field("ExtraNames", \.extraNames, .omitEmpty)
  }
}

extension Secret {
  /// What servers store in place of a random secret: its SHA-256 in hexadecimal.
  package var digest: String { Hexadecimal.text(SHA256.hash(data: Array(revealed.utf8))) }
}
