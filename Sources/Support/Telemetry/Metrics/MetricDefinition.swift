/// A metric exposed to Prometheus from the start, with its help text.
struct MetricDefinition: Sendable {
  var kind: MetricKind
  var name: String
  var help: String

  static func counter(_ name: String, _ help: String) -> MetricDefinition {
    MetricDefinition(kind: .counter, name: name, help: help)
  }

  static func sample(_ name: String, _ help: String) -> MetricDefinition {
    MetricDefinition(kind: .sample, name: name, help: help)
  }

  static func gauge(_ name: String, _ help: String) -> MetricDefinition {
    MetricDefinition(kind: .gauge, name: name, help: help)
  }

  /// All of them. Other metrics are exposed once they have a value.
  static let all =
    agent + catalog + clientAPI + consensus + stateMachine + rpc + state + accessControl + mesh + log + replication

  private static let agent: [MetricDefinition] = [
    .sample("acl.ResolveToken", "Milliseconds until it is known what a token may do."),
    .sample("api.http", "Milliseconds from a request of the HTTP API to its answer, by method and path."),
    .counter("cache.bypass", "Requests that the cache could not be asked for."),
    .gauge("cache.entries_count", "Answers that the agent remembers for clients that ask for cached ones."),
    .counter("cache.evict_expired", "Remembered answers that were forgotten because nobody asked for them."),
    .counter("cache.fetch_error", "Answers that could not be fetched for the cache."),
    .counter("cache.fetch_success", "Answers that were fetched for the cache."),
    .gauge("agent.tls.cert.expiry", "Seconds until the agent's certificate expires."),
    .counter("api.http.slow", "Requests that took longer than `telemetry.slow_request_threshold`."),
    .counter("audit.dropped", "Events that could not be written to the audit log."),
    .counter("log.dropped", "Log lines that standard output, the log file or syslog did not take in time."),
    .gauge("version", "1, labelled with the version that runs."),
    .counter("acl.blocked.check.registration", "Checks that the catalog refused for want of a right."),
    .counter("acl.blocked.check.deregistration", "Removals of checks that the catalog refused for want of a right."),
    .counter("acl.blocked.node.registration", "Nodes that the catalog refused for want of a right."),
    .counter("acl.blocked.service.registration", "Services that the catalog refused for want of a right."),
    .counter(
      "acl.blocked.service.deregistration", "Removals of services that the catalog refused for want of a right."),
  ]

  private static let catalog: [MetricDefinition] = [
    .sample("catalog.register", "Milliseconds until a registration is in the catalog."),
    .sample("catalog.deregister", "Milliseconds until a registration is out of the catalog."),
    .counter("catalog.service.query", "Reads of the instances of a service."),
    .counter("catalog.service.query-tag", "Reads of the instances of a service that have a tag."),
    .counter("catalog.service.query-tags", "Reads of the instances of a service that have some tags."),
    .counter("catalog.service.not-found", "Reads of the instances of a service that found none."),
    .counter("catalog.connect.query", "Reads of the mesh instances of a service."),
    .counter("catalog.connect.query-tag", "Reads of the mesh instances of a service that have a tag."),
    .counter("catalog.connect.query-tags", "Reads of the mesh instances of a service that have some tags."),
    .counter("catalog.connect.not-found", "Reads of the mesh instances of a service that found none."),
    .sample("kvs.apply", "Milliseconds until a change of a key is done."),
    .sample("session.apply", "Milliseconds until a session is made or ended."),
    .sample("session.renew", "Milliseconds that the renewal of a session takes."),
    .gauge("session_ttl.active", "Sessions whose time runs."),
    .sample("session_ttl.invalidate", "Milliseconds until a session that was not renewed is ended."),
    .sample("txn.apply", "Milliseconds until a transaction is done."),
    .sample("txn.read", "Milliseconds that a transaction takes that only reads."),
    .sample("prepared-query.apply", "Milliseconds until a change of a prepared query is done."),
    .sample("prepared-query.execute", "Milliseconds that running a prepared query takes."),
    .sample("prepared-query.execute_remote", "Milliseconds that running a prepared query of another datacenter takes."),
    .sample("prepared-query.explain", "Milliseconds that explaining a prepared query takes."),
  ]

  /// The catalog requests with a counter each.
  static let catalogRequests = [
    "catalog_register", "catalog_deregister", "catalog_datacenters", "catalog_nodes", "catalog_services",
    "catalog_service_nodes", "catalog_node_services", "catalog_node_service_list", "catalog_gateway_services",
  ]

  private static let clientAPI: [MetricDefinition] =
    catalogRequests.flatMap { request -> [MetricDefinition] in
      let name = request.split(separator: "_", maxSplits: 1).joined(separator: " ")
      return [
        .counter("client.api.\(request)", "Requests \(name) that this agent received."),
        .counter("client.api.success.\(request)", "Requests \(name) that this agent answered."),
        .counter("client.rpc.error.\(request)", "Requests \(name) that the servers did not answer."),
      ]
    } + [
      .counter("client.api.error.catalog_service_nodes", "Requests for the instances of a service that failed."),
      .counter("client.rpc", "Requests of this agent to the servers."),
      .counter("client.rpc.exceeded", "Requests to the servers that this agent's own limit held back."),
      .counter("client.rpc.failed", "Requests to the servers that failed."),
    ]

  private static let consensus: [MetricDefinition] = [
    .counter("raft.apply", "Commands given to consensus."),
    .sample("raft.commitTime", "Milliseconds from a command's arrival in the log to its application."),
    .gauge("raft.applied_index", "Index of the last log entry that was applied."),
    .gauge("raft.last_index", "Index of the last entry of the log."),
    .gauge("raft.leader.oldestLogAge", "Milliseconds since the oldest entry of the log was written."),
    .sample("raft.leader.lastContact", "Milliseconds since the leader heard of its followers."),
    .counter("raft.state.candidate", "Elections that this server began."),
    .counter("raft.state.leader", "Times that this server became the leader."),
    .counter("raft.state.follower", "Times that this server became a follower."),
    .counter("raft.transition.heartbeat_timeout", "Times that this follower gave up on its leader."),
    .counter("raft.verify_leader", "Consistent reads that had the leadership confirmed."),
    .sample("raft.rpc.installSnapshot", "Milliseconds to install a snapshot from the leader."),
    .sample("raft.snapshot.persist", "Milliseconds to write a snapshot to disk."),
    .gauge("raft.fsm.lastRestoreDuration", "Milliseconds that the last restore of a snapshot took."),
    .sample("raft.thread.main.saturation", "Share of its time in which the consensus thread works, 0 to 1."),
    .sample("raft.thread.fsm.saturation", "Share of its time in which the state machine's thread works, 0 to 1."),
    .gauge("server.isLeader", "1 on the leader, else 0."),
    .gauge("autopilot.healthy", "1 if all servers are healthy, else 0."),
    .gauge("autopilot.failure_tolerance", "Servers that may fail while the others can still decide."),
    .sample("leader.barrier", "Milliseconds that a new leader waits for what its predecessors left."),
    .sample("leader.reconcile", "Milliseconds that comparing the members with the catalog takes."),
    .sample("leader.reconcileMember", "Milliseconds that comparing one member with the catalog takes."),
    .sample("leader.reapTombstones", "Milliseconds that forgetting old tombstones takes."),
  ]

  private static let stateMachine: [MetricDefinition] = [
    .sample("fsm.register", "Milliseconds that applying a registration takes."),
    .sample("fsm.deregister", "Milliseconds that applying the end of a registration takes."),
    .sample("fsm.kvs", "Milliseconds that applying a change of a key takes, by operation."),
    .sample("fsm.session", "Milliseconds that applying a change of a session takes, by operation."),
    .sample("fsm.tombstone", "Milliseconds that applying a removal of tombstones takes, by operation."),
    .sample("fsm.coordinate.batch-update", "Milliseconds that applying a batch of coordinates takes."),
    .sample("fsm.txn", "Milliseconds that applying a transaction takes."),
    .sample("fsm.autopilot", "Milliseconds that applying a configuration of autopilot takes."),
    .sample("fsm.prepared-query", "Milliseconds that applying a change of a prepared query takes, by operation."),
    .sample("fsm.acl", "Milliseconds to apply a legacy ACL, by operation."),
    .sample("fsm.acl.token", "Milliseconds to apply a change of tokens, by operation."),
    .sample("fsm.acl.policy", "Milliseconds to apply a change of policies, by operation."),
    .sample("fsm.acl.authmethod", "Milliseconds to apply a change of auth methods, by operation."),
    .sample("fsm.acl.bindingrule", "Milliseconds to apply a change of binding rules, by operation."),
    .sample("fsm.ca", "Milliseconds to apply a change of the certificate authority, by operation."),
    .sample("fsm.ca.leaf", "Milliseconds to apply the issue of a leaf certificate, by operation."),
    .sample("fsm.intention", "Milliseconds to apply a change of an intention, by operation."),
    .sample("fsm.system_metadata", "Milliseconds to apply a change of system metadata, by operation."),
    .sample("fsm.persist", "Milliseconds that writing a snapshot takes."),
  ]

  private static let rpc: [MetricDefinition] = [
    .counter("rpc.query", "Reads that this server received."),
    .gauge("rpc.queries_blocking", "Reads that wait for a change."),
    .gauge("grpc.server.streams", "Open gRPC streams that this agent serves."),
    .sample("rpc.consistentRead", "Milliseconds until the leader knows that it still leads."),
    .counter("rpc.request", "Requests that this server received from other agents."),
    .counter("rpc.request_error", "Requests of other agents that this server answered with an error."),
    .counter("rpc.accept_conn", "Connections that this server accepted."),
    .counter("rpc.cross-dc", "Reads that this server sent to other datacenters."),
    .counter("rpc.rate_limit.exceeded", "Requests above a rate of `limits.request_limits`."),
    .counter("rpc.rate_limit.log_dropped", "Log lines about such requests that were left out."),
    .counter("rpc.raft_handoff", "Raft connections that this server accepted."),
    .gauge("grpc.server.connections", "Open gRPC connections to this agent."),
    .counter("grpc.server.connection.count", "gRPC connections that this agent accepted."),
    .counter("grpc.server.request.count", "gRPC calls that this agent received."),
    .counter("grpc.server.stream.count", "gRPC streams that this agent began to serve."),
    .gauge("grpc.client.connections", "Open gRPC connections to servers."),
    .counter("grpc.client.connection.count", "gRPC connections that this agent opened."),
    .counter("grpc.client.request.count", "gRPC calls that this agent made."),
  ]

  private static let state: [MetricDefinition] = [
    .gauge("state.nodes", "Nodes in the catalog."),
    .gauge("state.services", "Names of services in the catalog."),
    .gauge("state.service_instances", "Instances of services in the catalog."),
    .gauge("state.connect_instances", "Instances in the mesh, by kind."),
    .gauge("state.billable_service_instances", "Instances that are neither proxies nor servers of the cluster."),
    .gauge("state.kv_entries", "Keys in the store."),
    .gauge("state.config_entries", "Configuration entries, by kind."),
    .gauge("members.clients", "Client agents among the members."),
    .gauge("members.servers", "Servers among the members."),
  ]

  private static let accessControl: [MetricDefinition] =
    [
      ("token", "a token"), ("policy", "a policy"), ("role", "a role"), ("authmethod", "an auth method"),
      ("bindingrule", "a binding rule"),
    ].flatMap { name, words -> [MetricDefinition] in
      [
        .sample("acl.\(name).upsert", "Milliseconds to write \(words)."),
        .sample("acl.\(name).delete", "Milliseconds to delete \(words)."),
      ]
    } + [
      .sample("acl.token.clone", "Milliseconds to clone a token."),
      .sample("acl.login", "Milliseconds that a login takes."),
      .sample("acl.logout", "Milliseconds that a logout takes."),
      .counter("acl.token.cache_hit", "Tokens whose permissions were cached."),
      .counter("acl.token.cache_miss", "Tokens whose permissions had to be resolved."),
    ]

  private static let mesh: [MetricDefinition] = [
    .sample("intention.apply", "Milliseconds to change an intention."),
    .sample("federation_state.apply", "Milliseconds to change the federation state of a datacenter."),
    .sample("federation_state.get", "Milliseconds to read the federation state of a datacenter."),
    .sample("federation_state.list", "Milliseconds to list the federation states."),
    .sample("federation_state.list_mesh_gateways", "Milliseconds to list the mesh gateways of all datacenters."),
    .gauge("leaf-certs.entries_count", "Leaf certificates that this agent keeps valid."),
    .gauge("mesh.active-root-ca.expiry", "Seconds until the root certificate of the mesh expires."),
    .gauge("mesh.active-signing-ca.expiry", "Seconds until the certificate that signs leaves expires."),
    .gauge("mesh.proxies.closed", "Proxies of this agent that have closed a part which they cannot enforce."),
    .gauge("xds.server.streams", "Connected Envoys."),
    .gauge("xds.server.streamsUnauthenticated", "Connected Envoys without a token."),
    .gauge("xds.server.idealStreamsMax", "This server's share of the datacenter's Envoys."),
    .counter("xds.server.streamDrained", "Envoys that were sent to another server."),
    .sample("xds.server.streamStart", "Milliseconds until a new Envoy gets its first configuration."),
  ]

  private static let log: [MetricDefinition] = [
    .sample("raft.wal.write", "Milliseconds to write a batch of the log and sync it to disk."),
    .counter("raft.wal.log_appends", "Batches written to the log."),
    .counter("raft.wal.log_entries_written", "Entries written to the log."),
    .counter("raft.wal.log_entry_bytes_written", "Bytes of entries written to the log."),
    .counter("raft.wal.log_entries_read", "Entries read from the log."),
    .counter("raft.wal.log_entry_bytes_read", "Bytes of entries read from the log."),
    .counter("raft.wal.head_truncations", "Old entries removed after a snapshot."),
    .counter("raft.wal.tail_truncations", "Uncommitted entries removed for those of a new leader."),
    .counter("raft.wal.segment_rotations", "Segments of the log that were begun."),
    .gauge("raft.wal.last_segment_age_seconds", "Seconds that the previous segment took to fill."),
    .counter("raft.wal.stable_gets", "Reads of the stored term and vote."),
    .counter("raft.wal.stable_sets", "Writes of the term and vote."),
  ]

  private static let replication: [MetricDefinition] =
    ["acl-policies", "acl-roles", "acl-tokens", "config-entries", "federation-state"].flatMap {
      name -> [MetricDefinition] in
      [
        .gauge("leader.replication.\(name).status", "1 if the last round of replication succeeded, else 0."),
        .gauge("leader.replication.\(name).index", "Index of the primary datacenter that was replicated last."),
      ]
    }
}
