import Model
import ProconsulOperator
import ProconsulServer

// Findings about namespaces and partitions. A datacenter that uses neither has none of these findings.
extension Examination {
  var tenancyFindings: [Finding] {
    if statuses.isEmpty { return partitionFindings }
    return partitionFindings
      + report("namespaces", missingSettings + limits + orphans, otherwise: "No quota is used up.")
  }

  private var statuses: [TenancyStatus] { measured.compactMap(\.vitals.tenancy) }

  private var missingSettings: [Finding] {
    let lacking = members.filter { $0.status == .alive && $0.lacksTenancy }
    if lacking.isEmpty { return [] }
    return [
      Finding(
        "namespaces", lacking.allSatisfy { ServerMember($0) == nil } ? .warning : .critical,
        "Namespaces are in use, but these agents know only the default one: \(list(lacking.map(\.name))).",
        remedy: "Set tenancy.enabled on them, and restart them.")
    ]
  }

  private var limits: [Finding] {
    // Use the longest list, because only the leader knows about rejections due to the write rate.
    guard let reached = statuses.map(\.reachedLimits).max(by: { $0.count < $1.count }), !reached.isEmpty else {
      return []
    }
    return [
      Finding(
        "namespaces", .warning, "These quotas are used up, or nearly used up: \(list(reached)).",
        remedy:
          "Remove what is not needed, or raise the limit with `consul namespace update` or `consul partition update`.")
    ]
  }

  private var orphans: [Finding] {
    let names = Set(statuses.flatMap(\.orphans))
    if names.isEmpty { return [] }
    return [
      Finding(
        "namespaces", .warning,
        """
        The primary datacenter lacks these namespaces, but this datacenter still keeps their keys and instances: \
        \(list(Array(names))).
        """,
        remedy:
          """
          Recreate each namespace in the primary datacenter with `consul namespace restore` or `consul namespace \
          create`, or run `consul namespace delete NAME` in this datacenter.
          """
      )
    ]
  }

  private var partitionFindings: [Finding] {
    if partitions.isEmpty {
      let text = "The failed agents of other partitions are not listed. To include them, run this command on a server."
      return statuses.contains { $0.partitionCount > 0 } ? [Finding("partitions", .passing, text)] : []
    }
    let problems = partitions.sorted { $0.key < $1.key }.compactMap { name, members -> Finding? in
      let failed = members.filter { $0.status == .failed }.map(\.name)
      if failed.isEmpty { return nil }
      return Finding(
        "partitions", .warning,
        "In partition \(name), \(failed.count) of \(members.count) agents have failed: \(list(failed)).",
        remedy:
          "Start them again, or remove them with \(removal(flags: "-partition \(name) ")). If they are running, "
          + "open the gossip port between them and the servers.")
    }
    return report("partitions", problems, otherwise: "No agent has failed in \(list(Array(partitions.keys))).")
  }

}
