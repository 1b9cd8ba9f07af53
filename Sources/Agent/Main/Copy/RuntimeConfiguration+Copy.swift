import Model
import ProconsulAgentConfiguration

extension RuntimeConfiguration {
  /// The options and blocks that change what an agent answers. None of them names a file or another machine.
  private static let answering = [
    "datacenter", "node_name", "domain", "alt_domain", "dns_config.", "acl.enabled", "acl.enable_key_list_policy",
  ]

  /// A server in memory that answers like the agent with this `DebugConfig`.
  init(answeringLike debugConfig: Dynamic) throws(ConfigurationError) {
    let reported = ReportedConfiguration(debugConfig: debugConfig).values
    var flags = AgentFlags()
    flags.isDevelopment = true
    for path in reported.paths where Self.answering.contains(where: path.hasPrefix) {
      flags.values[path] = reported[path]
    }
    // Older releases show the policy at the top level. If neither place has it, the copy reveals too little, not too much.
    flags.values["acl.default_policy"] =
      (debugConfig["ACLResolverSettings"] ?? debugConfig)["ACLDefaultPolicy"] ?? "deny"
    flags.values["default_intention_policy"] = debugConfig["DefaultIntentionPolicy"]
    if let ttls = debugConfig["DNSServiceTTL"], ttls.object != nil { flags.values["dns_config.service_ttl"] = ttls }
    // The preflight check names the keys that would be rejected. They must not keep their neighbours from being compared.
    flags.values["disable_kv_key_validation"] = true
    flags.values["ui_config.enabled"] = false
    self = try ConfigurationLoader(flags: flags).load().configuration
  }
}
