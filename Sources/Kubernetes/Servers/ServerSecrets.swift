import ConsulClient
import Logging
import Model

/// Creates the cluster's Secrets unless another pod already has, and writes them into a server's configuration.
struct ServerSecrets: Sendable {
  let settings: ServerCompanion.Settings
  let api: KubernetesAPI
  let write: ServerCompanion.FileWriter
  let logger: Logger

  func secret(_ name: String) -> KubernetesSecret {
    KubernetesSecret(
      name: settings.secrets[name]?.split(separator: "/").first.map(String.init) ?? "\(settings.prefix)-\(name)",
      api: api)
  }

  /// The key under which a Secret stores its value.
  func key(in name: String, usually key: String) -> String {
    settings.secrets[name]?.split(separator: "/").dropFirst().first.map(String.init) ?? key
  }

  var inUse: SecretsInUse { SecretsInUse(dataFolder: settings.dataFolder) }

  /// Returns a value that is never regenerated once the server's data depends on it.
  private func lastingValue(_ name: String, _ key: String, orElse make: () -> String) async throws -> String {
    let secret = secret(name)
    let key = self.key(in: name, usually: key)
    return try await secret.value(key) {
      try requireCreatable(secret.name, key: key)
      return make()
    }
  }

  /// Throws unless this pod may generate a lasting value that is missing.
  func requireCreatable(_ name: String, key: String) throws {
    if settings.isSecondary {
      throw ObjectProblem(
        """
        the Secret \(name) has no key \(key); copy it from the primary datacenter, or disable here the features that \
        are disabled there
        """)
    }
    if settings.isOfNode { throw ObjectProblem("the servers have not filled the Secret \(name) yet") }
    try inUse.requireUnused(name)
  }

  func path(_ file: String) -> String { "\(settings.folder)/\(file)" }

  func prepare() async throws -> ServerTokens {
    var configuration: Dynamic = [:]
    var tokens = ServerTokens()
    if settings.encryptsGossip {
      let key = try await lastingValue("gossip-encryption-key", "key") { Secret.randomKey().revealed }
      configuration.set("encrypt", .string(key))
    }
    if settings.usesACLs {
      tokens.management = try await lastingValue("bootstrap-acl-token", "token", orElse: Identifier.random)
      tokens.agent = try await secret("server-acl-tokens").value("agent", orElse: Identifier.random)
      tokens.dns = try await secret("server-acl-tokens").value("dns", orElse: Identifier.random)
      if settings.createsClientToken {
        tokens.client = try await secret("client-acl-token").value("token", orElse: Identifier.random)
      }
      if settings.createsReplicationToken {
        tokens.replication = try await secret("acl-replication-acl-token").value("token", orElse: Identifier.random)
      }
      let purpose = settings.isSecondary ? "replication" : "initial_management"
      let named = [purpose: tokens.management, "agent": tokens.agent, "dns": tokens.dns]
      configuration.set("acl", ["tokens": Dynamic(texts: named)])
    }
    if settings.usesTLS {
      try await ServerCertificate(secrets: self).renewIfDue()
      let files = ["ca_file": "ca.pem", "cert_file": "server.pem", "key_file": "server.pem"]
      configuration.set(
        "tls",
        .object(DynamicObject([(settings.isOfClient ? "https" : "defaults", Dynamic(texts: files.mapValues(path)))])))
    }
    if settings.isOfServer, let shared = try? FileReader.readTrimmed(settings.sharedConfigurationFile),
      Self.mustNotBootstrap(settings.nodeName, given: try Dynamic(json: Array(shared.utf8)))
    {
      configuration.set("bootstrap_expect", Dynamic(integer: 0))
    }
    try inUse.record(settings.lastingSecrets.map { secret($0).name }, with: write)
    try write(Secret(configuration.json), path("secrets.json"))
    return tokens
  }

  /// `kubectl scale` adds pods without raising `bootstrap_expect`, so they could form a second cluster.
  static func mustNotBootstrap(_ node: String, given shared: Dynamic) -> Bool {
    shared.integer("bootstrap_expect").map(NumberedName(node).isBeyond) ?? false
  }
}

extension ServerCompanion.Settings {
  /// The Secrets that the server's data will depend on, without the prefix.
  var lastingSecrets: [String] {
    var names: [String] = []
    if encryptsGossip { names.append("gossip-encryption-key") }
    if usesACLs { names.append("bootstrap-acl-token") }
    if usesTLS { names.append("ca-key") }
    return names
  }
}
