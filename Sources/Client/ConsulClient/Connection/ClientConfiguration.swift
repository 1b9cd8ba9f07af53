import Model

/// The address of an agent and the client's credentials.
public struct ClientConfiguration: Sendable, Equatable {
  /// HTTP Basic authentication, for an agent behind a proxy that requires it.
  public struct Credentials: Sendable, Equatable {
    public var user: String
    public var password: String

    public init(user: String, password: String) {
      self.user = user
      self.password = password
    }
  }

  public struct TLS: Sendable, Equatable {
    /// PEM file with the CAs to trust for the agent's certificate.
    public var authorityFile: String?
    /// Directory of such files.
    public var authorityDirectory: String?
    public var certificateFile: String?
    public var keyFile: String?
    /// The name to expect in the agent's certificate, instead of the address's host.
    public var serverName: String?
    /// Whether to verify the agent's certificate.
    public var verifies = true

    public init() {}
  }

  public var address: AgentAddress
  /// The secret id of the ACL token; nil or empty for the agent's default token.
  public var token: String?
  /// File with the token. Takes precedence over `token`.
  public var tokenFile: String?
  public var credentials: Credentials?
  public var tls = TLS()
  /// Default for requests without their own.
  public var datacenter: String?
  public var namespace: String?
  public var partition: String?
  package var connectTimeout = Duration.seconds(30)
  /// For requests that have no timeout of their own and do not block.
  package var responseTimeout: Duration?

  public init(address: AgentAddress = .standard) {
    self.address = address
  }
}

extension ClientConfiguration {
  /// Reads the environment variables `CONSUL_*`.
  ///
  /// - Parameters:
  ///   - variables: the environment.
  ///   - addressText: an address that takes precedence over `CONSUL_HTTP_ADDR`.
  ///   - warn: called with a message for each invalid variable, which is ignored.
  public init(
    environment variables: [String: String], address addressText: String? = nil, warn: (String) -> Void = { _ in }
  ) throws(ClientError) {
    func value(_ name: String) -> String? {
      variables[name].flatMap { $0.isEmpty ? nil : $0 }
    }
    func flag(_ name: String) -> Bool? {
      guard let text = value(name) else { return nil }
      if let flag = Bool(goText: text) { return flag }
      warn("could not parse \(name): \"\(text)\" is neither true nor false")
      return nil
    }
    let text = addressText ?? value("CONSUL_HTTP_ADDR") ?? "127.0.0.1:8500"
    address = try AgentAddress(parsing: text, secure: flag("CONSUL_HTTP_SSL") ?? false)
    token = value("CONSUL_HTTP_TOKEN")
    tokenFile = value("CONSUL_HTTP_TOKEN_FILE")
    credentials = value("CONSUL_HTTP_AUTH").map { text in
      let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      return Credentials(user: String(parts[0]), password: parts.count > 1 ? String(parts[1]) : "")
    }
    tls.authorityFile = value("CONSUL_CACERT")
    tls.authorityDirectory = value("CONSUL_CAPATH")
    tls.certificateFile = value("CONSUL_CLIENT_CERT")
    tls.keyFile = value("CONSUL_CLIENT_KEY")
    tls.serverName = value("CONSUL_TLS_SERVER_NAME")
    tls.verifies = flag("CONSUL_HTTP_SSL_VERIFY") ?? true
    namespace = value("CONSUL_NAMESPACE")
    partition = value("CONSUL_PARTITION")
  }

  /// The name to expect in the agent's certificate.
  var expectedServerName: String {
    if let name = tls.serverName { return name }
    switch address.endpoint {
    case .host(let host, _): return host
    case .unixSocket: return "localhost"
    }
  }

  /// The token for requests.
  /// - Throws: `ClientError.configuration` if the token's file cannot be read or is empty.
  public func resolvedToken() throws(ClientError) -> String? {
    guard let tokenFile else {
      guard token?.utf8.contains(where: { $0 == 10 || $0 == 13 || $0 == 0 }) != true else {
        throw .configuration("the token contains a line break or a zero byte")
      }
      return token
    }
    let secret: String
    do {
      secret = try FileReader.readTrimmed(tokenFile)
    } catch {
      throw .configuration("Error loading token file \(tokenFile) : \(error)")
    }
    guard !secret.isEmpty else { throw .configuration("Token file \(tokenFile) is empty") }
    return secret
  }
}
