import ProconsulStore
import Basics
import Model
package import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulEnrollment
import ProconsulKernel
import ProconsulLastGood
package import ProconsulOperator
import ProconsulPeering
import ProconsulProxyConfiguration
import ProconsulRPC
import ProconsulRaft
import ProconsulServer
import ProconsulSystem
import ProconsulTelemetry
import Synchronization
import TransportSecurity

extension Agent {
  package func diagnose(token: String, on loop: any EventLoop) -> EventLoopFuture<Diagnosis> {
    loop.makeFutureWithTask { [self] in
      async let peerings = peerings(in: .default, token: token, on: loop)
      async let ofOthers = pools.rollCall()
      async let ofThisAgent = ownProblems(triesConnecting: true)
      var reports = await examineOtherServers(token: token, on: loop)
      var own = try await NIOThreadPool.singleton.runIfActive { [self] in
        ServerStats(server, security, dataDirectory: configuration.dataDirectory, members, findings, token: token)
      }
      own.callers.refused = await refusedCallers()
      // Only the servers are in the gossip pools of all partitions.
      let relay = isServer ? nil : reports.first { $0.vitals?.tenancy?.partitionCount ?? 0 > 0 }
      var problems = await ofOthers
      if let relay {
        problems += (try? await cluster.backend.rollCall(at: relay.address, token: token, on: loop)) ?? []
      }
      let label = members.member(named: nodeName)?.label ?? nodeName
      problems += await ofThisAgent.map { AgentProblem($0.cause, agent: label, server: $0.server, detail: $0.detail) }
      if members.servers.contains(where: { $0.status == .alive && $0.software.format < .firstNumbered }),
        !(reports.compactMap(\.vitals) + [own]).flatMap(\.findings).contains(where: {
          CatalogCheckup.checks.contains($0.check)
        })
      {
        own.findings += await examineCatalog(token: token, on: loop)
      }
      reports.append(.init(name: nodeName, address: members.server(id: nodeID)?.rpcAddress ?? "", vitals: own))
      let serverStats = reports.compactMap(\.vitals)
      async let replicas = ReplicaReader(backend: cluster.backend, token: token, loop: loop)
        .replicas(of: members.datacenter, serverStats)
      let peered = Set(reports.flatMap { $0.vitals?.tenancy?.partitionsWithPeerings ?? [] })
      let ofPartitions = await withTaskGroup { group in
        for name in peered { group.addTask { await self.peerings(in: Scope(partition: name), token: token, on: loop) } }
        return await group.reduce([], +).sorted { ($0.partition, $0.name) < ($1.partition, $1.name) }
      }
      // The servers from before a recovery must stay down, and the recovered ones may never have known them.
      let lost = Set(members.otherServers.filter { $0.status == .failed }.map(\.name))
      return Examination(
        reports: reports.sorted { $0.name < $1.name }, members: members.members().filter { !lost.contains($0.name) },
        partitions: Dictionary(
          uniqueKeysWithValues: (server?.store.current.tables.partitions.dropFirst() ?? []).map {
            ($0.partition, members.members(ofPartition: $0))
          }),
        discoveries: pools.lanDiscovery.reports + pools.wanDiscovery.reports
          + (cluster.gateways?.discovery.reports ?? []), now: own.time, proxies: proxies,
        peerings: await peerings + ofPartitions,
        remoteServers: members.members(of: .wan).filter { $0.datacenter != members.datacenter },
        gatewayProblems: cluster.gateways?.dialer.problems ?? [:], replicas: await replicas, lastGood: lastGood?.status,
        dnsProblem: await dnsToken?.currentProblem, agentProblems: problems,
        isEnrolled: enrollment.current?.grant != nil
      ).diagnosis
    }
  }

  package var isSetBack: Bool { server?.isSetBack ?? false }

  package var reachesNoServer: Bool { cutOffProblem != nil }

  package func diagnoseOutage(token: String, on loop: any EventLoop) -> EventLoopFuture<Diagnosis> {
    guard isServer else {
      let problem = cutOffProblem ?? AgentProblem(.unreachable)
      let text = "\(problem.sentence(about: "this agent")) It cannot check your token, so nothing else was examined."
      let remedy = problem.cause.remedy(isEnrolled: enrollment.current?.grant != nil)
      return loop.makeSucceededFuture(Diagnosis([Finding("agents", .critical, text, remedy: remedy)]))
    }
    return loop.makeFutureWithTask { [self] in
      let own = Examination.ServerReport(
        name: nodeName, address: members.server(id: nodeID)?.rpcAddress ?? "",
        vitals: server.map { ServerStats(raftOf: $0) })
      let reports = await examineOtherServers(token: token, on: loop) + [own]
      let examination = Examination(
        reports: reports.sorted { $0.name < $1.name }, members: members.members(), now: WallClock.now())
      let limit = Finding(
        "servers", .warning, "\(nodeName) has damaged files, and resolves no token until it has a leader.",
        remedy: "Its log says more. For all other findings, run this command on another agent.")
      return Diagnosis([examination.leadership, limit])
    }
  }

  private func examineOtherServers(token: String, on loop: any EventLoop) async -> [Examination.ServerReport] {
    let servers = members.servers
    // A renamed or replaced server stays in gossip for a while, as failed.
    let taken = Set(servers.filter { $0.status == .alive }.map(\.rpcAddress))
    let others = servers.filter {
      $0.id != nodeID && ($0.status == .alive || ($0.status != .left && !taken.contains($0.rpcAddress)))
    }
    return await withTaskGroup { group in
      for other in others { group.addTask { await self.examine(other, token: token, on: loop) } }
      return await group.reduce(into: []) { $0.append($1) }
    }
  }

  /// For a leader that does not examine its catalog, such as Consul's. Empty if that fails, or would not cover all namespaces.
  private func examineCatalog(token: String, on loop: any EventLoop) async -> [Finding] {
    let reader = ReplicaReader(backend: cluster.backend, token: token, loop: loop)
    guard !configuration.hasTenancy, let nodes = try? await reader.query(NodeDetailsList(), in: "").get().value,
      let rights = try? requestAuthorizer(configuration).authorizer(for: token)
    else { return [] }
    let agents = members.members().filter { rights.allows(.nodeRead($0.name)) }
    let checkup = CatalogCheckup(
      nodes, members: agents.map { ($0.name, $0.status == .alive, $0.tags["id"], $0.tags["role"]) })
    let isFiltered = !rights.allows(.nodeReadAll) || !rights.allows(.serviceReadAll)
    return CatalogCheckup.summary(of: checkup.findings, isFiltered: isFiltered)
  }

  private func peerings(in scope: Scope, token: String, on loop: any EventLoop) async -> [Peering] {
    let reader = ReplicaReader(backend: cluster.backend, token: token, loop: loop, scope: scope, timeout: .seconds(1))
    return (try? await reader.query(PeeringList(), in: "").get())?.value.peerings ?? []
  }

  private func examine(_ server: ServerMember, token: String, on loop: any EventLoop) async -> Examination.ServerReport
  {
    var agent = Examination.ServerReport(name: server.name, address: server.rpcAddress)
    do {
      let asked = WallClock.now()
      let vitals = try await cluster.backend.vitals(of: server.rpcAddress, token: token, on: loop)
      // A correct clock shows a time between the request and the response.
      agent.clockOffset = vitals.time.since(min(max(vitals.time, asked), WallClock.now())).inSeconds
      agent.vitals = vitals
    } catch {
      agent.failure = (error as? RPCError)?.reason ?? ConnectionFailure(error)
    }
    return agent
  }
}

extension ServerStats {
  /// The statistics of this process. Accesses the file system, so it must not run on an event loop.
  init(
    _ server: ServerNode?, _ security: TransportSecurity, dataDirectory: String, _ members: MemberTable,
    _ board: FindingBoard, token: String
  ) {
    self = server.map { ServerStats(raftOf: $0) } ?? ServerStats()
    findings = board.all
    callers = board.callers.withLock { $0 }
    if let stall = server?.raft.longStall {
      stalledWork = stall.work.rawValue
      stalledFor = GoDuration(stall.duration).inSeconds
    }
    differingTables = server?.comparedState.differingTables ?? []
    disputedTables = server?.comparer.disputedTables ?? []
    if let (root, signing) = server?.authorityExpiry {
      rootExpiry = Timestamp(unixSeconds: root)
      // An intermediate may be short-lived by design.
      if server?.isIntermediateOverdue == true { signingExpiry = Timestamp(unixSeconds: signing) }
    }
    if let expiry = security.fileCertificateExpiry { certificateExpiry = Timestamp(unixSeconds: Int64(expiry)) }
    if let expiry = security.authorityExpiry { agentAuthorityExpiry = Timestamp(unixSeconds: Int64(expiry)) }
    if let disk = FileSystem.usage(at: dataDirectory) {
      diskBytes = disk.size
      diskBytesFree = disk.available
    }
    let process = ProcessStatus.read()
    descriptors = process.openDescriptors
    descriptorLimit = Int(exactly: process.descriptorLimit) ?? .max
    let registry = MetricsRegistry.shared
    let writes = registry.recent("raft.wal.write")
    diskWriteMean = writes.sum / Double(max(writes.count, 1))
    diskWriteMax = writes.maximum
    refusedRequests = registry.recent("overload.refused").count
    slowRequests = registry.recent("api.http.slow").count
    droppedAuditEvents = registry.recent("audit.dropped").count
    droppedLogLines = registry.recent("log.dropped").count
    if let server {
      certificateRefusal =
        security.refusal(by: security, datacenter: server.datacenter, now: Int(WallClock.seconds)) ?? ""
      blockedNodes = server.blockedRegistrations.nodes(in: server.store.current)
      busiest = server.callers.busiest(accessor: server.accessor)
      throttles = server.throttles.all
      primaryDatacenter = server.settings.primary?.name ?? ""
      secondaries = members.secondaries
      replicationFailures = server.replicationFailures
      tenancy = TenancyStatus(server.store.current.tables, throttled: server.throttledTenants)
    }
    if let server, server.isLeader {
      serversBehind = server.autopilotState.servers.filter(\.isBehind).map(\.observation)
        .map { members.server(id: $0.id)?.rpcAddress ?? $0.address }
      let keys = server.store.current.kvEntries(prefix: KubernetesControllers.folder).value
      findings += KubernetesControllers.findings(keys.map(\.value))
      let lacksRoot = server.settings.authority != nil && server.authorityExpiry == nil
      let authority = Finding(
        authority: server.examineAuthority(), lacksRoot: lacksRoot, leader: server.settings.member.name)
      findings += [authority].compactMap(\.self)
      let context = server.writeContext(token: token, in: .default)
      findings += FailingTraffic(context).findings
      findings += CatalogCheckup.findings(in: context) { partition in
        (partition.isDefault ? members.members() : members.members(ofPartition: partition))
          .map { ($0.name, $0.status == .alive, $0.tags["id"], $0.tags["role"]) }
      }
    }
    time = WallClock.now()
  }
}
