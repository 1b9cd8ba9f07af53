package import Model

/// The options of another agent, recovered from `DebugConfig` in its `GET /v1/agent/self`, and what this program makes of
/// them. Secrets are hidden there and some options are missing, so `consul validate` on the files can find more.
package struct ReportedConfiguration: Sendable {
  /// The options that differ from the defaults.
  package private(set) var values = SettingValues()
  private let isDevelopment: Bool

  /// Stands for a secret, in `DebugConfig` and in the options that need one to be valid.
  private static let hidden: Dynamic = "hidden"
  /// The blocks and options that the validity of others depends on.
  private static let foundation: Set<Substring> = [
    "advertise_addr", "advertise_addr_wan", "bind_addr", "data_dir", "datacenter", "node_name", "ports",
    "primary_datacenter", "server", "tls",
  ]

  package init(debugConfig: Dynamic) {
    isDevelopment = debugConfig["DevMode"]?.bool == true
    for setting in SettingTable.all where setting.traits.isDisjoint(with: [.secret, .unwritable]) {
      guard let name = setting.debugName else { continue }
      let shown = name.split(separator: ".").reduce(debugConfig) { $0[String($1)] ?? .null }
      if Self.isSet(shown, setting) { values[setting.path] = shown }
    }
    for (block, name) in [("grpc", "GRPC"), ("https", "HTTPS"), ("internal_rpc", "InternalRPC")] {
      // Before Consul 1.12, all interfaces share the settings at the top level.
      takeTLS(debugConfig["TLS"]?[name] ?? debugConfig, block: block)
    }
    if let segments = debugConfig["Segments"], !segments.isEmptyValue { values["segments"] = segments }
    // Its options are not shown in full, and the stored CA configuration is the one in force.
    values["connect.ca_provider"] = nil
    if values.bool("auto_config.enabled") { values["auto_config.intro_token"] = Self.hidden }
  }

  /// A server with nothing but this CA configuration, as `GET /v1/connect/ca/configuration` returns it.
  package init(caProvider: String, config: DynamicObject) {
    isDevelopment = true
    var config = DynamicObject(config.filter { !$0.value.isEmptyValue && $0.value != "" })
    for (name, value) in config where name.hasSuffix("TTL") {
      // The API also takes nanoseconds.
      if let number = value.int { config[name] = .string(GoDuration(nanoseconds: number).description) }
    }
    // The API may withhold Vault's token.
    let hasCredentials = config.contains { ["token", "authmethod", "auth_method"].contains($0.key.lowercased()) }
    if caProvider == "vault", !hasCredentials { config["Token"] = Self.hidden }
    // A secondary datacenter needs fewer options. Consul has already required the others of a primary one.
    values["primary_datacenter"] = "another"
    values["connect.ca_provider"] = .string(caProvider)
    values["connect.ca_config"] = .object(config)
  }

  /// Consul shows an unset option as its default or as the zero value of its type.
  private static func isSet(_ value: Dynamic, _ setting: Setting) -> Bool {
    if value == setting.defaultValue || value == hidden { return false }
    switch (setting.type, value) {
    case (.bool, .bool(let flag)): return flag || setting.defaultValue != nil
    case (.int, .int), (.double, .int), (.double, .double): return value != 0
    case (.string, .string(let text)): return !text.isEmpty
    case (.duration, .string(let text)):
      return GoDuration(text) != .zero && GoDuration(text) != setting.defaultValue?.string.flatMap { GoDuration($0) }
    case (.strings, .array(let elements)): return !elements.isEmpty
    case (.stringMap, .object(let members)): return !members.isEmpty
    default: return false
    }
  }

  private mutating func takeTLS(_ shown: Dynamic, block: String) {
    for (option, name) in [("ca_file", "CAFile"), ("ca_path", "CAPath"), ("cert_file", "CertFile")] {
      if let path = shown[name]?.string, !path.isEmpty { values["tls.\(block).\(option)"] = .string(path) }
    }
    if shown["VerifyOutgoing"]?.bool == true { values["tls.defaults.verify_outgoing"] = true }
    let suites = shown["CipherSuites"]?.array?.compactMap(\.string) ?? []
    if !suites.isEmpty { values["tls.\(block).tls_cipher_suites"] = .string(suites.joined(separator: ",")) }
  }

  /// Why an agent would not start with these options.
  package var errors: [String] {
    guard let first = error(values) else { return [] }
    // Validation stops at the first error, so each block is validated on its own as well.
    let blocks = Set(values.paths.map(Self.block)).subtracting(Self.foundation).sorted()
    let separate = blocks.compactMap { block in
      var part = SettingValues()
      for path in values.paths where Self.block(path) == block || Self.foundation.contains(Self.block(path)) {
        part[path] = values[path]
      }
      return error(part)
    }
    return ([first] + separate).flatMap(Self.messages).withoutDuplicates
  }

  /// The options that are set, but would have no effect.
  package var ineffective: [(path: String, reason: String)] {
    SettingTable.all.compactMap { setting in
      guard let value = values[setting.path], value != false else { return nil }
      if isDevelopment, value == DevelopmentMode.values[setting.path] { return nil }
      if case .unsupported(let reason) = setting.inert { return (setting.path, reason) }
      return setting.traits.contains(.enterprise) ? (setting.path, "it belongs to Consul Enterprise") : nil
    }
  }

  private static func block(_ path: String) -> Substring { path.prefix { $0 != "." } }

  private static func messages(_ error: ConfigurationError) -> [String] {
    if case .invalidValues(let messages) = error { return messages }
    return [error.description]
  }

  private func error(_ values: SettingValues) -> ConfigurationError? {
    var flags = AgentFlags()
    flags.isDevelopment = isDevelopment
    flags.values = values
    // The agent runs elsewhere, so nothing of this machine counts.
    let host = HostEnvironment(
      hostName: { "agent" }, interfaces: { [] }, kind: { _ in .directory },
      list: { (_) throws(ConfigurationError) in [] }, read: { (_) throws(ConfigurationError) in [] })
    do throws(ConfigurationError) {
      _ = try ConfigurationLoader(flags: flags, host: host).load()
      return nil
    } catch {
      return error
    }
  }
}
