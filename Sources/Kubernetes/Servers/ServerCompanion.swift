import Basics
import ConsulClient
package import Logging
package import Model
import NIOPosix
import ProconsulHTTPServer
import Synchronization

/// Runs alongside each server. It starts `ServerSecrets`, `ServerCertificate`, `VoterCheck` and the leader-only tasks
/// in order, and reports their progress to the kubelet. `ServerShutdown` runs before the server stops.
///
/// The server itself has no access to Kubernetes, nor to the key of the CA.
package final class ServerCompanion: Sendable {
  package struct Settings: Sendable {
    /// The start of the names of all Secrets and Services.
    package var prefix = "consul"
    /// Secrets with custom names or keys, as `NAME/KEY`, by their default name without the prefix.
    package var secrets: [String: String] = [:]
    package var placement = Placement()
    /// Whether the companion runs alongside a client agent, which needs only a certificate for its HTTP API.
    package var isOfClient = false
    /// Whether the companion runs alongside a node's client agent, which also presents its certificate to the servers.
    package var isOfNode = false
    /// Whether the CA, the gossip key and the token come from a primary datacenter.
    package var isSecondary = false
    /// The mesh gateway whose addresses go into the Secret for secondary datacenters; "" if there is no such Secret.
    package var federationGateway = ""
    package var createsReplicationToken = false
    package var createsClientToken = false
    /// Additional DNS names and IP addresses for the certificate.
    package var dnsNames: [String] = []
    package var addresses: [String] = []
    package var authorityLifetime = Duration.seconds(10 * 365 * 86400)
    package var datacenter = "dc1"
    package var domain = "consul"
    package var nodeName = ""
    /// Shared with the server, which reads the configuration there.
    package var folder = ""
    /// The server's data directory; "" if it is not mounted.
    package var dataFolder = ""
    /// The configuration that all servers share, as JSON; it need not exist.
    package var sharedConfigurationFile = ""
    /// Those whose pods may join the mesh; empty for all.
    package var namespaces: [String] = []

    package var usesTLS = true
    package var usesACLs = true
    package var encryptsGossip = true
    package var certificateLifetime = Duration.seconds(365 * 86400)
    package var probePort = 8080

    package init() {}

    var isOfServer: Bool { !isOfClient && !isOfNode }
  }

  /// Replaces a file atomically.
  package typealias FileWriter = @Sendable (Secret, _ path: String) throws -> Void

  private let settings: Settings
  private let api: KubernetesAPI
  private let secrets: ServerSecrets
  private let logger: Logger
  private let probes = CompanionProbes()

  package init(_ settings: Settings, api: KubernetesAPI, write: @escaping FileWriter, logger: Logger) {
    self.settings = settings
    self.api = api
    secrets = ServerSecrets(settings: settings, api: api, write: write, logger: logger)
    self.logger = logger
  }

  /// Runs until the task is cancelled.
  package func run() async throws {
    let server = HTTPServer(group: MultiThreadedEventLoopGroup.singleton) { _ in probes }
    let listening = try await server.startOnAllAddresses(port: settings.probePort)
    if let tokens = await RetryLoop("prepare the server's secrets", logger).untilSuccess(secrets.prepare) {
      probes.isPrepared.store(true, ordering: .relaxed)
      try await maintain(with: tokens)
    }
    await listening.stop()
  }

  /// Runs the tasks that need a running server.
  private func maintain(with tokens: ServerTokens) async throws {
    let client = try localClient(token: tokens.management)
    let method = AuthMethodSetup(
      writer: AccessWriter(placement: settings.placement, client: client, logger: logger), chartPrefix: settings.prefix,
      namespaces: settings.namespaces, host: api.url, api: api)
    let setup = AccessControlSetup(method: method, tokens: tokens, nodePrefix: nodePrefix)
    let set = ServerSet(name: "\(settings.prefix)-server", api: api)
    if settings.isOfServer {
      probes.shutdown.withLock {
        $0 = ServerShutdown(node: settings.nodeName, set: set, client: client, logger: logger)
      }
    }
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { [self] in
        _ = await RetryLoop("see this server among the voters", logger).untilSuccess {
          if settings.isOfServer { try await VoterCheck.require(node: settings.nodeName, client) }
        }
        probes.hasJoined.store(true, ordering: .relaxed)
      }
      // The first pod exists at every size.
      if settings.isOfServer, NumberedName(settings.nodeName).ordinal == 0, !settings.dataFolder.isEmpty {
        let quorum = MinimumQuorum(set: set, secrets: secrets, client: client)
        tasks.addTask { [self] in
          await RetryLoop("follow the number of servers", logger).run(pause: .seconds(5)) { try await quorum.follow() }
        }
      }
      if settings.usesTLS {
        tasks.addTask { [self] in
          let pause = min(.seconds(600), settings.certificateLifetime / 12, settings.authorityLifetime / 12)
          await RetryLoop("renew the server's certificate", logger).run(pause: pause) {
            try await ServerCertificate(secrets: secrets).renewIfDue()
          }
        }
      }
      if settings.usesACLs {
        tasks.addTask { [self] in await whileInCharge(client, "set up access control", every: .seconds(60), setup.apply)
        }
      }
      if settings.encryptsGossip {
        let rotation = GossipKeyRotation(secrets: secrets, client: client)
        tasks.addTask { [self] in
          await whileInCharge(client, "follow the gossip key's Secret", every: .seconds(5), rotation.advance)
        }
      }
      if !settings.federationGateway.isEmpty {
        let federation = FederationSecret(secrets: secrets, replicationToken: tokens.replication, client: client)
        tasks.addTask { [self] in
          await whileInCharge(client, "write the Secret for federation", every: .seconds(10), federation.publish)
        }
      }
      // The probes are needed even if nothing else is left to do.
      while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    }
  }

  /// Runs a task only while this companion is in charge, so that nothing is done twice.
  private func whileInCharge(
    _ client: ConsulClient, _ purpose: String, every interval: Duration, _ work: () async throws -> Void
  ) async {
    await RetryLoop(purpose, logger).run(pause: .seconds(1)) {
      guard try await isInCharge(client) else { return }
      try await work()
      try await Task.sleep(for: interval)
    }
  }

  /// The leader's companion is in charge. While a server of another installation leads, the first pod's companion is in
  /// charge.
  private func isInCharge(_ client: ConsulClient) async throws -> Bool {
    if try await client.agent.describe().member("Stats").member("consul").text("leader") == "true" { return true }
    guard settings.nodeName == nodePrefix + "0" else { return false }
    let request = APIRequest("GET", "/v1/operator/raft/configuration", QueryOptions(), ["stale": "true"])
    let leader = try await client.perform(request).json().items("Servers").first { $0["Leader"] == true }
    return leader?.text("Node").hasPrefix(nodePrefix) == false
  }

  private var nodePrefix: String { NumberedName(settings.nodeName).prefix }

  private func localClient(token: String) throws -> ConsulClient {
    let address = AgentAddress(
      endpoint: .host("localhost", port: settings.usesTLS ? 8501 : 8500), isSecure: settings.usesTLS)
    var configuration = ClientConfiguration(address: address)
    configuration.token = token
    configuration.tls.authorityFile = settings.usesTLS ? secrets.path("ca.pem") : nil
    configuration.responseTimeout = .seconds(15)
    // A connection pool rereads the CA after a failure, so it keeps working when the CA is renewed.
    return try AgentlessClient(configuration, servers: { [configuration] in [configuration] }, credentials: nil) { _ in
    }.client
  }
}
