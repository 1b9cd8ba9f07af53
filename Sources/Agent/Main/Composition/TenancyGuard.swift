import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulLocalAgent
import ProconsulServer
import ProconsulStore

/// Prevents `tenancy.enabled` from being omitted by accident. A marker file in the data directory records that the
/// agent depends on the setting.
struct TenancyGuard: Sendable {
  private static let interval = Duration.seconds(1)

  private let path: String?
  private let isEnabled: Bool
  private let isInPartition: Bool

  /// - Throws: if the agent had namespaces or a partition when it last ran, and lacks the setting now.
  init(_ configuration: RuntimeConfiguration, dataDirectory: String?) throws(AgentError) {
    path = dataDirectory.map { "\($0)/tenancy-in-use" }
    isEnabled = configuration.hasTenancy
    isInPartition = !configuration.scope.isDefault
    guard !isEnabled, let path, try SmallFile.read(path) != nil else { return }
    throw .configuration(
      """
      this agent has used namespaces or partitions, but tenancy.enabled is not set: set it again. If you intend to \
      run without them, delete \(path)
      """)
  }

  /// Keeps the marker file up to date until the task is cancelled, and then updates it one last time.
  func follow(_ local: LocalAgent, _ server: ServerNode?, _ logger: Logger) async {
    var recorded: Bool?
    while true {
      let isLastRound = Task.isCancelled
      let isInUse = isInPartition || local.hasServicesInNamespaces || server?.store.current.tables.hasNamespaces == true
      // A server without a leader may not have replayed its log yet.
      if isInUse != recorded, isInUse || server?.answersStaleReads != false {
        recorded = isInUse
        await Agent.offLoops { record(isInUse, logger) }
      }
      if isLastRound || (!isEnabled && server == nil) { return }
      try? await Task.sleep(for: Self.interval)
    }
  }

  private func record(_ isInUse: Bool, _ logger: Logger) {
    guard isEnabled else {
      if isInUse {
        logger.error(
          "the datacenter has namespaces, but this server cannot serve them: set tenancy.enabled, and restart it")
      }
      return
    }
    guard let path else { return }
    guard isInUse else { return SmallFile.remove(path) }
    do { try SmallFile.replace(path, with: "This agent needs tenancy.enabled.\n") } catch {
      logger.warning(
        "cannot record in the data directory that this agent uses namespaces", metadata: ["error": "\(error)"])
    }
  }
}
