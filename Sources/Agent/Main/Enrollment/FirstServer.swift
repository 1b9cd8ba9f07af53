import Basics
import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulEnrollment
import ProconsulGossip
import ProconsulKernel
import ProconsulServer
import ProconsulStore
import ProconsulTelemetry

/// Implements `-init`. All keys are first generated and written to one file. The later steps are idempotent, so if a
/// start is interrupted at any point, the next start completes it.
///
///     enrollment.json ─▶ Raft ─▶ restore, if any ─▶ enrollment and tokens in the state ─▶ management-token ─▶ enrollment.json
enum FirstServer {
  /// Returns the credentials for the first server of a new datacenter, or of a datacenter that is recovered from a
  /// backup.
  static func credentials(_ given: RuntimeConfiguration, _ loader: ConfigurationLoader, _ logger: Logger) async throws
    -> MachineCredentials
  {
    guard !DataDirectory.hasServerState(given) else {
      throw AgentError.configuration(
        """
        -init never replaces data, and \(given.dataDirectory) contains the state of a server. Start without -init \
        and adopt enrollment with `consul operator enrollment enable`, or use an empty data directory
        """)
    }
    if let problem = Machine.problem(withName: given.nodeName) { throw AgentError.configuration(problem) }
    _ = try DataDirectory.prepare(given)
    var founding = MachineCredentials.Founding()
    founding.managementToken = Secret(Identifier.random())
    let backup = given.enrollment.backup.isEmpty ? nil : try await RecoveryBackup.choose(given, logger)
    founding.backup = backup?.path ?? ""
    try await backup?.requireStoppedServers(given)
    var defaults = backup?.enrolled?.settings ?? secureSettings
    if backup?.hasNamespaces == true { defaults.hasTenancy = true }
    defaults.primaryDatacenter = ""
    var loader = loader
    loader.automatic = defaults.values
    let setup = HostSetup(try loader.load().configuration)
    founding.datacenter =
      try backup?.enrolled ?? EnrolledDatacenter(named: given.datacenter, .enforced, setup, now: WallClock.seconds)
    var credentials = MachineCredentials(given)
    credentials.serverDefaults = defaults
    credentials.founding = founding
    credentials.grant = Grant(
      for: credentials.machine(nodeID: ""), founding.datacenter, StateStore().current, setup, servers: [])
    // Validate before anything is written, so that the same command can run again once it is corrected.
    loader.automatic = credentials.values
    if let difference = credentials.difference(from: try loader.load().configuration) {
      throw AgentError.configuration(
        "according to the snapshot, this server is \(difference), but its configuration says otherwise")
    }
    if backup == nil {
      logger.info(
        """
        creating a new datacenter, because the data directory is empty. To replace a server of an existing datacenter, use a \
        join token instead of -init
        """, metadata: ["datacenter": "\(given.datacenter)"])
    }
    return credentials
  }

  /// Returns the credentials with which a server meets the other servers of a founding token, to create the datacenter.
  static func provisional(_ pending: MachineCredentials, _ token: FoundingToken, _ loader: ConfigurationLoader) throws
    -> MachineCredentials
  {
    var loader = loader
    loader.automatic.merge(secureSettings.values)
    let configuration = try loader.load().configuration
    guard configuration.primaryDatacenter == configuration.datacenter else {
      throw AgentError.configuration(
        "a founding token creates a datacenter that is not federated: remove primary_datacenter, and use cluster peering"
      )
    }
    var credentials = pending
    credentials.serverDefaults = secureSettings
    credentials.foundingToken = token
    credentials.grant = Grant(
      for: credentials.machine(nodeID: ""), token.datacenter, StateStore().current, HostSetup(configuration),
      servers: [])
    return credentials
  }

  private static var secureSettings: AutoConfigSettings {
    var acl = AutoConfigSettings.ACL()
    acl.enabled = true
    acl.defaultPolicy = "deny"
    acl.enableTokenPersistence = true
    var settings = AutoConfigSettings()
    settings.acl = acl
    return settings
  }
}
