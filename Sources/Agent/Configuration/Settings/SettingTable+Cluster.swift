import Model

// Service mesh, Raft, gossip, telemetry, and options of Consul Enterprise.
extension SettingTable {
  static let mesh: [Setting] = [
    Setting("connect.enabled", .bool, default: true, debug: "ConnectEnabled", "Enables the service mesh."),
    Setting(
      "connect.ca_provider", .string, default: "", debug: "ConnectCAProvider",
      "CA provider of a new cluster: consul, vault or aws-pca."),
    Setting(
      "connect.ca_config", .object,
      """
      Options for the CA provider of a new cluster. Also names the credential files that this server is allowed to \
      send to Vault.
      """),
    Setting(
      "connect.enable_mesh_gateway_wan_federation", .bool, default: false,
      debug: "ConnectMeshGatewayWANFederationEnabled",
      "Routes traffic between servers in federated datacenters through mesh gateways."),
    Setting(
      "connect.enable_serverless_plugin", .bool, default: false,
      inert: .unsupported("the extension builtin/aws/lambda does this"),
      "Supports AWS Lambda functions as services."),
    Setting(
      "connect.virtual_ip_cidr_v4", .string, default: "",
      """
      Network from which servers assign new virtual IPv4 addresses. A datacenter in which it was never set uses \
      240.0.0.0/4.
      """
    ),
    Setting(
      "connect.virtual_ip_cidr_v6", .string, default: "",
      """
      Network from which servers assign new virtual IPv6 addresses. A datacenter in which it was never set uses \
      2000::/3.
      """),
    Setting(
      "connect.proxy.allow_managed_root", .bool, default: false, traits: [.ours],
      "Runs built-in proxies even if the agent runs as root."),
    Setting(
      "connect.proxy.allow_managed_api_registration", .bool, default: false, traits: [.ours],
      "Also runs built-in proxies for services registered over HTTP."),
  ]

  static let tracingAndAudit: [Setting] = [
    Setting(
      "tracing.zipkin.url", .string, default: "", traits: [.ours],
      "Zipkin collector for the spans of this agent and its proxies."),
    Setting(
      "tracing.otlp.endpoint", .string, default: "", traits: [.ours],
      "OTLP collector for the spans of this agent and its proxies. Takes precedence over Zipkin."),
    Setting(
      "tracing.otlp.protocol", .string, default: "http/protobuf", traits: [.ours],
      "OTLP protocol: http/protobuf or grpc. http/json is accepted, but also sends protobuf."),
    Setting(
      "tracing.otlp.headers", .stringMap, traits: [.ours, .secret],
      "Headers to add to OTLP requests. Every proxy receives these headers."),
    Setting(
      "tracing.ca_file", .string, traits: [.ours],
      """
      File with the CA certificates that verify an HTTPS collector. Proxies read it on their own machines. Without \
      it, the agent trusts the system's CAs, and gives proxies the path of its own system's bundle.
      """),
    Setting(
      "tracing.sample_ratio", .double, default: 1, traits: [.ours],
      "Fraction of requests to trace, 0 to 1."),
    Setting(
      "tracing.service_name", .string, default: "consul", traits: [.ours],
      "Service name in the agent's spans and OTLP metrics."),
    Setting(
      "tracing.agent", .bool, default: true, traits: [.ours],
      """
      Traces the agent's own requests (HTTP, RPC, Raft) if a collector is configured. If false, only proxies send \
      spans.
      """),
    Setting("audit.enabled", .bool, default: false, traits: [.ours], "Writes an audit log to the sinks."),
    Setting("audit.sink", .namedBlocks(auditSink), traits: [.ours], "Audit log sinks by name."),
    Setting(
      "audit.rpc_enabled", .bool, default: false, traits: [.ours],
      "Also audits the RPCs that other agents send to this server."),
    Setting(
      "audit.include_values", .bool, default: false, traits: [.ours],
      "Also logs the values of keys, the payloads of events and the rules of policies when they are written."),
  ]

  static let raft: [Setting] = [
    Setting(
      "raft_protocol", .int, default: 3, debug: "RaftProtocol", "Version of the Raft protocol; only 3 is supported."),
    Setting(
      "raft_snapshot_threshold", .int, default: 16384, reload: .snapshots, debug: "RaftSnapshotThreshold",
      "Number of log entries after which a snapshot is taken."),
    Setting(
      "raft_snapshot_interval", .duration, default: "30s", reload: .snapshots, debug: "RaftSnapshotInterval",
      "How often a server checks whether to take a snapshot."),
    Setting(
      "raft_trailing_logs", .int, default: 10240, reload: .snapshots, debug: "RaftTrailingLogs",
      "Number of log entries to keep after a snapshot."),
    Setting(
      "state_comparison_interval", .duration, default: "5m", traits: [.ours],
      "How often the leader checks that all servers have the same state. With 0s, it checks only on request."),
    Setting(
      "raft_prevote_disabled", .bool, default: false, debug: "RaftPreVoteDisabled",
      "Disables pre-votes before elections."),
    Setting(
      "raft_logstore.backend", .string, default: "default", inert: .ownLogStore, debug: "RaftLogStoreConfig.Backend",
      "Raft log store: default, boltdb or wal."),
    Setting(
      "raft_logstore.disable_log_cache", .bool, default: false, inert: .ownLogStore,
      debug: "RaftLogStoreConfig.DisableLogCache",
      "Disables the in-memory cache of recent log entries."),
    Setting(
      "raft_logstore.verification.enabled", .bool, default: false, inert: .ownLogStore,
      debug: "RaftLogStoreConfig.Verification.Enabled",
      "The leader writes log checksums for followers to verify."),
    Setting(
      "raft_logstore.verification.interval", .duration, default: "0s",
      inert: .ownLogStore, debug: "RaftLogStoreConfig.Verification.Interval",
      "Interval between checksums; 30 seconds to 5 minutes is reasonable."),
    Setting(
      "raft_logstore.boltdb.no_freelist_sync", .bool, default: false, inert: .ownLogStore,
      debug: "RaftLogStoreConfig.BoltDB.NoFreelistSync",
      "Accepted for compatibility; this log store has no freelist."),
    Setting(
      "raft_logstore.wal.segment_size_mb", .int, default: 64, inert: .ownLogStore,
      "Size of log segment files, in MiB."),
    Setting(
      "consul.raft.election_timeout", .duration, default: "1000ms", traits: [.unwritable],
      "Base election timeout, scaled by performance.raft_multiplier."),
    Setting(
      "consul.raft.heartbeat_timeout", .duration, default: "1000ms", traits: [.unwritable],
      "Base heartbeat timeout, scaled by performance.raft_multiplier."),
    Setting(
      "consul.raft.leader_lease_timeout", .duration, default: "500ms", traits: [.unwritable],
      "Base leader lease timeout, scaled by performance.raft_multiplier."),
    Setting(
      "consul.coordinate.update_period", .duration, default: "5s", traits: [.unwritable],
      debug: "ConsulCoordinateUpdatePeriod", "How often servers write network coordinates."),
    Setting(
      "consul.coordinate.update_batch_size", .int, default: 128, traits: [.unwritable],
      debug: "ConsulCoordinateUpdateBatchSize", "Number of coordinates per write."),
    Setting(
      "consul.coordinate.update_max_batches", .int, default: 5, traits: [.unwritable],
      debug: "ConsulCoordinateUpdateMaxBatches", "Maximum number of coordinate writes per period."),
    Setting(
      "consul.server.health_interval", .duration, default: "2s", traits: [.unwritable],
      debug: "ConsulServerHealthInterval", "How often autopilot checks the health of the servers."),
  ]

  static let gossip: [Setting] =
    pool("lan", "LAN", gossipInterval: "200ms", nodes: 3, probeInterval: "1s", probeTimeout: "500ms", suspicion: 4)
    + pool("wan", "WAN", gossipInterval: "500ms", nodes: 3, probeInterval: "5s", probeTimeout: "3s", suspicion: 6)

  private static func pool(
    _ name: String, _ shown: String, gossipInterval: String, nodes: Int64, probeInterval: String, probeTimeout: String,
    suspicion: Int64
  ) -> [Setting] {
    let block = "gossip_" + name
    let debug = "Gossip" + shown
    return [
      Setting(
        "\(block).gossip_interval", .duration, default: .string(gossipInterval), debug: "\(debug)GossipInterval",
        "Interval between gossip rounds in the \(shown) pool."),
      Setting(
        "\(block).gossip_nodes", .int, default: .int(nodes), debug: "\(debug)GossipNodes",
        "Number of nodes to gossip with per round in the \(shown) pool."),
      Setting(
        "\(block).probe_interval", .duration, default: .string(probeInterval), debug: "\(debug)ProbeInterval",
        "Interval between probes in the \(shown) pool."),
      Setting(
        "\(block).probe_timeout", .duration, default: .string(probeTimeout), debug: "\(debug)ProbeTimeout",
        "Timeout for probes in the \(shown) pool."),
      Setting(
        "\(block).suspicion_mult", .int, default: .int(suspicion), debug: "\(debug)SuspicionMult",
        "Multiplier for the time until a suspected node in the \(shown) pool is declared failed."),
      Setting(
        "\(block).retransmit_mult", .int, default: .int(4), debug: "\(debug)RetransmitMult",
        "Multiplier for the number of retransmissions of messages in the \(shown) pool."),
    ]
  }

  static let telemetry: [Setting] = [
    Setting(
      "telemetry.disable_hostname", .bool, default: false, debug: "Telemetry.DisableHostname",
      "Omits the host name from the names of gauges."),
    Setting(
      "telemetry.enable_host_metrics", .bool, default: false, debug: "Telemetry.EnableHostMetrics",
      "Also reports metrics of the host."),
    Setting(
      "telemetry.disable_per_tenancy_usage_metrics", .bool, default: false,
      inert: .unnecessary("usage metrics have no tenancy labels"), debug: "Telemetry.DisablePerTenancyUsageMetrics",
      "Omits tenancy labels from usage metrics."),
    Setting(
      "telemetry.prometheus_retention_time", .duration, default: "0s", debug: "Telemetry.PrometheusOpts.Expiration",
      "How long metrics are kept for Prometheus. 0 disables the Prometheus endpoint."),
    Setting(
      "telemetry.prefix_filter", .strings, default: [], reload: .telemetry,
      "Prefixes of metrics to allow (+prefix) and block (-prefix)."),
    Setting(
      "telemetry.filter_default", .bool, default: true, reload: .telemetry, debug: "Telemetry.FilterDefault",
      "Whether to allow metrics that match no prefix filter."),
    Setting(
      "telemetry.metrics_prefix", .string, default: "consul", debug: "Telemetry.MetricsPrefix",
      "Prefix of all metric names."),
    Setting(
      "telemetry.statsd_address", .string, default: "", reload: .telemetry, debug: "Telemetry.StatsdAddr",
      "statsd server (UDP): host, host:port, or unix:// and a path. The port defaults to 8125."
    ),
    Setting(
      "telemetry.statsite_address", .string, default: "", reload: .telemetry, debug: "Telemetry.StatsiteAddr",
      "statsite server (TCP), in the same forms as statsd_address."),
    Setting("telemetry.otlp.endpoint", .string, default: "", traits: [.ours], "OTLP collector for metrics."),
    Setting(
      "telemetry.otlp.protocol", .string, default: "http/protobuf", traits: [.ours],
      "OTLP protocol: http/protobuf or grpc."),
    Setting("telemetry.otlp.headers", .stringMap, traits: [.ours, .secret], "Headers to add to OTLP requests."),
    Setting("telemetry.otlp.interval", .duration, default: "10s", traits: [.ours], "Time between two exports."),
    Setting(
      "telemetry.otlp.ca_file", .string, traits: [.ours],
      "File with the CA certificates that verify an HTTPS collector. Without it, the system's CAs are trusted."),
    Setting(
      "telemetry.certificate.enabled", .bool, default: true,
      "Logs certificates that expire soon, and reports the expiry of each leaf certificate to Prometheus and OTLP."),
    Setting(
      "telemetry.certificate.critical_threshold_days", .int, default: 7,
      "A certificate that expires within this number of days is logged as an error every hour."),
    Setting(
      "telemetry.certificate.warning_threshold_days", .int, default: 30,
      "A certificate that expires within this number of days is logged as a warning every day."),
    Setting(
      "telemetry.certificate.info_threshold_days", .int, default: 90,
      "A certificate that expires within this number of days is logged at the info level every day."),
    Setting(
      "telemetry.certificate.exclude_auto_renewable", .bool, default: false,
      "Does not log the mesh's intermediate certificate, which the leader renews."),
    Setting(
      "telemetry.certificate.cache_duration", .duration, default: "5m",
      inert: .unnecessary("expiry times are always in memory"), "How long expiry times are cached."),
    Setting(
      "telemetry.slow_request_threshold", .duration, default: "1s", traits: [.ours],
      "Logs HTTP requests that take longer than this, except blocking queries. 0s disables this logging."),
    Setting(
      "telemetry.dogstatsd_addr", .string, default: "", reload: .telemetry, debug: "Telemetry.DogstatsdAddr",
      "DogStatsD server (UDP), in the same forms as statsd_address."),
    Setting(
      "telemetry.dogstatsd_tags", .strings, default: [], reload: .telemetry, debug: "Telemetry.DogstatsdTags",
      "Tags to add to all metrics, each in the form name:value."),
    Setting(
      "telemetry.retry_failed_connection", .bool, default: true,
      inert: .unnecessary("the agent always starts and retries"), debug: "Telemetry.RetryFailedConfiguration",
      "Retries if a metrics server is unreachable at start."),
    Setting(
      "telemetry.circonus_api_token", .string, default: "", traits: [.secret], inert: .noCirconus,
      debug: "Telemetry.CirconusAPIToken",
      "Circonus API token."),
    Setting(
      "telemetry.circonus_api_app", .string, default: "", inert: .noCirconus, debug: "Telemetry.CirconusAPIApp",
      "Application name of the Circonus API token."),
    Setting(
      "telemetry.circonus_api_url", .string, default: "", inert: .noCirconus, debug: "Telemetry.CirconusAPIURL",
      "Circonus API URL."),
    Setting(
      "telemetry.circonus_submission_interval", .string, default: "", inert: .noCirconus,
      debug: "Telemetry.CirconusSubmissionInterval",
      "Interval for submitting metrics to Circonus."),
    Setting(
      "telemetry.circonus_submission_url", .string, default: "", inert: .noCirconus,
      debug: "Telemetry.CirconusSubmissionURL",
      "URL for submitting metrics to Circonus."),
    Setting(
      "telemetry.circonus_check_id", .string, default: "", inert: .noCirconus, debug: "Telemetry.CirconusCheckID",
      "Id of the Circonus check."),
    Setting(
      "telemetry.circonus_check_force_metric_activation", .string, default: "",
      inert: .noCirconus, debug: "Telemetry.CirconusCheckForceMetricActivation",
      "Activates metrics that are disabled in Circonus."),
    Setting(
      "telemetry.circonus_check_instance_id", .string, default: "", inert: .noCirconus,
      debug: "Telemetry.CirconusCheckInstanceID",
      "Id of this instance in Circonus."),
    Setting(
      "telemetry.circonus_check_search_tag", .string, default: "", inert: .noCirconus,
      debug: "Telemetry.CirconusCheckSearchTag",
      "Tag for finding the check."),
    Setting(
      "telemetry.circonus_check_display_name", .string, default: "", inert: .noCirconus,
      debug: "Telemetry.CirconusCheckDisplayName",
      "Name of the check."),
    Setting(
      "telemetry.circonus_check_tags", .string, default: "", inert: .noCirconus, debug: "Telemetry.CirconusCheckTags",
      "Tags of the check, separated by commas."),
    Setting(
      "telemetry.circonus_broker_id", .string, default: "", inert: .noCirconus, debug: "Telemetry.CirconusBrokerID",
      "Id of the Circonus broker."),
    Setting(
      "telemetry.circonus_broker_select_tag", .string, default: "", inert: .noCirconus,
      debug: "Telemetry.CirconusBrokerSelectTag",
      "Tag that selects the broker."),
  ]

  static let enterprise: [Setting] = [
    Setting("segment", .string, default: "", debug: "SegmentName", "Network segment of the agent. Not supported."),
    Setting("segments", .blocks(segment), "Network segments of the servers. Not supported."),
    Setting("partition", .string, default: "", "Admin partition of a client agent. Needs `tenancy.enabled`."),
    Setting(
      "snapshot_agent", .object, inert: .unnecessary("only `consul snapshot agent` reads it"),
      "Options of the snapshot agent."),
    Setting("license_path", .string, default: "", traits: [.enterprise], "Licence file."),
    Setting(
      "reporting.license.enabled", .bool, default: false, traits: [.enterprise], debug: "Reporting.License.Enabled",
      "Enables licence usage reporting."),
    Setting("reporting.snapshot_retention_time", .duration, traits: [.enterprise], "How long usage reports are kept."),
    Setting(
      "cloud.resource_id", .string, default: "", inert: .noCloud, debug: "Cloud.ResourceID",
      "Resource id in the hosted control plane."),
    Setting(
      "cloud.client_id", .string, default: "", inert: .noCloud, debug: "Cloud.ClientID",
      "OAuth2 client id for the hosted control plane."),
    Setting(
      "cloud.client_secret", .string, default: "", traits: [.secret], inert: .noCloud, debug: "Cloud.ClientSecret",
      "OAuth2 client secret for the hosted control plane."),
    Setting(
      "cloud.hostname", .string, default: "", inert: .noCloud, debug: "Cloud.Hostname",
      "API host of the hosted control plane."
    ),
    Setting(
      "cloud.auth_url", .string, default: "", inert: .noCloud, debug: "Cloud.AuthURL",
      "OAuth2 server of the hosted control plane."),
    Setting(
      "cloud.scada_address", .string, default: "", inert: .noCloud, debug: "Cloud.ScadaAddress",
      "Tunnel server of the hosted control plane."),
  ]

  private static let segment: [Setting] = [
    Setting("name", .string, "Name of the segment."),
    Setting("bind", .string, "Gossip bind address of the segment."),
    Setting("port", .int, "Gossip port of the segment."),
    Setting("advertise", .string, "Gossip advertise address of the segment."),
    Setting("rpc_listener", .bool, "Opens a separate RPC listener for the segment."),
  ]

  private static let auditSink: [Setting] = [
    Setting("type", .string, "Type of the sink: file."),
    Setting("format", .string, "Format of the events: json."),
    Setting("path", .string, "File for the events."),
    Setting("delivery_guarantee", .string, "Delivery guarantee: best-effort."),
    Setting("mode", .string, "Permission bits of the file, in octal; by default 0600."),
    Setting("rotate_duration", .duration, "Time after which the file is rotated."),
    Setting("rotate_bytes", .int, "Size in bytes after which the file is rotated."),
    Setting("rotate_max_files", .int, "Number of archived files to keep."),
  ]
}
