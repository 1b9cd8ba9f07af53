import Model
import ProconsulKubernetes

/// `consul kubernetes server-companion`
enum ServerCompanionCommand {
  private static let prefix = Flag.string(
    "prefix", default: "consul", "Start of the names of the Secrets and Services.")
  private static let datacenter = Flag.string("datacenter", default: "dc1", "Datacenter of the server.")
  private static let domain = Flag.string("domain", default: "consul", "DNS domain of the cluster.")
  private static let node = Flag.string("node", "Node name of the server.")
  private static let folder = Flag.string("config-dir", "Folder for the server's secret configuration and certificate.")
  private static let data = Flag.string(
    "data-dir", "Data directory of the server. Secrets that its data depends on are not created again.")
  private static let tls = Flag.bool("tls", default: true, "Create a CA, and issue the server's certificate.")
  private static let acls = Flag.bool("acls", default: true, "Create tokens, policies and the auth method.")
  private static let gossip = Flag.bool("gossip-encryption", default: true, "Create the gossip key.")
  private static let lifetime = Flag.duration(
    "certificate-lifetime", default: .hours(8760), "Lifetime of the server's certificate, which is renewed after half.")

  private static let authorityLifetime = Flag.duration(
    "ca-lifetime", default: .hours(87600), "Lifetime of the CA's certificate, which is renewed after half.")
  private static let secrets = Flag.map(
    "secret", placeholder: "<usual>=<name>/<key>",
    "Another Secret for ca-cert, ca-key, gossip-encryption-key or bootstrap-acl-token. May be repeated.")
  private static let client = Flag.bool(
    "client-agent", "Run beside a client agent, whose certificate is only for its HTTP API.")
  private static let nodeAgent = Flag.bool(
    "node-agent", "Run beside the client agent of a node, and issue a client's certificate.")
  private static let dnsNames = Flag.strings(
    "additional-dnsname", placeholder: "name", "A further name for the server's certificate. May be repeated.")
  private static let addresses = Flag.strings(
    "additional-ipaddress", placeholder: "address", "A further IP address for the certificate. May be repeated.")
  private static let clientToken = Flag.bool("client-token", "Create a token for the client agents of the nodes.")
  private static let replicationToken = Flag.bool("replication-token", "Create a token for secondary datacenters.")
  private static let federation = Flag.string(
    "federation-secret", placeholder: "gateway",
    "Keep the Secret for secondary datacenters, with the addresses of this mesh gateway.")
  private static let secondary = Flag.bool(
    "secondary", "The CA, the gossip key and the token are the primary datacenter's, and are never generated.")

  static var command: Command {
    Command(
      usage: "Usage: consul kubernetes server-companion [options]",
      about: """
        Runs in the pod of a server. Creates the Secrets that are still missing, writes them into the server's configuration,
        renews its certificate and the CA, rotates the gossip key, and sets up access control. On port 8080, /started
        succeeds once the server may start, and /ready once it is a healthy voter.
        """,
      flags: [
        prefix.any, datacenter.any, domain.any, node.any, folder.any, data.any, tls.any, acls.any, gossip.any,
        lifetime.any,
        authorityLifetime.any, secrets.any, client.any, nodeAgent.any, dnsNames.any, addresses.any, clientToken.any,
        replicationToken.any, federation.any, secondary.any,
      ] + KubernetesCommands.common
    ) { invocation in
      let logger = try KubernetesCommands.logger(invocation)
      var settings = ServerCompanion.Settings()
      settings.prefix = try KubernetesCommands.required(prefix, invocation)
      settings.datacenter = try KubernetesCommands.required(datacenter, invocation)
      settings.domain = try KubernetesCommands.required(domain, invocation)
      settings.nodeName = try KubernetesCommands.required(node, invocation)
      settings.folder = try KubernetesCommands.required(folder, invocation)
      settings.dataFolder = invocation[data]
      settings.namespaces = invocation[KubernetesCommands.namespaces]
      let api = try KubernetesAPI(environment: invocation.environment.all)
      settings.placement = try KubernetesCommands.placement(
        invocation, installation: api.namespace, usesACLs: invocation[acls])
      settings.secrets = invocation[secrets]
      settings.isOfClient = invocation[client]
      settings.isOfNode = invocation[nodeAgent]
      settings.dnsNames = invocation[dnsNames]
      settings.addresses = invocation[addresses]
      settings.createsClientToken = invocation[clientToken]
      settings.createsReplicationToken = invocation[replicationToken]
      settings.federationGateway = invocation[federation]
      settings.isSecondary = invocation[secondary]
      settings.authorityLifetime = try KubernetesCommands.lifetime(authorityLifetime, invocation)
      settings.usesTLS = invocation[tls]
      settings.usesACLs = invocation[acls]
      settings.encryptsGossip = invocation[gossip]
      settings.certificateLifetime = try KubernetesCommands.lifetime(lifetime, invocation)
      let companion = ServerCompanion(
        settings, api: api, write: { try SecretFile.write($0, to: $1) }, logger: logger)
      try await Interrupts.cancelling { try await companion.run() }
      return 0
    }
  }
}
