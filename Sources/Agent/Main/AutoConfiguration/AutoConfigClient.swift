import Basics
import Logging
import Model
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulCertificates
import ProconsulRPC
import ProconsulServer
import ProconsulTelemetry
import TransportSecurity

/// Requests the initial configuration of a new agent from the servers (`auto_config`), over connections without a client
/// certificate.
struct AutoConfigClient: Sendable {
  /// The delay after all servers failed.
  private static let backoff = Backoff(from: .seconds(1), upTo: .seconds(600))

  let configuration: RuntimeConfiguration
  let call: UncertifiedCall

  init(_ configuration: RuntimeConfiguration, call: UncertifiedCall) {
    self.configuration = configuration
    self.call = call
  }

  /// For an agent that has no certificate yet.
  ///
  /// - Throws: `TLSError` for files that cannot be used.
  init(_ configuration: RuntimeConfiguration) throws {
    let outgoing = OutgoingSecurity(
      try TransportSecurity(AgentTLSSettings(configuration)), members: MemberTable(datacenter: configuration.datacenter)
    )
    self.init(
      configuration,
      call: UncertifiedCall(
        group: MultiThreadedEventLoopGroup.singleton, security: outgoing,
        localAddress: ClusterConnections.localAddress(configuration)))
  }

  /// `host:port` of the configured and discovered servers.
  func servers() async -> [String] {
    await ServerDiscovery("auto_config.server_addresses", configuration.autoConfig.serverAddresses).addresses()
      .map { Self.address($0, port: configuration.ports.server) }
  }

  /// Adds `port` to an address without one.
  static func address(_ text: String, port: Int) -> String {
    if text.hasPrefix("[") { return text.contains("]:") ? text : "\(text):\(port)" }
    switch text.count(where: { $0 == ":" }) {
    case 0: return "\(text):\(port)"
    case 1: return text
    default: return "[\(text)]:\(port)"
    }
  }

  /// The intro token. A token file is read each time, because it may have been renewed.
  func token() throws(AgentError) -> String {
    let settings = configuration.autoConfig
    if !settings.introToken.isEmpty { return settings.introToken }
    let text = try SmallFile.read(settings.introTokenFile) ?? ""
    let token = text.filter { !$0.isWhitespace }
    guard !token.isEmpty else {
      throw .damagedFile(path: settings.introTokenFile, reason: "it contains no intro token")
    }
    return token
  }

  /// Requests the configuration from one server.
  func ask(_ server: String, signingRequest: String) async throws -> AutoConfigResponse {
    var request = AutoConfigRequest()
    request.datacenter = configuration.datacenter
    request.node = configuration.nodeName
    request.partition = configuration.scope.partitionOrEmpty
    request.jwt = try token()
    request.csr = signingRequest
    return try await call.initialConfiguration(request, at: server)
  }

  /// Tries the servers in turn until one answers.
  func requestUntilAnswered(_ logger: Logger) async throws -> AutoConfigResponse {
    let key = try PrivateKey.generate(.p256)
    let request = try AutoEncryption.Names(configuration).signingRequest(key)
    var failures = 0
    while true {
      let servers = await servers()
      if servers.isEmpty { logger.warning("auto_config: no usable server address") }
      for server in servers.shuffled() {
        do {
          var response = try await ask(server, signingRequest: request)
          response.certificate?.privateKeyPEM = Secret(key.pem)
          logger.info("auto_config: received the initial configuration", metadata: ["server": "\(server)"])
          return response
        } catch {
          logger.warning(
            "auto_config: failed to get the initial configuration",
            metadata: ["server": "\(server)", "error": "\(error)"])
        }
      }
      failures += 1
      try await Task.sleep(for: Self.backoff.delay(after: failures, jitter: 1...1.25))
    }
  }
}

extension AutoEncryption.Names {
  /// The names in an agent's certificate.
  init(_ configuration: RuntimeConfiguration) {
    self.init(datacenter: configuration.datacenter, node: configuration.nodeName)
    partition = configuration.scope.partition
    let encrypt = configuration.autoEncrypt
    let config = configuration.autoConfig
    dnsNames = config.enabled ? config.dnsSANs : encrypt.dnsSANs
    addresses = (config.enabled ? config.ipSANs : encrypt.ipSANs).map(\.description)
  }
}
