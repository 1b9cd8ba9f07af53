import Basics
import ConsulClient
import Logging
import Model
import NIOPosix
import ProconsulCertificates
import ProconsulHTTPServer
import Synchronization

/// Runs beside each server. It creates the cluster's secrets unless another pod has, writes them into the server's
/// configuration, renews the server's certificate, sets up access control, and tells the kubelet when the server has joined.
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
    package var usesTLS = true
    package var usesACLs = true
    package var encryptsGossip = true
    package var certificateLifetime = Duration.seconds(365 * 86400)
    package var probePort = 8080

    package init() {}
  }

  /// Replaces a file atomically.
  package typealias FileWriter = @Sendable (Secret, _ path: String) throws -> Void

  private static let authorityLifetime = Duration.seconds(10 * 365 * 86400)

  private let settings: Settings
  private let api: KubernetesAPI
  private let write: FileWriter
  private let logger: Logger
  private let probes = CompanionProbes()

  package init(_ settings: Settings, api: KubernetesAPI, write: @escaping FileWriter, logger: Logger) {
    self.settings = settings
    self.api = api
    self.write = write
    self.logger = logger
  }

  /// Runs until the task is cancelled.
  package func run() async throws {
    let server = HTTPServer(group: MultiThreadedEventLoopGroup.singleton) { _ in probes }
    let listening = try await server.startOnAllAddresses(port: settings.probePort)
    if let tokens = await Repetition("prepare the server's secrets", logger).untilDone(prepare) {
      probes.isPrepared.store(true, ordering: .relaxed)
      try await accompany(tokens)
    }
    await listening.stop()
  }

  private func accompany(_ tokens: ServerTokens) async throws {
    let client = try localClient(token: tokens.management)
    let setup = AccessControlSetup(
      prefix: settings.prefix, namespaces: settings.namespaces, tokens: tokens, api: api, client: client, logger: logger
    )
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { [self] in
        _ = await Repetition("see this server among the voters", logger).untilDone { try await requireVoter(client) }
        probes.hasJoined.store(true, ordering: .relaxed)
      }
      if settings.usesTLS {
        tasks.addTask { [self] in
          let pause = min(.seconds(3600), settings.certificateLifetime / 12)
          await Repetition("renew the server's certificate", logger).run(pause: pause) { try await renewCertificate() }
        }
      }
      if settings.usesACLs { tasks.addTask { await setup.maintain() } }
      // The probes are needed even if nothing else is left to do.
      while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    }
  }

  // MARK: Secrets and files

  private func secret(_ name: String) -> KubernetesSecret {
    KubernetesSecret(name: "\(settings.prefix)-\(name)", api: api)
  }

  private var inUse: SecretsInUse { SecretsInUse(dataFolder: settings.dataFolder) }

  private func lastingValue(_ name: String, _ key: String, orElse make: () -> String) async throws -> String {
    let secret = secret(name)
    return try await secret.value(key) {
      try inUse.requireUnused(secret.name)
      return make()
    }
  }

  private func path(_ file: String) -> String { "\(settings.folder)/\(file)" }

  private func prepare() async throws -> ServerTokens {
    var configuration: Dynamic = [:]
    var tokens = ServerTokens()
    if settings.encryptsGossip {
      let key = try await lastingValue("gossip-encryption-key", "key") {
        Base64.encode((0..<32).map { _ in UInt8.random(in: .min ... .max) })
      }
      configuration.set("encrypt", .string(key))
    }
    if settings.usesACLs {
      tokens.management = try await lastingValue("bootstrap-acl-token", "token", orElse: Identifier.random)
      tokens.agent = try await secret("server-acl-tokens").value("agent", orElse: Identifier.random)
      tokens.dns = try await secret("server-acl-tokens").value("dns", orElse: Identifier.random)
      let named = ["initial_management": tokens.management, "agent": tokens.agent, "dns": tokens.dns]
      configuration.set("acl", ["tokens": Dynamic(texts: named)])
    }
    if settings.usesTLS {
      try await renewCertificate()
      let files = ["ca_file": "ca.pem", "cert_file": "server.pem", "key_file": "server.pem"]
      configuration.set("tls", ["defaults": Dynamic(texts: files.mapValues(path))])
    }
    let used = [
      ("gossip-encryption-key", settings.encryptsGossip), ("bootstrap-acl-token", settings.usesACLs),
      ("ca-key", settings.usesTLS),
    ]
    try inUse.record(used.filter(\.1).map { secret($0.0).name }, with: write)
    try write(Secret(configuration.json), path("secrets.json"))
    return tokens
  }

  /// Certificate and key share a file, so that the server never reloads one without the other.
  private func renewCertificate() async throws {
    let present = try? FileReader.readTrimmed(path("server.pem"))
    guard IssuedCertificate.isDue(present, lifetime: settings.certificateLifetime) else { return }
    let authority = try await authority()
    let services = ["server", "api"].flatMap { ["", ".\(api.namespace)", ".\(api.namespace).svc"].map(named($0)) }
    let role = "server.\(settings.datacenter).\(settings.domain)"
    let issued = try IssuedCertificate(
      names: [role, "\(settings.nodeName).\(role)", "localhost"] + services, addresses: ["127.0.0.1", "::1"],
      lifetime: settings.certificateLifetime, by: authority)
    try write(Secret(authority.certificate.pem), path("ca.pem"))
    try write(Secret(issued.certificate + issued.key), path("server.pem"))
    logger.info("issued the server's certificate")
  }

  private func named(_ service: String) -> (String) -> String { { [settings] in "\(settings.prefix)-\(service)\($0)" } }

  /// Key and certificate are stored in one write. The copy without the key is for everybody else.
  private func authority() async throws -> CertificateAuthority {
    let values = try await secret("ca-key").values { present in
      guard present["tls.key", default: ""].isEmpty else { return nil }
      try inUse.requireUnused(secret("ca-key").name)
      let new = try IssuedCertificate.authority("Consul Agent CA", lifetime: Self.authorityLifetime)
      return ["tls.key": new.key.pem, "tls.crt": new.certificate.pem]
    }
    let published = try await secret("ca-cert").value("tls.crt") { values["tls.crt", default: ""] }
    return try CertificateAuthority(
      SignedCertificate(pem: published), key: PrivateKey(pem: values["tls.key", default: ""]))
  }

  // MARK: The server

  private func localClient(token: String) throws -> ConsulClient {
    let address = AgentAddress(
      endpoint: .host("localhost", port: settings.usesTLS ? 8501 : 8500), isSecure: settings.usesTLS)
    var configuration = ClientConfiguration(address: address)
    configuration.token = token
    configuration.tls.authorityFile = settings.usesTLS ? path("ca.pem") : nil
    configuration.responseTimeout = .seconds(15)
    return try ConsulClient(configuration)
  }

  /// A rolling update takes down the next server as soon as this one is ready, so this one must count for the quorum.
  private func requireVoter(_ client: ConsulClient) async throws {
    let health = try await client.perform(APIRequest("GET", "/v1/operator/autopilot/health"), orStatus: 429).json()
    let own = health.items("Servers").first { $0.text("Name") == settings.nodeName }
    let address = try await client.agent.describe().member("Member").text("Addr")
    // The leader's view of the pod before this one may still be healthy.
    guard let own, own["Voter"] == true, own["Healthy"] == true, HostAndPort(own.text("Address"))?.host == address
    else {
      throw ObjectProblem("the leader does not count it as a healthy voter yet")
    }
  }
}

/// `/started` once the server may start, and `/ready` once it has joined. It stays ready when the quorum is lost later,
/// because it still answers stale reads and DNS.
private final class CompanionProbes: RequestHandler {
  let isPrepared = Atomic(false)
  let hasJoined = Atomic(false)

  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    let passes = request.path == "/started" ? isPrepared.load(ordering: .relaxed) : hasJoined.load(ordering: .relaxed)
    response.send(passes ? .ok : .serviceUnavailable, text: "")
    return .respond
  }
}
