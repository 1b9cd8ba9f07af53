import ConsulClient
import Logging
import Model
import ProconsulAgent
import ProconsulTelemetry

/// The flags of commands that can do without an agent: they find the servers, and log in by themselves.
enum AgentlessFlags {
  static let servers = Flag.strings(
    "server", placeholder: "host",
    "Server to connect to instead of a local agent. Give an address, a DNS name that resolves to several "
      + "servers, or a provider= or exec= entry as in retry_join. The scheme comes from -http-addr, and so does "
      + "the port unless you give one. May be repeated."
  )
  static let method = Flag.string("login-method", "Auth method to log in with, instead of using -token.")
  private static let bearerFile = Flag.string(
    "login-bearer-token-file", default: "/var/run/secrets/kubernetes.io/serviceaccount/token",
    "File with the bearer token for -login-method.")
  private static let meta = Flag.map(
    "login-meta", "Metadata for the description of the token that the login creates. May be repeated.")

  static let all = [servers.any, method.any, bearerFile.any, meta.any]

  static func client(_ invocation: Invocation) throws -> AgentlessClient {
    let configuration = try invocation.clientConfiguration()
    if invocation[method].isEmpty, invocation.values.has(bearerFile) || invocation.values.has(meta) {
      throw CommandFailure("-login-bearer-token-file and -login-meta require -login-method")
    }
    if !invocation[method].isEmpty,
      invocation.values.has(ClientFlags.token) || invocation.values.has(ClientFlags.tokenFile)
    {
      throw CommandFailure("-login-method conflicts with -token and -token-file: keep one")
    }
    let credentials = LoginSession.Credentials(
      method: invocation[method], bearerTokenFile: invocation[bearerFile], meta: invocation[meta])
    let logger = LogOutput.logger("servers")
    return try AgentlessClient(
      configuration, servers: try finder(invocation, configuration),
      credentials: credentials.method.isEmpty ? nil : credentials
    ) { logger.info("using a server", metadata: ["address": "\($0.authority)"]) }
  }

  /// The entries of `-server`, with queries replaced by their present results; nil without that flag.
  static func hosts(_ invocation: Invocation) throws(CommandFailure) -> (@Sendable () async -> [String])? {
    if invocation[servers].isEmpty { return nil }
    do {
      let discovery = try ServerDiscovery(checking: invocation[servers], option: "-server")
      return { await discovery.addresses() }
    } catch {
      throw CommandFailure("Invalid -server: \(error)")
    }
  }

  private static func finder(_ invocation: Invocation, _ template: ClientConfiguration) throws -> ServerFinder? {
    guard let hosts = try hosts(invocation) else { return nil }
    guard case .host(_, let port) = template.address.endpoint else {
      throw CommandFailure("-server needs the servers' port: set -http-addr to an address such as https://:8501")
    }
    return {
      var found: [ClientConfiguration] = []
      var failure: (any Error)?
      for entry in await hosts() {
        do {
          found += try await configurations(of: entry, defaultPort: port, template)
        } catch {
          failure = error
        }
      }
      if found.isEmpty, let failure { throw ClientError.configuration(describe(failure)) }
      return found
    }
  }

  private static func configurations(
    of entry: String, defaultPort: Int, _ template: ClientConfiguration
  ) async throws -> [ClientConfiguration] {
    guard let place = HostPort(entry, defaultPort: defaultPort), (1...65535).contains(place.port) else {
      throw CommandFailure("\(entry.goQuoted) is not the address of a server")
    }
    return try await HostName.addresses(of: place.host).map { address in
      var configuration = template
      configuration.address.endpoint = .host(address, port: place.port)
      configuration.tls.serverName = template.tls.serverName ?? place.host
      return configuration
    }
  }
}
