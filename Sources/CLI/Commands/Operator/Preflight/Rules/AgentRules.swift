import Model
import ProconsulAgentConfiguration

/// The configuration of the agent that was asked, judged by the agent's own validation.
enum AgentRules {
  /// Agents forward no larger request to the leader.
  private static let requestBytesMax = 64 << 20

  /// - Parameter agent: the response of `GET /v1/agent/self`.
  static func findings(_ agent: Dynamic) -> [Finding] {
    let name = agent["Config"]?["NodeName"]?.string ?? ""
    var findings: [Finding] = []
    func add(_ status: Finding.Status, _ text: String, remedy: String) {
      findings.append(Finding(status, .agent, text, remedy: remedy, item: name))
    }
    guard let shown = agent["DebugConfig"], shown.object != nil else {
      add(.unknown, "The agent does not show its configuration.", remedy: "Run \"proconsul validate\" on its files.")
      return findings
    }
    if shown["VersionMetadata"]?.string?.hasPrefix("ent") == true { findings.append(EditionRules.enterprise()) }
    let configuration = ReportedConfiguration(debugConfig: shown)
    for error in configuration.errors {
      add(
        .critical, "Proconsul would not start with this configuration: \(error)",
        remedy: "Change it for Proconsul, on every agent that has it.")
    }
    for (path, reason) in configuration.ineffective {
      add(.warning, "\(path) would have no effect: \(reason).", remedy: "Remove it, if you can do without it.")
    }
    let values = configuration.values
    if !values.bool("server"), values.bool("leave_on_terminate") {
      add(
        .warning, "A client agent leaves the datacenter when it stops, and its services disappear until it returns.",
        remedy: "Set leave_on_terminate = false on client agents before you migrate them.")
    }
    let peers = agent["Stats"]?["serf_lan"]?["members"]?.string.flatMap { Int($0) } ?? 0
    if values.bool("server"), !values.bool("bootstrap"), peers > 1, values.list("retry_join").isEmpty {
      add(
        .warning, "A server has no retry_join, so its replacement may not find the others.",
        remedy: "List all servers in retry_join.")
    }
    for path in ["limits.kv_max_value_size", "limits.txn_max_req_len"] where values.int(path) > requestBytesMax {
      add(
        .warning, "\(path) is above 64 MiB, the largest request that agents forward.",
        remedy: "Make sure that no program writes that much at once.")
    }
    return findings
  }
}
