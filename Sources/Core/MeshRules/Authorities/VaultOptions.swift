import Basics
package import Model

/// The validated options of the CA provider `vault`.
package struct VaultOptions: Sendable {
  /// A PKI secrets engine.
  package struct Mount: Sendable, Equatable {
    /// Without slashes at its ends.
    package var path: String
    package var namespace: String
  }

  /// How to connect to Vault.
  package struct TLS: Sendable {
    package var caFile = ""
    package var caPath = ""
    package var certFile = ""
    package var keyFile = ""
    package var serverName = ""
    package var skipsVerification = false
  }

  package enum Credentials: Sendable {
    case token(Secret)
    case login(VaultAuthMethod)
  }

  /// Without a slash at its end.
  package let address: String
  package let credentials: Credentials
  /// The namespace of the token or the auth method.
  package let namespace: String
  /// Its path may be empty in a secondary datacenter.
  package let root: Mount
  package let intermediate: Mount
  package private(set) var tls = TLS()

  package init(_ config: DynamicMap, isPrimary: Bool) throws(CAOptionError) {
    var reader = CAOptionReader(config.members)
    try self.init(&reader, isPrimary: isPrimary)
  }

  init(_ reader: inout CAOptionReader, isPrimary: Bool) throws(CAOptionError) {
    address = try Self.address(&reader)
    credentials = try Self.credentials(&reader)
    namespace = try reader.word("Namespace")
    root = try Self.mount("RootPKI", &reader, namespace: namespace)
    intermediate = try Self.mount("IntermediatePKI", &reader, namespace: namespace)
    if isPrimary, root.path.isEmpty {
      throw CAOptionError("RootPKIPath is missing: name the PKI secrets engine for the root certificate")
    }
    if intermediate.path.isEmpty {
      throw CAOptionError("IntermediatePKIPath is missing: name a PKI secrets engine for this datacenter alone")
    }
    if root == intermediate {
      throw CAOptionError("RootPKIPath and IntermediatePKIPath are the same: use two secrets engines")
    }
    tls.caFile = try reader.text("CAFile")
    tls.caPath = try reader.text("CAPath")
    tls.certFile = try reader.text("CertFile")
    tls.keyFile = try reader.text("KeyFile")
    tls.serverName = try reader.word("TLSServerName")
    tls.skipsVerification = try reader.flag("TLSSkipVerify")
    if tls.certFile.isEmpty != tls.keyFile.isEmpty {
      throw CAOptionError("CertFile and KeyFile belong together: set both or neither")
    }
  }

  static func address(_ reader: inout CAOptionReader) throws(CAOptionError) -> String {
    var address = try reader.word("Address")
    while address.hasSuffix("/") { address.removeLast() }
    let isHTTP = address.hasPrefix("http://") || address.hasPrefix("https://")
    guard isHTTP, WebAddress(address) != nil, !address.contains(where: { "@?#".contains($0) }) else {
      throw CAOptionError("Address must be the URL of Vault, such as https://vault.example.com:8200")
    }
    return address
  }

  private static func credentials(_ reader: inout CAOptionReader) throws(CAOptionError) -> Credentials {
    let token = try reader.word("Token")
    guard let method = try reader.block("AuthMethod") else {
      if token.isEmpty { throw CAOptionError("there are no credentials for Vault: set Token or AuthMethod") }
      return .token(Secret(token))
    }
    guard token.isEmpty else { throw CAOptionError("both Token and AuthMethod are set: remove one") }
    return .login(try VaultAuthMethod(method))
  }

  private static func mount(
    _ prefix: String, _ reader: inout CAOptionReader, namespace: String
  ) throws(CAOptionError) -> Mount {
    let own = try reader.word("\(prefix)Namespace")
    return Mount(path: try path("\(prefix)Path", &reader), namespace: own.isEmpty ? namespace : own)
  }

  /// A path in Vault's API, which must not lead anywhere else.
  static func path(_ name: String, _ reader: inout CAOptionReader) throws(CAOptionError) -> String {
    let parts = try reader.word(name).split(separator: "/")
    let isPlain = parts.allSatisfy { part in
      part != "." && part != ".." && part.allSatisfy { $0.isLetter || $0.isNumber || "-_.~+=:@,".contains($0) }
    }
    guard isPlain else { throw CAOptionError("\(name) must be the path of a mount, such as mesh/pki-dc1") }
    return parts.joined(separator: "/")
  }

  /// Refuses unknown options of the auth method, unless it is the one in force.
  static func checkParameters(_ config: DynamicMap, stored: DynamicMap) throws(CAOptionError) {
    var reader = CAOptionReader(config.members)
    var storedReader = CAOptionReader(stored.members)
    guard let method = try reader.block("AuthMethod"), method != (try? storedReader.block("AuthMethod")) else { return }
    _ = try VaultAuthMethod(method, refusesUnknown: true)
  }
}
