import Model
import ProconsulFederation
import ProconsulServer

// Other datacenters, as the examining server sees them.

extension Examination {
  var federationFindings: [Finding] {
    let servers = Dictionary(grouping: remoteServers.filter { $0.status != .left }, by: \.datacenter)
    let names = Set(servers.keys).union(gatewayProblems.keys).sorted()
    if names.isEmpty { return [] }
    let problems = names.compactMap { problem(in: $0, servers[$0] ?? []) }
    return report("federation", problems, otherwise: "Federated with \(list(names)).")
  }

  private func problem(in datacenter: String, _ servers: [ClusterMember]) -> Finding? {
    let failed = servers.filter { $0.status == .failed }.map(\.name)
    let isCutOff = failed.count == servers.count
    guard isCutOff || !failed.isEmpty else { return nil }
    let fact = isCutOff ? "No server of \(datacenter) answers" : "Failed in \(datacenter): \(list(failed))"
    guard let reason = gatewayProblems[datacenter] else {
      return Finding(
        "federation", .warning, "\(fact).",
        remedy: "Start them again, or remove them with `consul force-leave -wan -prune NAME`. If they are running, "
          + "open ports.serf_wan and ports.server between the datacenters.")
    }
    return Finding(
      "federation", .warning, "\(fact). The last attempt was for \(reason).",
      remedy: "Both datacenters need a running mesh gateway that was registered with -expose-servers, "
        + "and each must reach the other's WAN address.")
  }
}

extension Examination {
  /// A secondary datacenter, compared with its primary.
  struct Replica: Sendable {
    var name: String
    var primary: String
    /// The objects that have not arrived, or have not been deleted.
    var behind: [ReplicatedObjects.Name] = []
    /// What its leader reports about its own attempts.
    var failures: [String] = []
    /// Why one of the two datacenters could not be read.
    var readFailure: String?
    /// Whether the token may not read all replicated objects in both.
    var isPartial = false
  }

  var replicationFindings: [Finding] {
    guard let primary = replicas.first?.primary else { return [] }
    let partial = replicas.filter(\.isPartial).map(\.name)
    let limit = partial.isEmpty ? "" : " This token could compare only a part of \(list(partial))."
    return report(
      "replication", replicas.compactMap(problem(of:)),
      otherwise:
        "The ACLs, intentions, config entries and mesh root of \(primary) have reached \(list(replicas.map(\.name)))."
        + limit)
  }

  private func problem(of replica: Replica) -> Finding? {
    let reasons = replica.failures.map { " Its leader reports: \($0)." }.joined()
    let remedy =
      "The log of the leader of \(replica.name) says why. Check the WAN and acl.tokens.replication. If a server there "
      + "runs an older release, upgrade it, or delete what it does not support."
    if !replica.behind.isEmpty {
      // An older release may have dropped fields of a config entry that it did replicate.
      let concernsAccess = replica.behind.contains { $0.kind != .configEntry }
      let fact = concernsAccess ? "has stopped replicating from" : "differs from"
      return Finding(
        "replication", concernsAccess ? .critical : .warning,
        "\(replica.name) \(fact) \(replica.primary). Out of date: \(list(replica.behind.map(\.description)))."
          + reasons,
        remedy: remedy)
    }
    if !reasons.isEmpty {
      return Finding(
        "replication", .critical, "\(replica.name) has stopped replicating from \(replica.primary)." + reasons,
        remedy: remedy)
    }
    return replica.readFailure.map {
      Finding(
        "replication", .warning, "\(replica.name) could not be compared with \(replica.primary): \($0).",
        remedy: "Check that both datacenters have a leader, and that their servers reach each other.")
    }
  }
}
