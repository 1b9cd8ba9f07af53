import ConsulClient
import Model

/// `consul catalog maint`: maintenance mode that is stored on the servers, so that no agent can undo it.
enum CatalogMaintCommand {
  private static let enable = Flag.bool("enable", "Enable central maintenance.")
  private static let disable = Flag.bool("disable", "Disable central maintenance.")
  private static let node = Flag.string("node", "Name of the node.")
  private static let reason = Flag.string("reason", "Reason shown to other operators; requires -enable.")
  private static let service = Flag.string(
    "service", "Id of a service instance on -node. Maintenance then applies to this instance instead of the whole node."
  )

  static var command: Command {
    Command(
      usage: "Usage: consul catalog maint [options]",
      about: """
        Puts a node, or one service instance on it, into central maintenance. This excludes it from DNS, from the
        service mesh and from the list of healthy instances. Unlike `consul maint`, this command works through any
        agent, even if the node's own agent is down.

            $ consul catalog maint -enable -node=worker-3 -reason="bad disk"
            $ consul catalog maint -disable -node=worker-3

        Without -enable or -disable, the command lists the nodes and instances that are in central maintenance.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [disable.any, enable.any, node.any, reason.any, service.any],
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    try invocation.requireArguments(atMost: 0)
    let enables = invocation[enable]
    guard !(enables && invocation[disable]) else {
      throw CommandFailure("-enable and -disable conflict: pass only one")
    }
    guard enables || invocation[reason].isEmpty else {
      throw CommandFailure("-reason explains why maintenance begins: use it with -enable")
    }
    guard enables || invocation[disable] else { return try await list(invocation) }
    guard !invocation[node].isEmpty else { throw CommandFailure("-node is missing: name the node") }
    let id = invocation[service].isEmpty ? nil : invocation[service]
    try await invocation.withClient("Error changing the maintenance") {
      try await $0.catalog.setMaintenance(
        enables, node: invocation[node], serviceID: id, reason: invocation[reason], invocation.queryOptions)
    }
    let subject = (id.map { "instance \($0) on " } ?? "") + "node \(invocation[node])"
    invocation.console.out("Central maintenance of \(subject) is now \(enables ? "enabled" : "disabled")")
    if !enables { await invocation.warnOfMaintenance(.agent, node: invocation[node], serviceID: id ?? "") }
    return 0
  }

  private static func list(_ invocation: Invocation) async throws -> Int32 {
    guard invocation[node].isEmpty, invocation[service].isEmpty else {
      throw CommandFailure("-node and -service need an action: add -enable or -disable")
    }
    let checks = try await invocation.withClient("Error getting checks") {
      try await $0.health.checks(in: .critical, invocation.queryOptions)
    }
    let rows = checks.value.filter(\.isCentralMaintenance).map {
      [$0.node, $0.serviceID.isEmpty ? "-" : ServiceName($0.serviceID, in: $0.scope).label, $0.notes]
    }
    if !rows.isEmpty { invocation.console.out(Columns.render([["Node", "Instance", "Reason"]] + rows)) }
    await invocation.noteOtherScopes()
    return 0
  }
}
