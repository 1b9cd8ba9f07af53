import Model
import ProconsulLastGood
import ProconsulOperator
import ProconsulPeering
import ProconsulProxySpec
import ProconsulServer

/// What one agent could learn about its datacenter. A pure core that turns it into findings.
struct Examination {
  /// The report of a server, or of the examining agent.
  struct ServerReport: Sendable {
    var name: String
    /// The address of the server port; "" for a client agent.
    var address: String
    /// Nil if it did not respond.
    var vitals: ServerStats?
    /// Why it did not respond.
    var failure = ConnectionFailure.closed
    /// A lower bound, in seconds, on how far its clock is ahead of the examining agent's; negative if behind.
    var clockOffset = 0.0
  }

  var reports: [ServerReport] = []
  /// The LAN pool.
  var members: [ClusterMember] = []
  /// The client agents of the other partitions, by partition name. Empty on a client agent.
  var partitions: [String: [ClusterMember]] = [:]
  /// What the examining agent's queries for servers last returned.
  var discoveries: [ServerDiscovery.Report] = []
  var now = Timestamp()
  /// The proxies connected to the examining agent.
  var proxies: [ConnectedProxy] = []
  /// None if there is no leader, or the caller may not read them.
  var peerings: [Peering] = []
  /// The members of the WAN pool in other datacenters; none on a client agent.
  var remoteServers: [ClusterMember] = []
  /// By datacenter: why the last connection through mesh gateways failed.
  var gatewayProblems: [String: String] = [:]
  /// In the primary datacenter, its secondaries; in a secondary, that datacenter alone.
  var replicas: [Replica] = []
  /// The status of the last good answers; nil if the examining agent keeps none.
  var lastGood: AnswerKeeper.Status?
  /// The reason why the examining agent's DNS token finds nothing.
  var dnsProblem: String?
  /// What the agents have said about themselves in the roll call.
  var agentProblems: [AgentProblem] = []
  /// Whether the examining agent is enrolled.
  var isEnrolled = false

  var diagnosis: Diagnosis {
    // A second cluster explains the findings about consensus, so it comes first.
    let reported = reportedFindings
    let clusters = reported.filter { $0.check == "clusters" }
    let groups = [
      clusters, clusters.isEmpty ? consensus : consensus.map(deferringToClusters), agentFindings, lastGoodFindings,
      discovery, deadMembers,
      tenancyFindings, versions, upgradeFindings, disks, clocks, certificates,
      reported.filter { !["clusters", "certificates"].contains($0.check) }, unexaminedCatalog, tokens,
      descriptors, load, callers, throttles, proxyFindings, peeringFindings, federationFindings, replicationFindings,
    ]
    return Diagnosis(groups.flatMap(\.self))
  }

  /// The usual advice about missing voters would revive an abandoned cluster, or expel the servers of the other one.
  private func deferringToClusters(_ finding: Finding) -> Finding {
    guard ["leader", "quorum"].contains(finding.check), !finding.remedy.isEmpty else { return finding }
    var changed = finding
    changed.remedy = "Resolve the finding `clusters` first. Missing voters may be running in the other cluster."
    return changed
  }

  private var unexaminedCatalog: [Finding] {
    if measured.flatMap(\.vitals.findings).contains(where: { CatalogCheckup.checks.contains($0.check) }) { return [] }
    return [
      Finding(
        "catalog", .unknown, "The catalog was not examined, because there is no leader, or it runs an earlier release.",
        remedy: "If there is a leader, run `consul catalog doctor`.")
    ]
  }

  /// `problems`, or one passing finding if there are none.
  func report(_ check: String, _ problems: [Finding], otherwise text: String) -> [Finding] {
    problems.isEmpty ? [Finding(check, .passing, text)] : problems
  }

  func list(_ names: [String]) -> String { Finding.list(names.sorted()) }

  /// The commands that remove a failed member for good.
  func removal(flags: String = "") -> String {
    let leave = "`consul force-leave \(flags)-prune NAME`"
    guard isEnrolled else { return leave }
    return "`consul operator enrollment expel \(flags)NAME`, which revokes their credentials, and then \(leave)"
  }

  private var deadMembers: [Finding] {
    let failed = members.filter { $0.status == .failed }.map(\.name)
    let alive = "\(members.count { $0.status == .alive }) alive"
    if failed.isEmpty { return [Finding("members", .passing, "\(alive), none failed.")] }
    return [
      Finding(
        "members", .warning, "\(alive), \(failed.count) failed: \(list(failed)).",
        remedy:
          "Start them again, or remove them with \(removal()). If they are running, open their "
          + "gossip port (ports.serf_lan) for TCP and UDP.", downNodes: failed)
    ]
  }

  private var lastGoodFindings: [Finding] {
    guard let lastGood else { return [] }
    let kept = "last good answers (\(lastGood.answers), with \((lastGood.size + 1023) / 1024) KiB)"
    guard let outage = lastGood.outage else {
      return [Finding("last-good", .passing, "This agent keeps its \(kept) for an outage of the servers.")]
    }
    if lastGood.isReplaced {
      return [
        Finding(
          "last-good", .critical,
          "The servers belong to another cluster, which has started empty, so this agent serves its \(kept).",
          remedy: AgentProblem.Cause.otherCluster.remedy(isEnrolled: isEnrolled))
      ]
    }
    return [
      Finding(
        "last-good", .warning,
        "No server has answered for \(GoDuration.seconds(Int(outage.inSeconds))), so this agent serves its \(kept).",
        remedy: """
          Restore the connection to the servers, or restart them. Each answer is dropped \(lastGood.ageMax) after a \
          server last confirmed it.
          """)
    ]
  }

  private var versions: [Finding] {
    let servers = members.compactMap { ServerMember($0) }.filter { $0.status == .alive }
    let releases = Dictionary(grouping: servers, by: \.release).sorted { $0.key < $1.key }
    if releases.count <= 1 { return releases.map { Finding("versions", .passing, "All servers run \($0.key).") } }
    let groups = releases.map { "\($0) on \(list($1.map(\.name)))" }
    return [
      Finding(
        "versions", .warning, "The servers run different releases: \(groups.joined(separator: "; ")).",
        remedy:
          "Upgrade the other servers. Until then, writes that the oldest server would not understand are rejected.")
    ]
  }
}
