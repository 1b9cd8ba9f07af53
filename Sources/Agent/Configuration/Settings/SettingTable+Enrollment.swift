import Model

extension SettingTable {
  static let enrollment: [Setting] = [
    Setting(
      "enrollment.init", .bool, default: false, traits: [.ours],
      """
      Makes a server with an empty data directory create a datacenter with TLS, encrypted gossip and ACLs. Later \
      starts use the existing data.
      """),
    Setting(
      "enrollment.join_token", .string, traits: [.ours, .secret, .nullIsEmpty],
      """
      The join token with which the agent enrolls at its first start. Defaults to `CONSUL_JOIN_TOKEN`. If it is set but \
      empty or null, an agent that is not enrolled yet refuses to start.
      """),
    Setting(
      "enrollment.join_token_file", .string, traits: [.ours, .nullIsEmpty],
      "A file that contains the join token. Defaults to `CONSUL_JOIN_TOKEN_FILE`."),
    Setting(
      "enrollment.restore_from", .string, default: "", traits: [.ours],
      """
      The snapshot from which to recover the datacenter, or a directory whose newest snapshot is used. Needs \
      `enrollment.init`.
      """
    ),
    Setting(
      "enrollment.restore_identity_file", .string, default: "", traits: [.ours],
      """
      A file with the age key that decrypts the snapshot in `enrollment.restore_from`. Only needed if the snapshot \
      is encrypted.
      """),
    Setting(
      "enrollment.certificate_names", .strings, default: [], traits: [.ours],
      """
      Up to 32 more DNS names and IP addresses for the agent's enrolled certificate, such as those of a load balancer. A \
      client agent cannot have a name in the DNS domain, or a name or address of a server or another agent.
      """),
    Setting(
      "enrollment.certificate_ttl", .duration, default: "168h", traits: [.ours],
      """
      On servers: the lifetime of the certificates issued to enrolled agents, from 10s to 8760h. An agent renews its \
      certificate after half of this time.
      """
    ),
  ]

  static let localSnapshots: [Setting] = [
    Setting(
      "local_snapshots.interval", .duration, default: "0s", traits: [.ours],
      """
      How often a server saves a snapshot on its own disk. 0s disables local snapshots. The default is 1h on a \
      server that was started with `-init` or a join token.
      """),
    Setting("local_snapshots.retain", .int, default: 24, traits: [.ours], "How many local snapshots a server keeps."),
    Setting(
      "local_snapshots.path", .string, default: "", traits: [.ours],
      "An existing directory for the local snapshots. Defaults to `backups` in the data directory."),
  ]
}
