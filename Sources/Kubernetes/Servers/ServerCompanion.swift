import Basics
import ConsulClient
package import Logging
package import Model
import NIOPosix
import ProconsulHTTPServer
import Synchronization

/// Runs beside each server. It starts `ServerSecrets`, `ServerCertificate`, `AccessControlSetup` and `VoterCheck` in
/// their order, and tells the kubelet how far they are.
///
/// The server itself has no access to Kubernetes, nor to the key of the CA.
package final class ServerCompanion: Sendable {
  package struct Settings: Sendable {
    /// The start of the names of all Secrets and Services.
    package var prefix = "consul"
    package var datacenter = "dc1"
    package var domain = "consul"
    package var nodeName = ""
    /// Shared with the server, which reads the configuration there.
    package var folder = ""
    /// The server's data directory; "" if it is not mounted.
    package var dataFolder = ""
    /// Those whose pods may join the mesh; empty for all.
    package var namespaces: [String] = []
    /// What precedes the names of mirrored namespaces; nil if none are mirrored.
    package var mirrorPrefix: String?
    package var usesTLS = true
    package var usesACLs = true
    package var encryptsGossip = true
    package var certificateLifetime = Duration.seconds(365 * 86400)
    package var probePort = 8080

    package init() {}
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
    let setup = AccessControlSetup(
      prefix: settings.prefix, namespaces: settings.namespaces, mirrorPrefix: settings.mirrorPrefix, tokens: tokens,
      api: api, client: client, logger: logger
    )
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { [self] in
        _ = await RetryLoop("see this server among the voters", logger).untilSuccess {
          try await VoterCheck.require(node: settings.nodeName, client)
        }
        probes.hasJoined.store(true, ordering: .relaxed)
      }
      if settings.usesTLS {
        tasks.addTask { [self] in
          let pause = min(.seconds(3600), settings.certificateLifetime / 12)
          await RetryLoop("renew the server's certificate", logger).run(pause: pause) {
            try await ServerCertificate(secrets: secrets).renewIfDue()
          }
        }
      }
      if settings.usesACLs { tasks.addTask { await setup.maintain() } }
      // The probes are needed even if nothing else is left to do.
      while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    }
  }

  private func localClient(token: String) throws -> ConsulClient {
    let address = AgentAddress(
      endpoint: .host("localhost", port: settings.usesTLS ? 8501 : 8500), isSecure: settings.usesTLS)
    var configuration = ClientConfiguration(address: address)
    configuration.token = token
    configuration.tls.authorityFile = settings.usesTLS ? secrets.path("ca.pem") : nil
    configuration.responseTimeout = .seconds(15)
    return try ConsulClient(configuration)
  }
}
