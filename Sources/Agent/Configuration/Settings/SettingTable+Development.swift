import Model

// Options for development and tests, not for production. Consul's test harness writes some of them into the configuration of
// every server that it starts.
extension SettingTable {
  static let development: [Setting] = [
    Setting("version", .string, inert: .ownBuild, "Version for the agent to report."),
    Setting("version_prerelease", .string, inert: .ownBuild, "Pre-release identifier of the version."),
    Setting("version_metadata", .string, inert: .ownBuild, "Build metadata of the version."),
    Setting("revision", .string, inert: .ownBuild, "Commit for the agent to report."),
    Setting("build_date", .string, inert: .ownBuild, "Build time for the agent to report."),
    Setting(
      "ae_interval", .duration, default: "1m", debug: "AEInterval",
      """
      Anti-entropy interval: how often an agent syncs its services and checks with the catalog. Clusters of more \
      than 128 nodes use a longer interval.
      """
    ),
    Setting(
      "check_deregister_interval_min", .duration, default: "1m", debug: "CheckDeregisterIntervalMin",
      "Smallest value that a check can use for deregister_critical_service_after."),
    Setting(
      "check_reap_interval", .duration, default: "30s",
      inert: .unnecessary("services are deregistered as soon as their timeout expires"),
      debug: "CheckReapInterval", "How often to check for critical services to deregister."),
    Setting(
      "sync_coordinate_interval_min", .duration, default: "15s", debug: "SyncCoordinateIntervalMin",
      "Minimum interval between network coordinate updates of an agent."),
    Setting(
      "sync_coordinate_rate_target", .double, default: 64, debug: "SyncCoordinateRateTarget",
      "Target rate of network coordinate updates in a datacenter, per second."),
    Setting(
      "segment_limit", .int, default: 64, inert: .noSegments, debug: "SegmentLimit",
      "Maximum number of network segments."
    ),
    Setting(
      "segment_name_limit", .int, default: 64, inert: .noSegments, debug: "SegmentNameLimit",
      "Maximum length of network segment names."),
    Setting(
      "acl.disabled_ttl", .duration, inert: .unnecessary("agents use their own configuration"),
      "How often a client checks whether ACLs are disabled."),
    Setting("ports.proxy_min_port", .int, inert: .noProxyPorts, "First port for proxies run by the agent."),
    Setting("ports.proxy_max_port", .int, inert: .noProxyPorts, "Last port for proxies run by the agent."),
  ]
}

extension Inert {
  fileprivate static let ownBuild = unnecessary("the agent reports its own build")
  fileprivate static let noSegments = unnecessary("network segments are not supported")
  fileprivate static let noProxyPorts = unnecessary("managed proxies take their ports from the range for sidecars")
}
