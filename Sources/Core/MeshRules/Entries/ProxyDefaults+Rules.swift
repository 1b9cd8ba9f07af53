import Model

extension ProxyDefaults: EntryRules {
  mutating func normalize() {
    if name.isEmpty { common.name = "global" }
    `protocol` =
      switch config["protocol"] {
      case .string(let text)?: text
      case .array?, .object?, .null?, nil: ""
      case let number?: number.plainText
      }
  }

  func validate() throws(ConfigEntryError) {
    try require(
      name == "global", "there is a single proxy-defaults entry; name it \"global\" instead of \(name.goQuoted)")
    try checkMeta()
    try accessLogs.check()
    let problems = EnvoyExtensionRules.problems(envoyExtensions)
    if !problems.isEmpty { throw ConfigEntryError(list: problems) }
    if let failoverPolicy {
      try require(
        ["", "sequential", "order-by-locality"].contains(failoverPolicy.mode),
        "unknown FailoverPolicy.Mode; use sequential or order-by-locality")
    }
    try checkLocalityPreference(prioritizeByLocality)
    try checkMutualTLSMode(mutualTLSMode)
  }
}

func checkLocalityPreference(_ preference: LocalityPreference?) throws(ConfigEntryError) {
  let mode = preference?.mode ?? ""
  try require(
    ["", "none", "failover"].contains(mode), "unknown PrioritizeByLocality.Mode \(mode.goQuoted); use failover or none")
}

extension AccessLogsConfig {
  fileprivate func check() throws(ConfigEntryError) {
    switch knownType {
    case .stdout, .stderr:
      try require(path.isEmpty, "AccessLogs.Path has no effect with this Type; remove it, or set Type to file")
    case .file: try require(!path.isEmpty, "AccessLogs.Type is file, but Path is missing; name the file to write")
    case nil: throw ConfigEntryError("unknown AccessLogs.Type \(type.goQuoted); use stdout, stderr or file")
    }
    try require(jsonFormat.isEmpty || textFormat.isEmpty, "AccessLogs sets both JSONFormat and TextFormat; keep one")
    if !jsonFormat.isEmpty { try checkJSONFormat() }
  }

  private func checkJSONFormat() throws(ConfigEntryError) {
    let format: Dynamic
    do throws(JSONError) {
      format = try Dynamic(json: Array(jsonFormat.utf8))
    } catch {
      throw ConfigEntryError("AccessLogs.JSONFormat is not valid JSON: \(error.description)")
    }
    switch format {
    case .object, .null: return
    default: throw ConfigEntryError("AccessLogs.JSONFormat must be a JSON object, not \(format.typeName)")
    }
  }
}
