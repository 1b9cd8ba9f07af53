import Model
import Testing

@testable import ProconsulCLI

/// What Envoy's admin port answers, in the form of its documentation (`envoy.admin.v3`).
struct EnvoyReportTests {
  private static func report(_ change: (inout [String: String]) -> Void = { _ in }) throws -> EnvoyReport {
    var texts = [
      "configuration": configuration, "clusters": clusters, "certificates": certificates,
      "statistics": #"""
      {"stats": [
        {"name": "cluster_manager.cds.update_rejected", "value": 0},
        {"name": "listener_manager.lds.update_rejected", "value": 0},
        {"name": "cluster.local_agent.upstream_cx_connect_fail", "value": 0},
        {"histograms": {"supported_quantiles": [0, 50]}}
      ]}
      """#,
    ]
    change(&texts)
    func answer(_ name: String) throws -> Dynamic { try Dynamic(json: Array((texts[name] ?? "null").utf8)) }
    return EnvoyReport(
      configuration: try answer("configuration"), clusters: try answer("clusters"),
      certificates: try answer("certificates"), statistics: try answer("statistics"))
  }

  private static let now = Timestamp(unixSeconds: 1_795_220_528)

  @Test("Upstreams are found in listeners and tables of routes")
  func upstreams() throws {
    let upstreams = try Self.report().upstreams
    #expect(
      upstreams == [
        EnvoyReport.Upstream(name: "db", clusters: ["db.default.dc1.internal.td.consul"]),
        EnvoyReport.Upstream(name: "lost", routes: "lost", hasRoutes: false),
        EnvoyReport.Upstream(
          name: "api", addresses: ["10.4.6.160", "240.0.0.3"],
          clusters: ["v1.api.default.dc1.internal.td.consul", "v2.api.default.dc1.internal.td.consul"], routes: "api"),
      ])
    #expect(
      TroubleshootCommands.list(upstreams).hasPrefix(
        """
        ==> Upstreams (explicit upstreams only) (2)
        db
        lost
        ==> Upstreams IPs (transparent proxy only) (1)
        [10.4.6.160 240.0.0.3] true map[v1.api.default.dc1.internal.td.consul v2.api.default.dc1.internal.td.consul]

        """))
  }

  @Test("An upstream that works passes all checks")
  func good() throws {
    let diagnosis = ProxyDiagnosis(of: .name("db"), in: try Self.report(), at: Self.now)
    #expect(!diagnosis.hasProblem)
    #expect(
      diagnosis.lines == [
        " ✓ Certificates are valid", " ✓ Envoy has 0 rejected configurations",
        " ✓ Envoy has detected 0 connection failure(s)", " ✓ Listener for upstream \"db\" found",
        " ✓ Route for upstream \"db\" found",
        " ✓ Cluster \"db.default.dc1.internal.td.consul\" for upstream \"db\" found",
        " ✓ Healthy endpoints for cluster \"db.default.dc1.internal.td.consul\" for upstream \"db\" found",
      ])
  }

  private static func problems(
    _ target: ProxyDiagnosis.Target, at time: Timestamp = now, _ change: (inout [String: String]) -> Void = { _ in }
  ) throws -> [String] {
    ProxyDiagnosis(of: target, in: try report(change), at: time).findings.filter { $0.status == .critical }.map(\.text)
  }

  @Test("What is missing on the way is named")
  func missing() throws {
    #expect(
      try Self.problems(.address("240.0.0.3")) == [
        "No healthy endpoints for cluster \"v1.api.default.dc1.internal.td.consul\" for upstream \"api\" found",
        "No cluster \"v2.api.default.dc1.internal.td.consul\" for upstream \"api\" found",
      ])
    #expect(try Self.problems(.name("lost")) == ["No route for upstream \"lost\" found"])
    #expect(try Self.problems(.name("api")) == ["No listener for upstream \"api\" found"])
    #expect(try Self.problems(.address("10.0.0.1")) == ["No listener for upstream \"10.0.0.1\" found"])
  }

  @Test("Expired certificates, refused configurations and failed connections are problems")
  func state() throws {
    let later = Timestamp(unixSeconds: 1_795_220_528 + 4 * 86400)
    #expect(try Self.problems(.name("db"), at: later) == ["Certificates are expired or not valid yet: 0b"])
    #expect(
      try Self.problems(.name("db")) {
        $0["statistics"] = #"""
          {"stats": [{"name": "listener_manager.lds.update_rejected", "value": 2},
            {"name": "cluster.db.upstream_cx_connect_fail", "value": 3}]}
          """#
      } == ["Envoy has 2 rejected configurations", "Envoy has detected 3 connection failure(s)"])
    #expect(try Self.report().refusals == ["no such filter"])
  }

  @Test("Answers without what we look for are no upstreams, and no failure")
  func empty() {
    for answer in [Dynamic.null, [], ["configs": [["dynamic_listeners": 1]]], ["configs": "x"]] {
      let report = EnvoyReport(configuration: answer, clusters: answer, certificates: answer, statistics: answer)
      #expect(report.upstreams.isEmpty)
      #expect(report.count("rejected") == 0)
      #expect(!report.hasHealthyEndpoints("db"))
    }
  }

  // MARK: - Answers

  private static let configuration = #"""
    {"configs": [
      {"@type": "type.googleapis.com/envoy.admin.v3.BootstrapConfigDump", "bootstrap": {"node": {"id": "web"}}},
      {"@type": "type.googleapis.com/envoy.admin.v3.ClustersConfigDump",
       "static_clusters": [{"cluster": {"name": "local_agent"}}],
       "dynamic_active_clusters": [
         {"version_info": "1", "cluster": {"name": "db.default.dc1.internal.td.consul", "cluster_type": {
           "name": "envoy.clusters.aggregate", "typed_config": {"clusters": ["failover-0~db", "failover-1~db"]}}}},
         {"version_info": "1", "cluster": {"name": "v1.api.default.dc1.internal.td.consul", "type": "EDS"}}]},
      {"@type": "type.googleapis.com/envoy.admin.v3.ListenersConfigDump", "dynamic_listeners": [
        {"name": "public_listener:0.0.0.0:21000", "active_state": {"listener": {
          "name": "public_listener:0.0.0.0:21000", "traffic_direction": "INBOUND",
          "filter_chains": [{"filters": [{"typed_config": {"cluster": "local_app"}}]}]}}},
        {"name": "db:127.0.0.1:5432", "active_state": {"listener": {
          "name": "db:127.0.0.1:5432", "traffic_direction": "OUTBOUND", "filter_chains": [{"filters": [
            {"name": "envoy.filters.network.tcp_proxy", "typed_config": {
              "stat_prefix": "upstream.db.default.default.dc1", "cluster": "db.default.dc1.internal.td.consul"}}]}]}}},
        {"name": "lost:127.0.0.1:9002", "active_state": {"listener": {
          "name": "lost:127.0.0.1:9002", "traffic_direction": "OUTBOUND", "filter_chains": [{"filters": [
            {"typed_config": {"rds": {"route_config_name": "lost", "config_source": {"ads": {}}}}}]}]}}},
        {"name": "outbound_listener:127.0.0.1:15001", "error_state": {"details": "no such filter"},
         "active_state": {"listener": {"name": "outbound_listener:127.0.0.1:15001", "traffic_direction": "OUTBOUND",
          "filter_chains": [{
            "filter_chain_match": {"prefix_ranges": [
              {"address_prefix": "10.4.6.160", "prefix_len": 32}, {"address_prefix": "240.0.0.3", "prefix_len": 32}]},
            "filters": [{"typed_config": {
              "stat_prefix": "upstream.api.default.default.dc1", "rds": {"route_config_name": "api"}}}]}],
          "default_filter_chain": {"filters": [{"typed_config": {"cluster": "original-destination"}}]}}}}]},
      {"@type": "type.googleapis.com/envoy.admin.v3.RoutesConfigDump", "dynamic_route_configs": [
        {"route_config": {"name": "api", "virtual_hosts": [{"name": "api", "domains": ["*"], "routes": [
          {"match": {"prefix": "/"}, "route": {"weighted_clusters": {"clusters": [
            {"name": "v1.api.default.dc1.internal.td.consul", "weight": 9000},
            {"name": "v2.api.default.dc1.internal.td.consul", "weight": 1000}]}}}]}]}}]}
    ]}
    """#

  private static let clusters = #"""
    {"cluster_statuses": [
      {"name": "failover-0~db", "host_statuses": [{"health_status": {"eds_health_status": "UNHEALTHY"}}]},
      {"name": "failover-1~db", "added_via_api": true, "host_statuses": [
        {"address": {"socket_address": {"address": "10.0.0.2", "port_value": 21000}},
         "stats": [{"name": "cx_connect_fail"}], "health_status": {"eds_health_status": "HEALTHY"}, "weight": 1}]},
      {"name": "v1.api.default.dc1.internal.td.consul", "host_statuses": [
        {"health_status": {"eds_health_status": "HEALTHY", "failed_outlier_check": true}}]}
    ]}
    """#

  private static let certificates = #"""
    {"certificates": [{
      "ca_cert": [{"path": "<inline>", "serial_number": "07", "valid_from": "2026-11-20T00:00:00Z",
        "expiration_time": "2036-11-20T00:00:00Z"}],
      "cert_chain": [{"path": "<inline>", "serial_number": "0b", "subject_alt_names": [{"uri": "spiffe://td/svc/web"}],
        "days_until_expiration": "2", "valid_from": "2026-11-20T23:00:00Z",
        "expiration_time": "2026-11-23T23:00:00Z"}]}]}
    """#
}
