import Model
import ProconsulKubernetes

/// `consul kubernetes server-companion`
enum ServerCompanionCommand {
  private static let prefix = Flag.string(
    "prefix", default: "consul", "Prefix for the names of the Secrets and Services.")
  private static let datacenter = Flag.string("datacenter", default: "dc1", "Datacenter of the server.")
  private static let domain = Flag.string("domain", default: "consul", "DNS domain of the cluster.")
  private static let node = Flag.string("node", "Node name of the server.")
  private static let folder = Flag.string(
    "config-dir", "Directory to write the server's secret configuration and certificate to.")
  private static let data = Flag.string(
    "data-dir",
    "Data directory of the server. If its data depends on a Secret that is missing, the companion does not "
      + "generate a replacement.")
  private static let shared = Flag.string(
    "server-config", default: "/consul/config/server.json",
    "Configuration that all servers share. A server whose ordinal is not below its bootstrap_expect never "
      + "bootstraps a cluster.")
  private static let tls = Flag.bool("tls", default: true, "Create a CA, and issue the server's certificate.")
  private static let acls = Flag.bool("acls", default: true, "Create tokens, policies and the auth method.")
  private static let gossip = Flag.bool("gossip-encryption", default: true, "Create the gossip key.")
  private static let lifetime = Flag.duration(
    "certificate-lifetime", default: .hours(8760),
    "Lifetime of the server's certificate. It is renewed halfway through.")

  private static let authorityLifetime = Flag.duration(
    "ca-lifetime", default: .hours(87600), "Lifetime of the CA certificate. It is renewed halfway through.")
  private static let secrets = Flag.map(
    "secret", placeholder: "<usual>=<name>/<key>",
    "Use the given Secret and key instead of the usual Secret, which is one of ca-cert, ca-key, "
      + "gossip-encryption-key and bootstrap-acl-token. May be repeated.")
  private static let client = Flag.bool(
    "client-agent", "Run alongside a client agent instead of a server, and issue a certificate only for its HTTP API.")
  private static let nodeAgent = Flag.bool(
    "node-agent",
    "Run alongside the client agent of a Kubernetes node, and issue a certificate that it also presents to "
      + "the servers.")
  private static let dnsNames = Flag.strings(
    "additional-dnsname", placeholder: "name", "Additional DNS name for the server's certificate. May be repeated.")
  private static let addresses = Flag.strings(
    "additional-ipaddress", placeholder: "address",
    "Additional IP address for the server's certificate. May be repeated.")
  private static let clientToken = Flag.bool(
    "client-token", "Create a token for the client agents on the Kubernetes nodes.")
  private static let replicationToken = Flag.bool(
    "replication-token", "Create a replication token for secondary datacenters.")
  private static let federation = Flag.string(
    "federation-secret", placeholder: "gateway",
    "Maintain the federation Secret for secondary datacenters, and put the addresses of this mesh gateway into it.")
  private static let secondary = Flag.bool(
    "secondary",
    "Run in a secondary datacenter. The CA, the gossip key and the token come from the primary datacenter, "
      + "and are never generated.")

  static var command: Command {
    Command(
      usage: "Usage: consul kubernetes server-companion [options]",
      about: """
        Runs alongside a server in its pod, and manages the server's secrets. The companion creates any missing Secrets
        and writes them into the server's configuration. It also renews the server's certificate and the CA, rotates
        the gossip key, and sets up access control.

        The companion serves two probes on port 8080. /started succeeds once the server is allowed to start, and /ready
        succeeds once the server is a healthy voter. /stopping is for the server's preStop hook. If the StatefulSet was
        scaled down, it answers once the surplus servers have left the datacenter.
        """,
      flags: [
        prefix.any, datacenter.any, domain.any, node.any, folder.any, data.any, shared.any, tls.any, acls.any,
        gossip.any, lifetime.any,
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
      settings.sharedConfigurationFile = invocation[shared]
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
