import ConsulClient
import Model

/// `consul maint`: maintenance mode of a node or service.
enum MaintCommand {
  private static let enable = Flag.bool("enable", "Enable maintenance mode.")
  private static let disable = Flag.bool("disable", "Disable maintenance mode.")
  private static let reason = Flag.string("reason", "Reason shown to other operators; requires -enable.")
  private static let service = Flag.string("service", "Id of a service, instead of the whole node.")

  static var command: Command {
    Command(
      usage: "Usage: consul maint [options]",
      about: """
        Puts the agent's node, or one of its services, into maintenance mode, which excludes it from DNS and from the
        list of healthy instances.

            $ consul maint -enable -reason="new disks"
            $ consul maint -disable
            $ consul maint -enable -service=redis -reason="configuration"

        Without -enable or -disable, the command shows what is in maintenance mode on this agent.

        `consul catalog maint` is a separate kind of maintenance, which the servers store. Neither command lists or ends
        the maintenance of the other.
        """,
      clientFlags: ClientFlags.connection,
      flags: ClientFlags.tenancy + [enable.any, disable.any, reason.any, service.any],
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    let enables = invocation[enable]
    let changes = enables || invocation[disable]
    let id = invocation[service]
    guard !(enables && invocation[disable]) else {
      throw CommandFailure("-enable and -disable conflict: pass only one")
    }
    guard enables || invocation[reason].isEmpty else {
      throw CommandFailure("-reason explains why maintenance begins: use it with -enable")
    }
    guard changes || id.isEmpty else { throw CommandFailure("-service needs an action: add -enable or -disable") }
    let agent = try invocation.client().agent
    guard changes else {
      let checks = try await explaining("Error getting checks") { try await agent.healthChecks() }
      let report = report(checks)
      if !report.isEmpty { invocation.console.out(report) }
      await invocation.noteOtherScopes(isAboutAgent: true)
      return 0
    }
    try await invocation.requirePartitionOfAgent()
    let subject = id.isEmpty ? "node" : "service"
    try await explaining("Error \(enables ? "enabling" : "disabling") \(subject) maintenance") {
      try await agent.setMaintenance(enables, service: id.isEmpty ? nil : id, reason: invocation[reason])
    }
    let state = enables ? "enabled" : "disabled"
    invocation.console.out(
      id.isEmpty ? "Node maintenance is now \(state)" : "Service maintenance is now \(state) for \"\(id)\"")
    if !enables { await invocation.warnOfMaintenance(.central, node: nil, serviceID: id) }
    return 0
  }

  /// The maintenance checks of an agent: the node's first, then those of services by their ids.
  static func report(_ checks: [String: HealthCheck]) -> String {
    var blocks: [String] = []
    for (id, check) in checks.sorted(by: { $0.key < $1.key }) {
      if id == "_node_maintenance" {
        blocks.append(Lines.block(["Node:", "  Name:   \(check.node)", "  Reason: \(check.notes)"]))
      } else if id.hasPrefix("_service_maintenance:") {
        blocks.append(
          Lines.block([
            "Service:", "  ID:     \(ServiceName(check.serviceID, in: check.scope).label)", "  Reason: \(check.notes)",
          ]))
      }
    }
    return blocks.joined(separator: "\n")
  }
}
