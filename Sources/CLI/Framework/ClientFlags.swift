import ConsulClient
import Model

/// The common flags of commands that connect to an agent.
enum ClientFlags {
  static let address = Flag.optional(
    "http-addr", placeholder: "address",
    "Address of the agent's HTTP API: host:port, or a URL with http://, https:// or unix://. Can also be set with "
      + "CONSUL_HTTP_ADDR; defaults to 127.0.0.1:8500. With CONSUL_HTTP_SSL=true, an address without a scheme uses HTTPS."
  )
  static let token = Flag.optional(
    "token",
    "ACL token for requests. Can also be set with CONSUL_HTTP_TOKEN; by default the agent uses its own "
      + "default token.")
  static let tokenFile = Flag.optional(
    "token-file",
    "File with the ACL token for requests; takes precedence over -token. Can also be set with CONSUL_HTTP_TOKEN_FILE.")
  static let authorityFile = Flag.optional(
    "ca-file",
    "PEM file with the CA certificates to trust for the agent. Can also be set with CONSUL_CACERT.")
  static let authorityDirectory = Flag.optional(
    "ca-path",
    "Directory with PEM files of CA certificates to trust for the agent. Can also be set with CONSUL_CAPATH.")
  static let certificate = Flag.optional(
    "client-cert",
    "PEM file with the client certificate, for agents that require one. Can also be set with CONSUL_CLIENT_CERT.")
  static let key = Flag.optional(
    "client-key",
    "PEM file with the private key of the client certificate. Can also be set with CONSUL_CLIENT_KEY.")
  static let serverName = Flag.optional(
    "tls-server-name",
    "Name to expect in the agent's certificate, instead of the address's host. Can also be set with "
      + "CONSUL_TLS_SERVER_NAME.")
  static let datacenter = Flag.optional(
    "datacenter", "Datacenter to query; defaults to the agent's own."
  ).offering(.datacenters)
  static let stale = Flag.bool(
    "stale",
    "Allow any server to answer, not only the leader: faster, and works without a leader, but the data may be "
      + "slightly stale. Ignored for writes.")
  static let namespace = Flag.optional(
    "namespace", placeholder: "default",
    "Namespace of the request. Defaults to the token's namespace. Can also be set with CONSUL_NAMESPACE. "
      + "Agents without namespaces reject this flag.")
  static let partition = Flag.optional(
    "partition", placeholder: "default",
    "Admin partition of the request. Defaults to the token's partition, or to the agent's partition if the "
      + "token is in the default partition. Can also be set with CONSUL_PARTITION. Agents without partitions "
      + "reject this flag.")

  /// The flags for the connection to the agent.
  static let connection = [
    address.any, token.any, tokenFile.any, authorityFile.any, authorityDirectory.any, certificate.any, key.any,
    serverName.any,
  ]
  /// The flags of commands that query the servers.
  static let query = connection + [datacenter.any, stale.any]
  /// The namespace and partition flags, listed with the command's own flags.
  static let tenancy = [namespace.any, partition.any]
}

extension Invocation {
  /// A client for the agent given by flags and environment. It warns if ACLs hide results.
  func client() throws -> ConsulClient { try client(observer: hiddenResults.examine) }

  /// Runs `work` with `client()`, and converts its errors as `explaining` does.
  func withClient<Result>(
    _ failure: String, _ work: (ConsulClient) async throws -> Result,
    unless exception: (any Error) -> CommandFailure? = { _ in nil }
  ) async throws -> Result {
    let client = try client()
    return try await explaining(failure, { try await work(client) }, unless: exception)
  }

  /// For commands that report hidden results in their own words, or whose lists are not meant to be complete.
  func quietClient() throws -> ConsulClient { try client(observer: nil) }

  /// A quiet client for what a command can do without.
  func impatientClient(_ timeout: Duration) throws -> ConsulClient {
    var configuration = try clientConfiguration()
    configuration.connectTimeout = timeout
    configuration.responseTimeout = timeout
    return try ConsulClient(configuration)
  }

  private func client(observer: ConsulClient.Observer?) throws -> ConsulClient {
    do {
      return try ConsulClient(clientConfiguration(), observer: observer)
    } catch {
      throw CommandFailure("Error connecting to Consul agent: \(error)")
    }
  }

  /// - Parameter address: replaces that of the flags and the environment.
  func clientConfiguration(address: String? = nil) throws(ClientError) -> ClientConfiguration {
    var configuration = try ClientConfiguration(
      environment: environment.all, address: address ?? self[ClientFlags.address]
    ) {
      console.err("[WARN]  consul-api: \($0)")
    }
    if let token = self[ClientFlags.token] {
      // A flag takes precedence over the environment, including a token file set only there.
      configuration.token = token
      configuration.tokenFile = nil
    }
    configuration.tokenFile = self[ClientFlags.tokenFile] ?? configuration.tokenFile
    try pipedToken.resolve(in: &configuration)
    take(ClientFlags.authorityFile, into: &configuration.tls.authorityFile)
    take(ClientFlags.authorityDirectory, into: &configuration.tls.authorityDirectory)
    take(ClientFlags.certificate, into: &configuration.tls.certificateFile)
    take(ClientFlags.key, into: &configuration.tls.keyFile)
    take(ClientFlags.serverName, into: &configuration.tls.serverName)
    configuration.datacenter = self[ClientFlags.datacenter]
    configuration.namespace = namedScope.namespace
    configuration.partition = namedScope.partition
    return configuration
  }

  /// A given flag takes precedence over the environment; an empty one clears its value.
  private func take(_ flag: Flag<String?>, into value: inout String?) {
    if let given = self[flag] { value = given.isEmpty ? nil : given }
  }

  /// The query options from the common flags.
  var queryOptions: QueryOptions {
    var options = QueryOptions()
    options.allowStale = self[ClientFlags.stale]
    return options
  }

  /// Rejects the first of these flags that is missing or empty.
  func require(_ flags: Flag<String>...) throws {
    for flag in flags where self[flag].isEmpty {
      throw CommandFailure("Missing required '-\(flag.name)' flag", showsHelp: true)
    }
  }

  /// Rejects surplus arguments.
  func requireArguments(atMost limit: Int) throws {
    guard arguments.count <= limit else {
      throw CommandFailure("Too many arguments (expected \(limit), got \(arguments.count))")
    }
  }

  /// Resolves an argument: `-` reads standard input, `@path` a file. The bytes are unchanged.
  func data(of argument: String) throws(FileError) -> [UInt8] {
    if argument == "-" { return try console.readInput() }
    if argument.hasPrefix("@") { return try FileReader.read(String(argument.dropFirst())) }
    return argument.wireBytes
  }

  /// The same for text (JSON, rules, a certificate), converted to UTF-8 (see `TextFile`).
  func text(of argument: String) throws(FileError) -> [UInt8] {
    if argument != "-", !argument.hasPrefix("@"), let warning = Advice.fileName(givenAsText: argument) {
      console.warn(warning)
    }
    let name = argument == "-" ? "/dev/stdin" : argument.hasPrefix("@") ? String(argument.dropFirst()) : "the argument"
    return try FileReader.text(data(of: argument), name: name)
  }
}
