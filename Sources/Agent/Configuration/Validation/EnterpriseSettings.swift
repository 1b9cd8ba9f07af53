import Model

/// Options of Consul Enterprise: accepted, with a warning.
enum EnterpriseSettings {
  /// The name in the warning and the paths that trigger it, in the order of the warnings.
  private static let names: [(shown: String, paths: [String])] = [
    ("acl.msp_disable_bootstrap", ["acl.msp_disable_bootstrap"]),
    ("acl.tokens.managed_service_provider", ["acl.tokens.managed_service_provider"]),

    ("audit", ["audit.enabled", "audit.rpc_enabled"]),
    ("license_path", ["license_path"]),
    ("reporting.license.enabled", ["reporting.license.enabled"]),
    ("reporting.snapshot_retention_time", ["reporting.snapshot_retention_time"]),
  ]

  private static let ignoredPartition =
    "\"partition\" has no effect without tenancy.enabled, so this agent is in the default partition"

  static func warnings(_ values: SettingValues) -> [String] {
    // The audit log does work, given a sink.
    names.filter { $0.paths.contains { values[$0] != nil } && ($0.shown != "audit" || values["audit.sink"] == nil) }
      .map { "\"\($0.shown)\" is not supported and has no effect: remove it" }
      + (values["partition"] != nil && !values.hasTenancy ? [ignoredPartition] : [])
  }
}

extension SettingValues {
  /// Whether tenancy is enabled. With `auto_config` the servers supply `tenancy.enabled`, but the agent has to name its
  /// partition in the request for it, so a configured partition counts too.
  var hasTenancy: Bool {
    bool("tenancy.enabled")
      || (bool("auto_config.enabled") && !Scope(partition: self["partition"]?.string ?? "").isDefault)
  }
}
