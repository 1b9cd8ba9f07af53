import Model
import ProconsulOperator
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
