package import Model

/// A configuration and its warnings.
package struct LoadedConfiguration: Sendable, Equatable {
  package var configuration: RuntimeConfiguration
  /// In display order.
  package var warnings: [String]
}

/// Loads the configuration of an agent from all its sources.
///
/// Later sources take precedence: defaults, development mode, settings from the servers, files and directories in command-line
/// order, fragments (`-hcl`), flags. Lists are appended, maps are merged by key.
package struct ConfigurationLoader: Sendable {
  package let flags: AgentFlags
  /// Settings from the servers (`auto_config`, enrollment), which apply where no other source sets a value.
  package var automatic = SettingValues()
  private let host: HostEnvironment

  package init(flags: AgentFlags, host: HostEnvironment = .thisHost) {
    self.flags = flags
    self.host = host
  }

  /// Reads all sources and validates the result. A reload calls this again.
  ///
  /// - Throws: `ConfigurationError` for the first invalid source, or for contradictory settings.
  package func load() throws(ConfigurationError) -> LoadedConfiguration {
    let format = try format()
    var files = ConfigurationFiles(host: host, format: format)
    for path in flags.configPaths { try files.add(path) }
    let fragments = flags.fragments.enumerated().map { index, text in
      ConfigurationSource(name: "flags-\(index).hcl", format: .hcl, bytes: Array(text.utf8))
    }
    let sources =
      try (files.sources + fragments).map { (source) throws(ConfigurationError) in try source.settings() }
      + [SourceSettings(flags.values)]
    var values = SettingTable.defaults
    if flags.isDevelopment { values.merge(DevelopmentMode.values) }
    let (fromServers, refusals) = automatic.withoutJoinQueries
    values.merge(fromServers)
    values.merge(sources.map(\.implied) + sources.map(\.values))
    let warnings = files.warnings + refusals + sources.flatMap(\.warnings)
    var builder = RuntimeBuilder(values, isDevelopment: flags.isDevelopment, host: host)
    builder.knowsServerSettings = !automatic.paths.isEmpty
    let configuration = try builder.build(sourcePaths: flags.configPaths)
    return LoadedConfiguration(configuration: configuration, warnings: warnings + builder.warnings)
  }

  private func format() throws(ConfigurationError) -> ConfigurationFormat? {
    guard let text = flags.configFormat, !text.isEmpty else { return nil }
    guard let format = ConfigurationFormat(rawValue: text) else { throw .unknownFormat }
    return format
  }

  /// The service definitions in files and directories, for `consul services register` and `deregister`. Everything else is
  /// ignored.
  package static func services(
    in paths: [String], host: HostEnvironment = .thisHost
  ) throws(ConfigurationError) -> [(definition: ServiceDefinition, block: Dynamic)] {
    var result: [(definition: ServiceDefinition, block: Dynamic)] = []
    for path in paths {
      var files = ConfigurationFiles(host: host, format: nil)
      try files.add(path)
      for source in files.sources {
        let values = try source.serviceSettings().values
        for block in values.list("service") + values.list("services") {
          do throws(DecodingError) {
            result.append((try ServiceDefinition(configuration: block.object ?? DynamicObject()), block))
          } catch {
            throw .source(source.name, .invalid(error.description))
          }
        }
      }
    }
    return result
  }
}
