/// The name, type and meaning of a metric: the source of Prometheus help texts and of the reference page.
struct MetricDefinition: Sendable {
  enum Unit: String, Sendable { case count, milliseconds, seconds, bytes, ratio, percent, boolean, index }

  var kind: MetricKind
  /// Without the prefix. `<kind>` and the like stand for a part that varies.
  var name: String
  var help: String
  var unit: Unit
  var labels: [String]
  /// Whether the agent exposes it from the start. The others appear when the code that records them first runs.
  var isDeclared = true
  /// The values of its only label, if they are known in advance. Each is then a series from the start.
  var labelValues: [String] = []

  static func counter(_ name: String, _ help: String, unit: Unit = .count, labels: [String] = []) -> Self {
    Self(kind: .counter, name: name, help: help, unit: unit, labels: labels)
  }

  static func sample(_ name: String, _ help: String, unit: Unit = .milliseconds, labels: [String] = []) -> Self {
    Self(kind: .sample, name: name, help: help, unit: unit, labels: labels)
  }

  static func gauge(_ name: String, _ help: String, unit: Unit = .count, labels: [String] = []) -> Self {
    Self(kind: .gauge, name: name, help: help, unit: unit, labels: labels)
  }

  /// Every metric of an agent, by section of the reference page.
  static let sections: [(title: String, metrics: [MetricDefinition])] = [
    ("Agent", agent + undeclared(agentDetails)),
    ("Host (with `telemetry.enable_host_metrics`)", undeclared(host)),
    ("Requests to the servers", clientAPI),
    ("Catalog, KV, sessions and prepared queries", catalog + undeclared(catalogDetails)),
    ("Size of the state", state),
    ("RPC and gRPC", rpc + undeclared(rpcDetails)),
    ("Raft and the leader", consensus + undeclared(consensusDetails)),
    ("Raft log", log),
    ("Damage on disk", storage),
    ("State machine", stateMachine + undeclared(stateMachineDetails)),
    ("Gossip", undeclared(gossip)),
    ("Access control", accessControl),
    ("Service mesh", mesh + undeclared(meshDetails)),
    ("Cluster peering (on the leader)", undeclared(peering)),
    ("Replication", replication),
  ]

  /// The metrics that are exposed from the start.
  static let all = sections.flatMap(\.metrics).filter(\.isDeclared)

  private static func undeclared(_ definitions: [MetricDefinition]) -> [MetricDefinition] {
    definitions.map { definition in
      var definition = definition
      definition.isDeclared = false
      return definition
    }
  }

  private static let agent: [MetricDefinition] = [
    .sample("acl.ResolveToken", "Milliseconds to resolve a token that was not cached."),
    .sample("acl.resolveToken", "The same as `acl.ResolveToken`, for alerts that spell it so."),
    .sample("api.http", "Milliseconds to respond to an HTTP API request.", labels: ["method", "path"]),
    .counter("cache.bypass", "Always 0; exists for dashboards made for Consul."),
    .gauge("cache.entries_count", "Entries in the agent's cache."),
    .counter("cache.evict_expired", "Cache entries evicted because they were not used."),
    .counter("cache.fetch_error", "Failed fetches for the cache."),
    .counter("cache.fetch_success", "Successful fetches for the cache.", labels: ["result_not_modified"]),
    .gauge("agent.tls.cert.expiry", "Seconds until the agent's certificate expires.", unit: .seconds),
    .counter("api.http.slow", "Requests that took longer than `telemetry.slow_request_threshold`."),
    .counter("audit.dropped", "Events that could not be written to the audit log."),
    .counter("enrollment.joined", "Machines that have enrolled through this server."),
    .counter("enrollment.refused", "Enrollment attempts that this server rejected."),
    .gauge(
      "enrollment.certificate.used",
      "Elapsed fraction of the lifetime of an enrolled agent's certificate. The agent renews it between 0.5 and 0.6."),
    .gauge("local_snapshots.overdue", "Seconds by which this server's next local snapshot is overdue.", unit: .seconds),
    .counter("log.dropped", "Log lines dropped because standard output, the log file or syslog was too slow."),
    .gauge("version", "Always 1; the labels give the running version.", labels: ["version", "pre_release"]),
    .counter("acl.blocked.check.registration", "Check registrations blocked by ACLs."),
    .counter("acl.blocked.check.deregistration", "Check deregistrations blocked by ACLs."),
    .counter("acl.blocked.node.registration", "Node registrations blocked by ACLs."),
    .counter("acl.blocked.service.registration", "Service registrations blocked by ACLs."),
    .counter("acl.blocked.service.deregistration", "Service deregistrations blocked by ACLs."),
  ]

  private static let catalog: [MetricDefinition] = [
    .sample("catalog.register", "Milliseconds to commit a registration."),
    .sample("catalog.deregister", "Milliseconds to commit a deregistration."),
    .counter("catalog.service.query", "Reads of the instances of a service.", labels: ["service"]),
    .counter(
      "catalog.service.query-tag", "Reads of the instances of a service filtered by one tag.", labels: ["service"]),
    .counter(
      "catalog.service.query-tags", "Reads of the instances of a service filtered by any tags.", labels: ["service"]
    ),
    .counter("catalog.service.not-found", "Reads of the instances of a service that found none.", labels: ["service"]),
    .counter("catalog.connect.query", "Reads of the mesh instances of a service.", labels: ["service"]),
    .counter(
      "catalog.connect.query-tag", "Reads of the mesh instances of a service filtered by one tag.", labels: ["service"]),
    .counter(
      "catalog.connect.query-tags", "Reads of the mesh instances of a service filtered by any tags.",
      labels: ["service"]),
    .counter(
      "catalog.connect.not-found", "Reads of the mesh instances of a service that found none.", labels: ["service"]),
    .sample("kvs.apply", "Milliseconds to commit a KV write."),
    .gauge(
      "catalog.history.size",
      "Size in bytes of the catalog's change feed and timeline, as counted against their limits.",
      unit: .bytes),
    .gauge(
      "config.history.size",
      "Size in bytes of the history of config entries and policies, as counted against its limit.",
      unit: .bytes),
    .gauge("last_good.size", "Size in bytes of the last good answers that a client agent keeps.", unit: .bytes),
    .gauge(
      "last_good.outage", "Seconds since a server last responded to this client agent; 0 while a server is reachable.",
      unit: .seconds),
    .gauge("kvs.history.size", "Size in bytes of the KV history, as counted against its limits.", unit: .bytes),
    .gauge("namespace.usage.keys", "Keys in a namespace other than `default`.", labels: ["namespace"]),
    .gauge(
      "namespace.usage.bytes", "Bytes of keys and values in a namespace other than `default`.", unit: .bytes,
      labels: ["namespace"]),
    .gauge(
      "namespace.usage.instances", "Service instances in a namespace other than `default`.", labels: ["namespace"]),
    .gauge("namespace.usage.sessions", "Sessions in a namespace other than `default`.", labels: ["namespace"]),
    .gauge("namespace.usage.tokens", "Tokens in a namespace other than `default`.", labels: ["namespace"]),
    .gauge("namespace.budget.tokens", "A namespace's quota for tokens; 0 means no limit.", labels: ["namespace"]),
    .gauge(
      "namespace.usage.config_entries", "Config entries in a namespace other than `default`.", labels: ["namespace"]),
    .gauge(
      "namespace.budget.config_entries", "A namespace's quota for config entries; 0 means no limit.",
      labels: ["namespace"]),
    .gauge("namespace.budget.keys", "A namespace's quota for keys; 0 means no limit.", labels: ["namespace"]),
    .gauge(
      "namespace.budget.bytes", "A namespace's quota for bytes of keys and values; 0 means no limit.", unit: .bytes,
      labels: ["namespace"]),
    .gauge(
      "namespace.budget.instances", "A namespace's quota for service instances; 0 means no limit.",
      labels: ["namespace"]),
    .gauge("namespace.budget.sessions", "A namespace's quota for sessions; 0 means no limit.", labels: ["namespace"]),
    .gauge(
      "partition.usage.keys", "Keys in all namespaces of a partition other than `default`.", labels: ["partition"]),
    .gauge(
      "partition.usage.bytes", "Bytes of keys and values in all namespaces of a partition other than `default`.",
      unit: .bytes, labels: ["partition"]),
    .gauge(
      "partition.usage.instances", "Service instances in all namespaces of a partition other than `default`.",
      labels: ["partition"]),
    .gauge(
      "partition.usage.sessions", "Sessions in all namespaces of a partition other than `default`.",
      labels: ["partition"]),
    .gauge(
      "partition.usage.tokens", "Tokens in all namespaces of a partition other than `default`.", labels: ["partition"]),
    .gauge("partition.budget.tokens", "A partition's quota for tokens; 0 means no limit.", labels: ["partition"]),
    .gauge(
      "partition.usage.config_entries", "Config entries in all namespaces of a partition other than `default`.",
      labels: ["partition"]),
    .gauge(
      "partition.budget.config_entries", "A partition's quota for config entries; 0 means no limit.",
      labels: ["partition"]),
    .gauge("partition.budget.keys", "A partition's quota for keys; 0 means no limit.", labels: ["partition"]),
    .gauge(
      "partition.budget.bytes", "A partition's quota for bytes of keys and values; 0 means no limit.", unit: .bytes,
      labels: ["partition"]),
    .gauge(
      "partition.budget.instances", "A partition's quota for service instances; 0 means no limit.",
      labels: ["partition"]),
    .gauge("partition.budget.sessions", "A partition's quota for sessions; 0 means no limit.", labels: ["partition"]),
    .sample("session.apply", "Milliseconds to create or destroy a session."),
    .sample("session.renew", "Milliseconds to renew a session."),
    .gauge("session_ttl.active", "Sessions with a running TTL."),
    .sample("session_ttl.invalidate", "Milliseconds to invalidate an expired session."),
    .sample("txn.apply", "Milliseconds to commit a transaction."),
    .sample("txn.read", "Milliseconds to run a read-only transaction."),
    .sample("prepared-query.apply", "Milliseconds to commit a change to a prepared query."),
    .sample("prepared-query.execute", "Milliseconds to execute a prepared query."),
    .sample("prepared-query.execute_remote", "Milliseconds to execute a prepared query for another datacenter."),
    .sample("prepared-query.explain", "Milliseconds to explain a prepared query."),
  ]

  /// The catalog requests that are counted separately.
  static let catalogRequests = [
    "catalog_register", "catalog_deregister", "catalog_datacenters", "catalog_nodes", "catalog_services",
    "catalog_service_nodes", "catalog_node_services", "catalog_node_service_list", "catalog_gateway_services",
  ]

  private static let clientAPI: [MetricDefinition] =
    catalogRequests.flatMap { request -> [MetricDefinition] in
      let name = request.split(separator: "_", maxSplits: 1).joined(separator: " ")
      return [
        .counter("client.api.\(request)", "Calls of \(name) received.", labels: ["node"]),
        .counter("client.api.success.\(request)", "Calls of \(name) that succeeded.", labels: ["node"]),
        .counter("client.rpc.error.\(request)", "Calls of \(name) that failed.", labels: ["node"]),
      ]
    } + [
      .counter(
        "client.api.error.catalog_service_nodes", "Requests for the instances of a service that failed.",
        labels: ["node"]),
      .counter("client.rpc", "RPCs of this agent to the servers, including retries, DNS, the cache and its own work."),
      .counter("client.rpc.exceeded", "RPCs rejected by this agent's own rate limit."),
      .counter("client.rpc.failed", "RPCs of a client agent that got no response, or an error."),
    ]

  private static let consensus: [MetricDefinition] = [
    .counter("raft.apply", "Commands that this server submitted to Raft, including its own."),
    .sample("raft.commitTime", "Milliseconds from appending an entry to its commit. Recorded by the leader."),
    .gauge("raft.applied_index", "Index of the last log entry that was applied.", unit: .index),
    .gauge(
      "raft.incomplete", "1 while this server lacks entries or votes that it once had, and so does not vote.",
      unit: .boolean),
    .gauge("raft.last_index", "Index of the last entry of the log.", unit: .index),
    .gauge(
      "raft.leader.oldestLogAge", "Milliseconds since the oldest entry of the log was written.", unit: .milliseconds),
    .sample("raft.leader.lastContact", "Milliseconds since the leader last heard from each follower."),
    .counter("raft.state.candidate", "Elections that this server started."),
    .counter("raft.state.leader", "Times that this server became the leader."),
    .counter("raft.state.follower", "Times that this server became a follower."),
    .counter("raft.transition.heartbeat_timeout", "Times that this follower timed out waiting for its leader."),
    .counter("raft.verify_leader", "Leadership checks for consistent reads."),
    .sample("raft.rpc.installSnapshot", "Milliseconds to install a snapshot from the leader."),
    .sample("raft.snapshot.persist", "Milliseconds to write a snapshot to disk."),
    .gauge(
      "raft.fsm.lastRestoreDuration", "Milliseconds that the last restore of a snapshot took.", unit: .milliseconds),
    .sample("raft.thread.main.saturation", "Fraction of time that the Raft thread is busy.", unit: .ratio),
    .sample("raft.thread.fsm.saturation", "Fraction of time that the state machine thread is busy.", unit: .ratio),
    .gauge("server.isLeader", "1 on the leader, else 0.", unit: .boolean),
    .gauge("autopilot.healthy", "1 if all servers are healthy, else 0. Reported by the leader.", unit: .boolean),
    .gauge("autopilot.failure_tolerance", "Servers that can fail without loss of quorum. Reported by the leader."),
    .sample("leader.barrier", "Milliseconds that a new leader waits for earlier entries to be applied."),
    .sample("leader.reconcile", "Milliseconds to reconcile all members with the catalog."),
    .sample("leader.reconcileMember", "Milliseconds to reconcile one member with the catalog."),
    .sample("leader.reapTombstones", "Milliseconds to remove old tombstones."),
  ]

  private static let stateMachine: [MetricDefinition] = [
    .sample("fsm.register", "Milliseconds to apply a registration."),
    .sample("fsm.deregister", "Milliseconds to apply a deregistration."),
    .sample("fsm.kvs", "Milliseconds to apply a change to a key.", labels: ["op"]),
    .sample("fsm.session", "Milliseconds to apply a change to a session.", labels: ["op"]),
    .sample("fsm.tombstone", "Milliseconds to apply a removal of tombstones.", labels: ["op"]),
    .sample("fsm.coordinate.batch-update", "Milliseconds to apply a batch of coordinates."),
    .sample("fsm.txn", "Milliseconds to apply a transaction."),
    .sample("fsm.autopilot", "Milliseconds to apply an autopilot configuration."),
    .sample("fsm.prepared-query", "Milliseconds to apply a change to a prepared query.", labels: ["op"]),
    .sample("fsm.acl", "Milliseconds to apply a legacy ACL.", labels: ["op"]),
    .sample("fsm.acl.token", "Milliseconds to apply a change to tokens.", labels: ["op"]),
    .sample("fsm.acl.policy", "Milliseconds to apply a change to policies.", labels: ["op"]),
    .sample("fsm.acl.authmethod", "Milliseconds to apply a change to auth methods.", labels: ["op"]),
    .sample("fsm.acl.bindingrule", "Milliseconds to apply a change to binding rules.", labels: ["op"]),
    .sample("fsm.ca", "Milliseconds to apply a change to the certificate authority.", labels: ["op"]),
    .sample("fsm.ca.leaf", "Milliseconds to apply the issue of a leaf certificate.", labels: ["op"]),
    .sample("fsm.intention", "Milliseconds to apply a change to an intention.", labels: ["op"]),
    .sample("fsm.system_metadata", "Milliseconds to apply a change to system metadata.", labels: ["op"]),
    .sample("fsm.persist", "Milliseconds to write a snapshot."),
  ]

  private static let rpc: [MetricDefinition] = [
    .counter("rpc.query", "Reads that this server received."),
    .gauge("rpc.queries_blocking", "Blocking queries in progress."),
    .gauge("grpc.server.streams", "Open gRPC streams that this agent serves.", labels: ["server_type"]),
    .sample("rpc.consistentRead", "Milliseconds to confirm leadership for a consistent read."),
    .counter("rpc.request", "Requests that this server received from other agents."),
    .counter("rpc.request_error", "Requests from other agents that failed."),
    .counter("rpc.accept_conn", "Connections that this server accepted."),
    .counter("rpc.cross-dc", "Reads forwarded to other datacenters.", labels: ["datacenter"]),
    .counter(
      "rpc.rate_limit.exceeded", "Requests that exceeded `limits.request_limits`.",
      labels: ["limit_type", "op", "mode"]),
    .counter("rpc.rate_limit.log_dropped", "Always 0; exists for dashboards made for Consul."),
    .counter("rpc.raft_handoff", "Raft connections that this server accepted."),
    .gauge("grpc.server.connections", "Open gRPC connections to this agent.", labels: ["server_type"]),
    .counter("grpc.server.connection.count", "gRPC connections that this agent accepted.", labels: ["server_type"]),
    .counter("grpc.server.request.count", "gRPC calls that this agent received.", labels: ["server_type"]),
    .counter("grpc.server.stream.count", "gRPC streams that this agent accepted.", labels: ["server_type"]),
    .gauge("grpc.client.connections", "Open gRPC connections to servers.", labels: ["server_type"]),
    .counter("grpc.client.connection.count", "gRPC connections that this agent opened.", labels: ["server_type"]),
    .counter("grpc.client.request.count", "gRPC calls that this agent made.", labels: ["server_type"]),
  ]

  private static let state: [MetricDefinition] = [
    .gauge("state.nodes", "Nodes in the catalog.", labels: ["datacenter"]),
    .gauge("state.services", "Distinct service names in the catalog.", labels: ["datacenter"]),
    .gauge("state.service_instances", "Instances of services in the catalog.", labels: ["datacenter"]),
    .gauge("state.connect_instances", "Instances in the mesh.", labels: ["datacenter", "kind"]),
    .gauge(
      "state.billable_service_instances", "Instances that are neither proxies nor servers of the cluster.",
      labels: ["datacenter"]),
    .gauge("state.kv_entries", "Keys in the store.", labels: ["datacenter"]),
    .gauge("state.config_entries", "Config entries.", labels: ["datacenter", "kind"]),
    .gauge("members.clients", "Client agents among the members.", labels: ["datacenter"]),
    .gauge("members.servers", "Servers among the members.", labels: ["datacenter"]),
  ]

  private static let accessControl: [MetricDefinition] =
    [
      ("token", "a token"), ("policy", "a policy"), ("role", "a role"), ("authmethod", "an auth method"),
      ("bindingrule", "a binding rule"),
    ].flatMap { name, noun -> [MetricDefinition] in
      [
        .sample("acl.\(name).upsert", "Milliseconds to write \(noun)."),
        .sample("acl.\(name).delete", "Milliseconds to delete \(noun)."),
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
    .gauge("leaf-certs.entries_count", "Leaf certificates that this agent holds and renews."),
    .gauge("mesh.active-root-ca.expiry", "Seconds until the root certificate of the mesh expires.", unit: .seconds),
    .gauge(
      "mesh.active-signing-ca.expiry", "Seconds until the certificate that signs leaf certificates expires.",
      unit: .seconds),
    .gauge(
      "mesh.proxies.closed",
      "Proxies of this agent that have failed closed because they cannot enforce their configuration."),
    .gauge("xds.server.streams", "Connected Envoys.", labels: ["version"]),
    .gauge("xds.server.streamsUnauthenticated", "Connected Envoys without a token."),
    .gauge("xds.server.proxylessStreams", "Open xDS streams of gRPC clients without a proxy."),
    .gauge(
      "xds.server.idealStreamsMax", "Envoys that this server should serve, as its share of those in the datacenter."),
    .counter("xds.server.streamDrained", "Envoys disconnected to rebalance them to another server."),
    .sample("xds.server.streamStart", "Milliseconds until a new Envoy gets its first configuration."),
  ]

  private static let log: [MetricDefinition] = [
    .sample("raft.wal.write", "Milliseconds to write a batch of the log and sync it to disk."),
    .counter("raft.wal.log_appends", "Batches written to the log."),
    .counter("raft.wal.log_entries_written", "Entries written to the log."),
    .counter("raft.wal.log_entry_bytes_written", "Bytes of entries written to the log.", unit: .bytes),
    .counter("raft.wal.log_entries_read", "Entries read from the log."),
    .counter("raft.wal.log_entry_bytes_read", "Bytes of entries read from the log.", unit: .bytes),
    .counter("raft.wal.head_truncations", "Old entries removed after a snapshot."),
    .counter("raft.wal.tail_truncations", "Uncommitted entries replaced by a new leader's."),
    .counter("raft.wal.segment_rotations", "Log segments started."),
    .gauge("raft.wal.last_segment_age_seconds", "Seconds that the previous segment took to fill.", unit: .seconds),
    .counter("raft.wal.stable_gets", "Reads of the stored term and vote."),
    .counter("raft.wal.stable_sets", "Writes of the term and vote."),
  ]

  private static let storage: [MetricDefinition] = [
    damage("found", "Damaged places that this server found on its disk."),
    damage("repaired", "Damaged places that this server repaired or replaced."),
    .counter("storage.verified_bytes", "Bytes that this server verified in the background.", unit: .bytes),
  ]

  private static func damage(_ event: String, _ help: String) -> MetricDefinition {
    var definition = counter("storage.damage.\(event)", help, labels: ["file"])
    definition.labelValues = ["log", "snapshot", "term", "commit", "cluster-id", "backup"]
    return definition
  }

  private static let replication: [MetricDefinition] =
    ["acl-policies", "acl-roles", "acl-tokens", "config-entries", "federation-state"].flatMap {
      name -> [MetricDefinition] in
      [
        .gauge(
          "leader.replication.\(name).status", "1 if the last round of replication succeeded, else 0.", unit: .boolean),
        .gauge(
          "leader.replication.\(name).index", "Index of the primary datacenter that was replicated last.", unit: .index),
      ]
    }

  private static let agentDetails: [MetricDefinition] = [
    .counter("cache.hit", "Requests served from the cache."),
    .counter(
      "cache.stale_hit",
      "Stale reads that a busy client agent served from its event streams, without querying a server."),
    .counter("cache.miss", "Requests that the cache had to fetch from the servers."),
    .sample("dns.domain_query", "Milliseconds to answer a DNS query for the cluster's domain.", labels: ["node"]),
    .sample("dns.ptr_query", "Milliseconds to answer a reverse DNS query.", labels: ["node"]),
    .counter("dns.stale_queries", "DNS lookups answered by a server that had not heard from the leader for 5 s."),
    .counter("overload.refused", "Requests and connections rejected because of overload.", labels: ["work"]),
    .gauge("throttle.count", "Tokens and addresses that an operator has throttled."),
    .counter("throttle.delayed", "Requests that a throttle delayed."),
    .counter(
      "throttle.refused", "Requests that were rejected because a throttle would have delayed them for too long."),
    .gauge("runtime.alloc_bytes", "Bytes of private resident memory.", unit: .bytes),
    .gauge("runtime.sys_bytes", "Bytes of the data segment.", unit: .bytes),
    .gauge("runtime.num_goroutines", "Threads of the process."),
    .counter("tracing.spans.dropped", "Spans that the collector rejected, or that could not be exported in time."),
    .counter(
      "telemetry.points.dropped", "Data points that the collector rejected, or that could not be exported in time."),
    .counter("telemetry.export.retries", "Batches of spans or metrics that were sent again."),
  ]

  private static let host: [MetricDefinition] = [
    .gauge(
      "host.cpu.<mode>",
      "Percentage of CPU time since boot: `user`, `system`, `idle`, `iowait`, or `total` for all busy time.",
      unit: .percent, labels: ["cpu"]),
    .gauge(
      "host.disk.available", "Bytes available on the data directory's file system.", unit: .bytes, labels: ["path"]),
    .gauge(
      "host.disk.inodes_percent", "Percentage of inodes in use on the data directory's file system.", unit: .percent,
      labels: ["path"]),
    .gauge(
      "host.disk.size", "Total size in bytes of the data directory's file system.", unit: .bytes, labels: ["path"]),
    .gauge("host.disk.used", "Bytes in use on the data directory's file system.", unit: .bytes, labels: ["path"]),
    .gauge(
      "host.disk.used_percent", "Percentage of space in use on the data directory's file system.", unit: .percent,
      labels: ["path"]),
    .gauge("host.memory.available", "Bytes of memory available without swapping.", unit: .bytes),
    .gauge("host.memory.free", "Bytes of unused memory.", unit: .bytes),
    .gauge("host.memory.total", "Bytes of memory in total.", unit: .bytes),
    .gauge("host.memory.used", "Bytes of memory that are not available.", unit: .bytes),
    .gauge("host.memory.used_percent", "Percentage of memory that is not available.", unit: .percent),
    .gauge("host.uptime", "Seconds since the host booted.", unit: .seconds),
  ]

  private static let catalogDetails: [MetricDefinition] = [
    .counter("state.comparisons", "Times that this server, as the leader, compared the state of the servers."),
    .gauge(
      "state.differing_tables",
      "State tables in which this server differs from the majority. The leader also counts tables without a majority."),
    .counter("kvs.expired", "Keys deleted at the end of their TTL."),
    .counter(
      "catalog.history.failures", "Failures to read or write the file that holds the catalog history."),
    .counter(
      "config.history.failures",
      "Failures to read or write the file that holds the history of config entries and policies."),
    .counter("last_good.served", "Reads that were served from the last good answer because no server responded."),
    .counter("last_good.missed", "Reads during a server outage for which the client agent had no last good answer."),
    .counter("last_good.failures", "Failures to read or write the file that holds the last good answers."),
    .counter("kvs.history.failures", "Failures to read or write the file that holds the KV history."),
    .gauge(
      "catalog.service.count", "Instances of a service that are not critical. Reported by the leader.",
      labels: ["service"]),
  ]

  private static let rpcDetails: [MetricDefinition] = [
    .sample(
      "rpc.server.call", "Milliseconds to serve an RPC. Blocked unless `telemetry.prefix_filter` allows it.",
      labels: ["method", "rpc_type", "leader", "errored"]),
    .gauge("grpc.client.streams", "Open gRPC streams to servers.", labels: ["server_type"]),
    .counter("grpc.client.stream.count", "gRPC streams that this agent opened.", labels: ["server_type"]),
  ]

  private static let consensusDetails: [MetricDefinition] = [
    .gauge("raft.leader", "1 on the leader, else 0.", unit: .boolean),
    .gauge("raft.peers", "Servers in the Raft configuration."),
    .counter("raft.barrier", "Barriers issued by this server as a new leader."),
    .gauge("raft.commitNumLogs", "Entries in the last batch that the leader committed."),
    .sample("raft.fsm.apply", "Milliseconds to apply committed entries."),
    .sample("raft.fsm.enqueue", "Milliseconds for the leader to hand committed entries to the state machine."),
    .counter("raft.fsm.refused", "Invalid log entries that were skipped."),
    .sample("raft.fsm.restore", "Milliseconds to restore the state from a snapshot."),
    .sample("raft.leader.dispatchLog", "Milliseconds for the leader to write a batch of entries."),
    .gauge("raft.leader.dispatchNumLogs", "Entries in the last batch that the leader wrote."),
    .sample(
      "raft.replication.appendEntries.rpc", "Milliseconds for a follower to acknowledge entries.", labels: ["peer_id"]),
    .sample(
      "raft.replication.heartbeat", "Milliseconds for a follower to acknowledge a heartbeat.", labels: ["peer_id"]),
    .sample(
      "raft.replication.installSnapshot", "Milliseconds for a follower to acknowledge a snapshot.", labels: ["peer_id"]),
    .sample("raft.rpc.appendEntries", "Milliseconds to handle an AppendEntries request."),
    .sample("raft.rpc.appendEntries.storeLogs", "Milliseconds to store entries from the leader."),
    .sample("raft.rpc.processHeartbeat", "Milliseconds to handle a heartbeat."),
    .sample("raft.rpc.requestVote", "Milliseconds to handle a vote request."),
    .sample("raft.snapshot.create", "Milliseconds to capture the state for a snapshot."),
  ]

  private static let stateMachineDetails: [MetricDefinition] = [
    .sample("fsm.acl.role", "Milliseconds to apply a change to roles.", labels: ["op"]),
    .sample("fsm.config_entry.<kind>", "Milliseconds to apply a change to a config entry.", labels: ["op"]),
    .sample(
      "fsm.federation_state.<datacenter>", "Milliseconds to apply a change to a federation state.", labels: ["op"]),
  ]

  private static let peering: [MetricDefinition] = [
    .gauge(
      "peering.healthy",
      "0 if the peer never connected, has been unreachable for two minutes, or either side rejects a resource; else 1.",
      unit: .boolean, labels: ["peer_name", "peer_id"]),
    .gauge("peering.exported_services", "Services exported to the peer.", labels: ["peer_name", "peer_id"]),
    .gauge("peering.imported_services", "Services that the peer exports.", labels: ["peer_name", "peer_id"]),
    .counter("peering.stream.opened", "Replication streams that were opened."),
    .counter("peering.stream.failed", "Replication streams that broke, and failed attempts to open one."),
    .counter("peering.resources.sent", "Services, lists and trust bundles sent to peers."),
    .counter("peering.resources.received", "Services, lists and trust bundles received from peers."),
    .counter("peering.resources.refused", "Received resources that were invalid or could not be stored."),
    .counter("peering.import.commands", "Log entries written for imported services."),
  ]

  private static let meshDetails: [MetricDefinition] = [
    .gauge(
      "leaf-certs.cert_expiry", "Seconds until a service's leaf certificate expires.", unit: .seconds,
      labels: ["service"]),
    .gauge(
      "leaf-certs.cert_renewal_failure", "1 if the last attempt to renew a service's leaf certificate failed.",
      unit: .boolean, labels: ["service"]),
    .counter("leaf-certs.cert_renewal_failed", "Failed attempts to renew a leaf certificate."),
    .counter("leaf-certs.cert_renewal_success", "Renewed leaf certificates."),
    .sample("config_entry.apply", "Milliseconds to write a config entry."),
    .sample("config_entry.delete", "Milliseconds to delete a config entry."),
  ]

  private static let gossip: [MetricDefinition] = [
    .counter("memberlist.degraded.probe", "Probes slowed down by this agent's own poor health.", labels: ["network"]),
    .counter("memberlist.degraded.timeout", "Members declared dead with few confirmations.", labels: ["network"]),
    .sample("memberlist.gossip", "Milliseconds for a round of gossip.", labels: ["network"]),
    .gauge("memberlist.health.score", "This agent's Lifeguard score; 0 is healthy.", labels: ["network"]),
    .counter("memberlist.msg.alive", "New announcements that a member is alive.", labels: ["network"]),
    .counter("memberlist.msg.dead", "Members that were declared dead or left.", labels: ["network"]),
    .counter("memberlist.msg.suspect", "Members that came under suspicion.", labels: ["network"]),
    .gauge("memberlist.node.instances", "Known members in each state.", labels: ["network", "node_state"]),
    .sample("memberlist.probeNode", "Milliseconds to probe a member.", labels: ["network"]),
    .sample("memberlist.pushPullNode", "Milliseconds for a full state exchange with a member.", labels: ["network"]),
    .sample(
      "memberlist.queue.broadcasts", "Membership messages waiting to be gossiped.", unit: .count, labels: ["network"]),
    .counter("memberlist.tcp.accept", "TCP connections accepted from other members.", labels: ["network"]),
    .counter("memberlist.tcp.connect", "TCP connections opened to other members.", labels: ["network"]),
    .counter("memberlist.tcp.sent", "Bytes of gossip sent over TCP.", unit: .bytes, labels: ["network"]),
    .counter("memberlist.udp.received", "Bytes of gossip received over UDP.", unit: .bytes, labels: ["network"]),
    .counter("memberlist.udp.sent", "Bytes of gossip sent over UDP.", unit: .bytes, labels: ["network"]),
    .counter("serf.events", "User events received.", labels: ["network"]),
    .counter("serf.events.consul:new-leader", "Announcements of a new leader.", labels: ["network"]),
    .counter("serf.member.failed", "Members that failed.", labels: ["network"]),
    .counter("serf.member.flap", "Members that came back soon after failing.", labels: ["network"]),
    .counter("serf.member.join", "Members that joined or came back.", labels: ["network"]),
    .counter("serf.member.left", "Members that left.", labels: ["network"]),
    .counter("serf.member.update", "Members that announced new tags or a new address.", labels: ["network"]),
    .counter("serf.queries", "Gossip queries received.", labels: ["network"]),
    .sample("serf.queue.Event", "User events waiting to be gossiped.", unit: .count, labels: ["network"]),
    .sample("serf.queue.Intent", "Join and leave intents waiting to be gossiped.", unit: .count, labels: ["network"]),
    .sample("serf.queue.Query", "Queries waiting to be gossiped.", unit: .count, labels: ["network"]),
  ]
}
