import ProconsulAgent
import ProconsulAgentConfiguration

/// `consul validate`: checks a configuration.
enum ValidateCommand {
  private static let format = Flag.string(
    "config-format", "Format of all files, hcl or json, regardless of their extension.")
  private static let quiet = Flag.bool("quiet", "Print nothing if the configuration is valid.")

  static var command: Command {
    Command(
      usage: "Usage: consul validate [options] FILE_OR_DIRECTORY...",
      about: """
        Checks whether the given configuration files and directories, merged, are a valid agent configuration. The exit
        code is 0 if they are. It refuses whatever a start with these files and no further flags refuses, except for what
        depends on the machine, such as ports in use or missing files.

            $ consul validate /etc/consul.d
        """,
      flags: [format.any, quiet.any]
    ) { invocation in
      guard !invocation.arguments.isEmpty else {
        throw CommandFailure("Nothing to validate: pass configuration files or directories")
      }
      var flags = AgentFlags()
      flags.configPaths = invocation.arguments
      flags.configFormat = invocation[format].isEmpty ? nil : invocation[format]
      let loaded: LoadedConfiguration
      do throws(ConfigurationError) {
        loaded = try ConfigurationLoader(flags: flags).load()
      } catch {
        if case .unknownFormat = error { throw CommandFailure(error.description) }
        throw CommandFailure("Config validation failed: \(error)")
      }
      let unchecked: [String]
      do {
        unchecked = try Agent.validate(loaded.configuration)
      } catch {
        throw CommandFailure("Config validation failed", because: error)
      }
      guard !invocation[quiet] else { return 0 }
      for warning in loaded.warnings + unchecked { invocation.console.err(warning) }
      invocation.console.out("Configuration is valid!")
      return 0
    }
  }
}
