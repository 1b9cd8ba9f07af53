import ConsulClient
import Model
import ProconsulSubjects

/// Prints the history of config entries or of policies.
enum ChangeList {
  private static let before = Flag<UInt64?>.optionalUInt("before", "Only changes with a lower index.")
  private static let diff = Flag.bool("diff", "Show the content of each change.")
  private static let limit = Flag.int("limit", default: 50, "How many changes to list.")
  static let flags = ClientFlags.tenancy + [before.any, diff.any, ReportFormat.flag.any, limit.any]
  static let target = Flag<UInt64?>.optionalUInt("to", "The index to go back to.")

  static func print(_ path: String, selectedBy selectors: [Flag<String>], _ invocation: Invocation) async throws {
    try invocation.requireArguments(atMost: 0)
    let isJSON = try ReportFormat.isJSON(invocation)
    var request = APIRequest(
      "GET", path, invocation.queryOptions,
      ["before": invocation[before].map { String($0) }, "limit": String(invocation[limit])])
    try request.add(selectors, of: invocation)
    let client = try invocation.client()
    let response = try await explaining("Error reading the history") { [request] in
      try await client.perform(request)
    } unless: { error in
      guard case ClientError.unexpectedStatus(404, _) = error else { return nil }
      return CommandFailure("The agent runs an older release, which has no such history")
    }
    let changes = try [ConfigChange](from: try response.json(), DecodingContext(.api))
    if isJSON {
      invocation.console.out(try response.json().prettyText)
    } else if changes.isEmpty {
      invocation.console.err("The history lists no changes.")
    } else if invocation[diff] {
      let sections = changes.map { Lines.join([row($0).filter { $0 != "-" }.joined(separator: "  ")] + $0.diff) }
      invocation.console.out(sections.joined(separator: "\n\n"))
    } else {
      invocation.console.out(
        Columns.render([["Index", "Time", "Operation", "Name", "Set", "Token"]] + changes.map(row)))
    }
    if response.header("X-Consul-More") == "true", let last = changes.last {
      invocation.console.err("For older changes, add -before=\(last.index)")
    } else if let oldest = response.header("X-Consul-Oldest-Index"), oldest != "0" {
      invocation.console.err("The history is complete only after index \(oldest).")
    }
  }

  private static func row(_ change: ConfigChange) -> [String] {
    [
      String(change.index), change.time.isUnset ? "-" : Timestamp(seconds: change.time.seconds).description,
      change.operation + (change.cause.isEmpty ? "" : " (\(change.cause))"), change.title,
      (change.after ?? change.before)?.owningSet ?? "-", change.accessorID.isEmpty ? "-" : change.accessorID,
    ]
  }
}

extension ConfigCommands {
  private static let selectedSet = Flag.string("set", "Only the entries of this set, in all namespaces.")
  private static let undo = Flag<UInt64?>.optionalUInt("undo", "The index of one change to take back, instead of -to.")
  private static let skipKeys = Flag.bool(
    "skip-private-keys", "Leave the entries as they are whose former version had a private key.")
  private static let forceRollback = Flag.bool(
    "force", "Also change entries of the Kubernetes controller, and with -undo entries that were changed again.")

  static var history: Command {
    Command(
      usage: "Usage: consul config history [options]",
      about: """
        Lists the changes of config entries and intentions, newest first. The entries of one apply share an index.
        Servers keep changes for 30 days, unless their config_history option says otherwise.

            $ consul config history
            $ consul config history -diff -kind service-intentions -name db
        """,
      clientFlags: ClientFlags.query, flags: ChangeList.flags + [kind.any, name.any, selectedSet.any]
    ) { invocation in
      try await ChangeList.print("/v1/config-history", selectedBy: [kind, name, selectedSet], invocation)
      if invocation[name].isEmpty, invocation[selectedSet].isEmpty { await invocation.noteOtherScopes() }
      return 0
    }
  }

  static var rollback: Command {
    Command(
      usage: "Usage: consul config rollback [options] (-to INDEX | -undo INDEX)",
      about: """
        Returns config entries to an earlier version: all of them or none. "consul config history" shows the indexes.

        With -to, entries get the content that they had at the index, and those that did not exist then are deleted.
        This covers every entry of the namespace, unless -kind, -name or -set selects some.

            $ consul config rollback -to=844 -kind service-intentions -name db
            $ consul config rollback -to=844 -set=mesh

        With -undo, only the change at the index is taken back, such as one apply. Later changes of other entries stay.

            $ consul config rollback -undo=910
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        PlannedChange.dryRun.any, forceRollback.any, ReportFormat.flag.any, kind.any, name.any, selectedSet.any,
        skipKeys.any, ChangeList.target.any, PlannedChange.unchangedSince.any, undo.any,
      ]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      var change = try PlannedChange(
        "/v1/config-rollback", invocation, texts: [kind, name, selectedSet], switches: [forceRollback, skipKeys])
      switch (invocation[ChangeList.target], invocation[undo]) {
      case (let index?, nil): change.request.add("to", String(index))
      case (nil, let index?): change.request.add("undo", String(index))
      default: throw CommandFailure("Pass either -to or -undo; \"consul config history\" shows the indexes")
      }
      try await change.run { "consul config rollback -undo=\($0.index)" }
      if invocation[undo] == nil, invocation[name].isEmpty, invocation[selectedSet].isEmpty {
        await invocation.noteOtherScopes()
      }
      return 0
    }
  }
}

extension ACLPolicyCommands {
  private static let formerID = Flag.string("id", "Complete id of the policy.")
  private static let formerName = Flag.string("name", "Name that the policy has or had.")

  static var history: Command {
    Command(
      usage: "Usage: consul acl policy history [options]",
      about: """
        Lists the changes of policies, newest first, including deleted policies.

            $ consul acl policy history -diff -name web
        """,
      clientFlags: ClientFlags.query, flags: ChangeList.flags + [formerID.any, formerName.any]
    ) { invocation in
      try await ChangeList.print("/v1/acl/policy-history", selectedBy: [formerID, formerName], invocation)
      return 0
    }
  }

  static var rollback: Command {
    Command(
      usage: "Usage: consul acl policy rollback [options] -to INDEX (-id ID | -name NAME)",
      about: """
        Gives a policy the content that it had at an index. A deleted policy returns with its id, so the tokens and
        roles that had it get it back, unless they were updated after the deletion.

            $ consul acl policy rollback -to=844 -name web
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        LockoutFlag.flag.any, PlannedChange.dryRun.any, ReportFormat.flag.any, formerID.any, formerName.any,
        ChangeList.target.any, PlannedChange.unchangedSince.any,
      ]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      guard let index = invocation[ChangeList.target], invocation[formerID].isEmpty != invocation[formerName].isEmpty
      else {
        throw CommandFailure("Pass -to, and either -id or -name; \"consul acl policy history\" shows the indexes")
      }
      var change = try PlannedChange(
        "/v1/acl/policy-rollback", invocation, texts: [formerID, formerName], switches: [])
      change.request.add("to", String(index))
      if !invocation[LockoutFlag.flag] { change.request.add("keep-management", "") }
      try await change.run { "consul acl policy rollback -to=\($0.index - 1) -id=\($0.changes.first?.policyID ?? "")" }
      return 0
    }
  }
}
