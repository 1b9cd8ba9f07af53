import Model
import ProconsulHCL

/// Checks the consistency of a configuration. Stops at the first error; risky settings are returned as warnings.
enum Validation {
  static func check(
    _ configuration: RuntimeConfiguration, host: HostEnvironment
  ) throws(ConfigurationError) -> [String] {
    var warnings: [String] = []
    try checkLimits(configuration)
    try checkUserInterface(configuration)
    try checkIdentity(configuration, host, &warnings)
    try checkAddresses(configuration)
    try checkJoinEntries(configuration, &warnings)
    try checkEnrollment(configuration)
    try checkLocalSnapshots(configuration)
    try checkServerRole(configuration, &warnings)
    try checkSecurity(configuration, &warnings)
    try checkMesh(configuration)
    return warnings
  }

  // MARK: Numbers

  private static func checkLimits(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let multiplier = configuration.performance.raftMultiplier
    guard (1...10).contains(multiplier) else {
      throw .invalid("performance.raft_multiplier cannot be \(multiplier): choose a value from 1 to 10")
    }
    guard configuration.raft.protocolVersion == 3 else {
      throw .invalid(
        "raft_protocol version \(configuration.raft.protocolVersion) is not supported: remove the option, or set it to 3"
      )
    }
    let notNegative: [(String, Int)] = [
      ("autopilot.max_trailing_logs", configuration.autopilot.maxTrailingLogs),
      ("dns_config.udp_answer_limit", configuration.dns.udpAnswerLimit),
      ("dns_config.a_record_limit", configuration.dns.aRecordLimit),
      ("bootstrap_expect", configuration.bootstrapExpect),
    ]
    for (path, value) in notNegative where value < 0 {
      throw .invalid("\(path) cannot be \(value): choose 0 or more")
    }
    guard configuration.checkSettings.outputMaxSize > 0 else {
      throw .invalid(
        "check_output_max_size is below 1 byte: raise it, or set discard_check_output to keep no output")
    }
    guard configuration.cache.entryFetchRate > 0 else {
      throw .invalid(
        "cache.entry_fetch_rate must be above 0, but is \(configuration.cache.entryFetchRate)")
    }
    guard configuration.cache.entryFetchMaxBurst > 0 else {
      throw .invalid(
        "cache.entry_fetch_max_burst must be above 0, but is \(configuration.cache.entryFetchMaxBurst)")
    }
    guard configuration.serverRejoinAgeMax >= .hours(6) else {
      throw .invalid("server_rejoin_age_max is too short: choose 6h or more")
    }
  }

  // MARK: Web interface

  private static func checkUserInterface(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let ui = configuration.ui
    let written = configuration.settings.string("ui_config.content_path")
    guard written.isEmpty || written.isName(allowing: "-_/") else {
      throw .invalid("ui_config.content_path allows only letters, digits, -, _ and /, but is \"\(written)\"")
    }
    let isVersion = { (part: Substring) in
      part.count > 1 && part.hasPrefix("v") && part.dropFirst().allSatisfy(\.isNumber)
    }
    guard !ui.contentPath.split(separator: "/").contains(where: isVersion) else {
      throw .invalid(
        "ui_config.content_path could collide with the API: remove the version segment from \"\(written)\"")
    }
    if ui.enabled, !ui.directory.isEmpty {
      throw .invalid(
        "two web UIs are selected: keep ui_config.enabled (-ui) for the built-in one, or ui_config.dir (-ui-dir) for your own"
      )
    }
    let options = ui.metricsProviderOptionsJSON
    if !options.isEmpty, (try? HCL.parseJSON(options)) == nil || !options.contains("{") {
      throw .invalid(
        "ui_config.metrics_provider_options_json is not a JSON object: correct or remove it")
    }
    let base = ui.metricsProxy.baseURL
    if !base.isEmpty, !base.hasPrefix("http://"), !base.hasPrefix("https://") {
      throw .invalid("ui_config.metrics_proxy.base_url must start with http:// or https://")
    }
    for path in ui.metricsProxy.pathAllowlist where !path.hasPrefix("/") {
      throw .invalid("ui_config.metrics_proxy.path_allowlist: add a leading slash to \"\(path)\"")
    }
    for (name, url) in ui.dashboardURLTemplates where !url.hasPrefix("http://") && !url.hasPrefix("https://") {
      let shown = Redaction.hidden(inURLs: url)
      throw .invalid(
        "ui_config.dashboard_url_templates.\(name) must start with http:// or https://, but is \"\(shown)\"")
    }
  }

  // MARK: Identity

  private static func checkIdentity(
    _ configuration: RuntimeConfiguration, _ host: HostEnvironment, _ warnings: inout [String]
  ) throws(ConfigurationError) {
    let datacenter = configuration.datacenter
    guard !datacenter.isEmpty else { throw .invalid("datacenter cannot be empty") }
    guard datacenter.isName(allowing: "-_"), datacenter == datacenter.lowercased() else {
      throw .invalid(
        "datacenter allows only lower-case letters, digits, - and _, but is \"\(datacenter)\"")
    }
    if !configuration.isDevelopment {
      let directory = configuration.dataDirectory
      guard !directory.isEmpty else { throw .invalid("data_dir cannot be empty") }
      guard host.kind(directory) != .file else { throw .invalid("data_dir \"\(directory)\" is not a directory") }
    }
    guard !configuration.nodeName.isEmpty else { throw .invalid("node_name cannot be empty") }
    if let warning = configuration.nodeName.isEmpty ? nil : DNSLabel.warning("Node name", configuration.nodeName) {
      warnings.append(warning)
    }
    if let problem = MetadataRules.problem(StringMap(configuration.nodeMeta)) {
      throw .invalid("node_meta invalid: \(problem)")
    }
    guard configuration.settings.string("segment").isEmpty, configuration.settings.list("segments").isEmpty else {
      throw .invalid(
        "network segments are not supported: remove segment and segments. Admin partitions also separate gossip")
    }
    try checkTenancy(configuration)
  }

  // MARK: Addresses

  private static func checkAddresses(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let addresses = configuration.addresses
    guard !addresses.advertiseLAN.isUnspecified else {
      throw .invalid("other agents cannot connect to a wildcard address: set advertise_addr to an address of this host")
    }
    guard !addresses.advertiseWAN.isUnspecified else {
      throw .invalid(
        "other datacenters cannot connect to a wildcard address: set advertise_addr_wan to an address of this host")
    }
    for case .unix in addresses.dns {
      throw .invalid("DNS is not served on Unix sockets: set addresses.dns to an IP address")
    }
    for recursor in configuration.dns.recursors where recursor.hasPrefix("unix://") {
      throw .invalid("recursors must be network addresses, not Unix sockets: \(recursor)")
    }
    try checkDistinct(configuration)
  }

  /// No two listeners may share an address. Unix sockets are compared by path.
  private static func checkDistinct(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let addresses = configuration.addresses
    let ports = configuration.ports
    var users: [(name: String, addresses: [ListenAddress])] = [
      ("DNS", addresses.dns), ("HTTP", addresses.http), ("HTTPS", addresses.https), ("gRPC", addresses.grpc),
      ("gRPC TLS", addresses.grpcTLS), ("RPC Advertise", [.ip(addresses.advertiseLAN, port: ports.server)]),
      ("Serf Advertise LAN", [.ip(addresses.advertiseLAN, port: ports.serfLAN)]),
    ]
    if configuration.isServer, ports.serfWAN > 0 {
      users.append(("Serf Advertise WAN", [.ip(addresses.advertiseWAN, port: ports.serfWAN)]))
    }
    var taken: [ListenAddress: String] = [:]
    for (name, list) in users {
      for address in list {
        if let other = taken[address] {
          throw .invalid("\(name) address \(address) already configured for \(other)")
        }
        taken[address] = name
      }
    }
  }
}

private func checkTenancy(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
  let scope = Scope(partition: configuration.settings.string("partition"))
  if configuration.claimsEnterprise, !configuration.hasTenancy {
    throw .invalid("tenancy.claim_enterprise needs tenancy.enabled")
  }
  if scope.isDefault || !configuration.hasTenancy { return }
  if configuration.isServer { throw .invalid("servers are in the default partition: remove partition") }
  if let problem = scope.nameProblem { throw .invalid("partition: \(problem)") }
}
