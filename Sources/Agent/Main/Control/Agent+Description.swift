package import Model
import ProconsulAgentConfiguration
import ProconsulGossip
import ProconsulHTTPAPI
import ProconsulLocalAgent
import ProconsulRaft
import ProconsulServer
import ProconsulSystem

// `/v1/agent/self`: configuration, statistics and coordinate of the agent.
extension Agent {
  package func describe(_ writer: inout JSONWriter) {
    let it = configuration
    writer.beginObject()
    writer.member("Config")
    write(
      [
        ("Datacenter", .string(it.datacenter)), ("PrimaryDatacenter", .string(it.primaryDatacenter)),
        ("NodeName", .string(it.nodeName)), ("NodeID", .string(nodeID)), ("Revision", .string(Commit.revision)),
        ("Server", .bool(it.isServer)), ("Version", .string(Release.version + (it.claimsEnterprise ? "+ent" : ""))),
        ("BuildDate", .string(Commit.date)),
      ] + (it.hasTenancy ? [("Partition", .string(it.scope.partition))] : []), &writer)
    writer.member("DebugConfig")
    Dynamic.object(it.debugConfiguration(nodeID: nodeID, version: Release.version)).encodeJSON(&writer, [])
    if !it.disableCoordinates {
      writer.member("Coord")
      ownCoordinate.encodeJSON(&writer)
    }
    writer.member("Member")
    AgentMember(ownMember).encodeJSON(&writer)
    writer.member("Stats")
    writer.beginObject()
    for (section, entries) in statistics {
      writer.member(section)
      write(entries.map { ($0.0, .string($0.1)) }, &writer)
    }
    writer.endObject()
    writer.member("Meta")
    it.shownNodeMeta.encodeJSON(&writer, [])
    describeProxies(it, &writer)
    writer.endObject()
  }

  private func write(_ members: [(String, Dynamic)], _ writer: inout JSONWriter) {
    writer.beginObject()
    for (name, value) in members {
      writer.member(name)
      value.encodeJSON(&writer, [])
    }
    writer.endObject()
  }

  /// The network coordinate of this node; the origin without measurements.
  private var ownCoordinate: Coordinate {
    if let measured = pools.lan?.coordinate { return measured }
    var coordinate = Coordinate()
    coordinate.vec = [Double](repeating: 0, count: 8)
    coordinate.error = 1.5
    coordinate.height = 1e-5
    return coordinate
  }

  private func describeProxies(_ it: RuntimeConfiguration, _ writer: inout JSONWriter) {
    guard it.isServer || it.ports.grpc > 0 || it.ports.grpcTLS > 0 else { return }
    writer.member("xDS")
    let envoys: Dynamic = ["envoy": .array(SupportedEnvoys.announced.map { .string($0) })]
    write(
      [
        ("SupportedProxies", envoys),
        ("Port", .int(Int64(it.ports.grpcTLS > 0 ? it.ports.grpcTLS : it.ports.grpc))),
        ("Ports", ["Plaintext": .int(Int64(it.ports.grpc)), "TLS": .int(Int64(it.ports.grpcTLS))]),
      ], &writer)
  }

  // MARK: Statistics

  private var statistics: [(String, [(String, String)])] {
    var sections = [("agent", agentStatistics), ("build", buildStatistics), ("consul", clusterStatistics)]
    if let server { sections.append(("raft", raftStatistics(server.raft.currentStatus))) }
    sections.append(("runtime", runtimeStatistics))
    if let lan = pools.lan { sections.append(("serf_lan", lan.statisticsTable.map { ($0.name, $0.value) })) }
    if let wan = pools.wan { sections.append(("serf_wan", wan.statisticsTable.map { ($0.name, $0.value) })) }
    return sections
  }

  private var agentStatistics: [(String, String)] {
    let checks = local.inAllNamespaces.flatMap { $0.checks() }
    let ttls = checks.filter { $0.type == "ttl" }.count
    return [
      ("check_monitors", String(checks.filter { $0.type == "script" }.count)), ("check_ttls", String(ttls)),
      ("checks", String(checks.count)), ("services", String(local.inAllNamespaces.flatMap { $0.services() }.count)),
    ]
  }

  private var buildStatistics: [(String, String)] {
    [
      ("prerelease", ""), ("revision", Commit.revision), ("version", Release.version), ("version_metadata", ""),
    ]
  }

  private var clusterStatistics: [(String, String)] {
    let it = configuration
    guard let server else {
      return [
        ("acl", it.acl.enabled ? "enabled" : "disabled"),
        ("known_servers", String(members.servers.count { $0.status == .alive })), ("server", "false"),
      ]
    }
    return [
      ("acl", it.acl.enabled ? "enabled" : "disabled"), ("bootstrap", String(it.bootstrap)),
      ("known_datacenters", String(max(members.datacenters.count, 1))), ("leader", String(server.isLeader)),
      ("leader_addr", server.leaderAddress), ("server", "true"),
    ]
  }

  private var runtimeStatistics: [(String, String)] {
    let cores = String(HostMachine.processorCount)
    let usable = String(HostMachine.usableProcessors)
    #if arch(x86_64)
      let architecture = "amd64"
    #else
      let architecture = "arm64"
    #endif
    return [
      ("arch", architecture), ("cpu_count", cores), ("goroutines", "0"), ("max_procs", usable),
      ("os", SystemInterface.operatingSystem),
      ("version", "swift"),
    ]
  }
}
