import Logging
import Model
import ProconsulAuthentication
package import ProconsulAgentConfiguration
import ProconsulChecks
import ProconsulDNS
import ProconsulLocalAgent
import ProconsulTelemetry
import TransportSecurity

extension Agent {
  /// Throws what a start with this configuration would throw on any machine. Opens no socket and changes no file.
  ///
  /// - Returns: warnings about what cannot be checked here.
  package static func validate(_ configuration: RuntimeConfiguration) throws -> [String] {
    if let problem = configuration.startProblem { throw problem }
    try ConfiguredToken.validate(configuration.enrollment)
    try check(configuration)
    do throws(TLSError) {
      _ = try TransportSecurity(AgentTLSSettings(configuration))
    } catch {
      switch error {
      // The files may exist only where the agent runs, or be readable only for its user.
      case .authority(_, .system), .certificate(.file(.system)):
        return ["The TLS files were not checked, and the agent needs them to start: \(error)"]
      default: throw error
      }
    }
    return []
  }

  /// Passes the configuration to every part that can refuse it. A start does this before it opens the data directory.
  static func check(_ configuration: RuntimeConfiguration) throws {
    let directory = configuration.dataDirectory.isEmpty ? nil : configuration.dataDirectory
    try LocalAgent.validate(
      services: configuration.services, checks: configuration.checks,
      LocalAgentSettings(configuration, nodeID: configuration.nodeID, dataDirectory: directory),
      scripts: CheckEnvironment.Scripts(configuration), logger: LogOutput.logger("agent"))
    if !configuration.addresses.dns.isEmpty, configuration.ports.dns > 0 { try DNSSettings(configuration).validate() }
    try SocketPermissions.validate(configuration)
    if try !AgentWatches.definitions(configuration).isEmpty { _ = try configuration.localAccess(for: .watches) }
    if !configuration.disableRemoteExec { _ = try configuration.localAccess(for: .remoteExec) }
    guard configuration.isServer else { return }
    _ = try ServerSetup.initialConfigEntries(configuration)
    _ = try IntroductionAuthorizer.make(configuration)
  }
}
