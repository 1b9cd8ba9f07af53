# Alert rules for Prometheus. They assume `telemetry { disable_hostname = true }`, and one scrape job for each datacenter.
# The name of each job must begin with "consul". `consul operator diagnose` explains most of these alerts.
groups:
- name: consul
  rules:
  - alert: ConsulAgentDown
    expr: up{job=~"consul.*"} == 0
    for: 1m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} does not respond to Prometheus scrapes"}
  - alert: ConsulNoLeader
    expr: max by (job) (consul_raft_leader) == 0
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.job }} has no leader, so all writes fail"}
  - alert: ConsulAgentWithoutServers
    expr: consul_last_good_outage > 0
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} gets no response from any server, and is serving its last good answers"}
  - alert: ConsulServerUnhealthy
    expr: consul_autopilot_healthy == 0 and on (instance) consul_raft_leader == 1
    for: 2m
    labels: {severity: warning}
    annotations: {summary: "A server of {{ $labels.job }} is down or lags behind the leader"}
  - alert: ConsulFrequentElections
    expr: sum by (job) (increase(consul_raft_state_leader[15m])) > 3
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.job }} keeps changing its leader"}
  - alert: ConsulSlowCommits
    expr: consul_raft_commitTime{quantile="0.99"} > 50 and on (instance) consul_raft_leader == 1
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "Raft commits take {{ $value | humanize }} ms"}
  - alert: ConsulSlowApply
    expr: consul_raft_fsm_apply{quantile="0.99"} > 100
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} takes {{ $value | humanize }} ms to apply a Raft log entry"}
  - alert: ConsulSlowKeyWrites
    expr: consul_kvs_apply{quantile="0.99"} > 50
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "Writing a key takes {{ $value | humanize }} ms"}
  - alert: ConsulSlowTokens
    expr: consul_acl_ResolveToken{quantile="0.99"} > 10
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} takes {{ $value | humanize }} ms to resolve an ACL token"}
  - alert: ConsulMemberFailed
    expr: max by (job, network) (increase(consul_serf_member_failed[10m])) > 0
    labels: {severity: warning}
    annotations: {summary: "A gossip member of {{ $labels.job }} ({{ $labels.network }}) has failed"}
  - alert: ConsulMembersFlap
    expr: max by (job, network) (increase(consul_serf_member_flap[1h])) > 5
    labels: {severity: warning}
    annotations: {summary: "Gossip members of {{ $labels.job }} repeatedly fail and recover: check for packet loss and overloaded machines"}
  - alert: ConsulServiceDown
    expr: consul_catalog_service_count == 0
    for: 2m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.service }} has no healthy instance"}
  - alert: ConsulServersDiffer
    expr: consul_state_differing_tables > 0
    labels: {severity: critical}
    annotations: {summary: "The state of {{ $labels.instance }} differs from the state of the other servers: run `consul operator diagnose`"}
  # Adds up the growth of each minute. increase() would miss the damage that a server finds as it starts, because the
  # first scrape already includes it, and a restart may leave the counter at the same value.
  - alert: ConsulDiskKeepsFailing
    expr: |
      sum_over_time(sum by (job, instance) (
        (
          consul_storage_damage_found - last_over_time(consul_storage_damage_found[1h] offset 1m) >= 0
          unless on (job, instance) process_start_time_seconds > last_over_time(process_start_time_seconds[1h] offset 1m) + 2
        ) or consul_storage_damage_found
      )[1d:1m]) >= 3
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} has found damage on its disk {{ $value }} times within a day: replace the disk"}
  - alert: ConsulDamageNotRepaired
    expr: consul_raft_incomplete == 1
    for: 10m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} has lost Raft data that it cannot get back, and does not vote: run `consul operator diagnose`"}
  - alert: ConsulOverloaded
    expr: rate(consul_overload_refused[5m]) > 0
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} is overloaded and rejects {{ $labels.work }}: run `consul operator requests`"}
  - alert: ConsulDescriptorsRunOut
    expr: process_open_fds{job=~"consul.*"} / process_max_fds > 0.75
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"}
  # Agents without a TLS certificate report 0.
  - alert: ConsulCertificateExpires
    expr: consul_agent_tls_cert_expiry != 0 < 30 * 86400
    labels: {severity: warning}
    annotations: {summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"}
  - alert: ConsulCertificateNotRenewed
    expr: consul_enrollment_certificate_used > 0.75
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} cannot renew its certificate: run `consul operator diagnose` on that machine"}
  - alert: ConsulLocalSnapshotOverdue
    expr: consul_local_snapshots_overdue > 3600
    labels: {severity: warning}
    annotations: {summary: "The local snapshot of {{ $labels.instance }} is {{ $value | humanizeDuration }} overdue"}
  - alert: ConsulMeshAuthorityExpires
    expr: min by (job) (consul_mesh_active_signing_ca_expiry != 0) < 30 * 86400
    labels: {severity: critical}
    annotations: {summary: "The service mesh's signing CA in {{ $labels.job }} expires in {{ $value | humanizeDuration }}"}
  - alert: ConsulAuditEventsDropped
    expr: increase(consul_audit_dropped[10m]) > 0
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} cannot write its audit log, and is dropping events"}
- name: mesh
  rules:
  - alert: HighRequestLatency
    expr: histogram_quantile(0.95, rate(envoy_cluster_upstream_rq_time_bucket[5m])) > 1000
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "Requests through the Envoy at {{ $labels.instance }} take {{ $value | humanize }} ms"}
