import ConsulClient
import Model
import ProconsulSubjects

/// Prints the history of config entries or of policies.
enum ChangeList {
  private static let before = Flag<UInt64?>.optionalUInt("before", "List only changes before this index.")
  private static let diff = Flag.bool("diff", "Show the content of each change.")
  private static let limit = Flag.int("limit", default: 50, "Maximum number of changes to list.")
  static let flags = ClientFlags.tenancy + [before.any, diff.any, ReportFormat.flag.any, limit.any]
  static let target = Flag<UInt64?>.optionalUInt("to", "Index to roll back to.")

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
      return CommandFailure("The agent runs Consul, which does not keep this history")
    }
    let changes = try [ConfigChange](from: try response.json(), DecodingContext(.api))
    if response.header("X-Consul-Results-Filtered-By-ACLs") == "true" {
      let text =
        "the token is not allowed to read. Each needs the permission to read its entry; proxy-defaults and mesh need mesh:read."
      if changes.isEmpty { throw CommandFailure("Error: the history has only changes that \(text)") }
      invocation.console.err("The history has more changes, which \(text)")
    }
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
  private static let selectedSet = Flag.string("set", "Select only the entries of this set, in all namespaces.")
  private static let undo = Flag<UInt64?>.optionalUInt(
    "undo", "Index of a single change to revert. Use it instead of -to.")
  private static let skipKeys = Flag.bool(
    "skip-private-keys", "Skip the entries whose earlier version contained a private key.")
  private static let forceRollback = Flag.bool(
    "force",
    "Also change entries that belong to the Kubernetes controller. With -undo, also revert entries that have "
      + "changed again since. With -to, also revert this namespace's part of an apply that spans several namespaces.")

  static var history: Command {
    Command(
      usage: "Usage: consul config history [options]",
      about: """
        Lists the changes to config entries and intentions, newest first. All entries that one "consul config apply"
        wrote have the same index.

            $ consul config history
            $ consul config history -diff -kind service-intentions -name db

        Servers keep changes for 30 days by default. Their config_history option changes this period.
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
        Restores an earlier version of config entries. The rollback is atomic: either all entries change, or none. To
        find an index, run "consul config history".

        With -to, each entry gets the content that it had at that index, and entries that did not exist yet are
        deleted. This applies to every entry in the namespace, unless you select entries with -kind, -name or -set.

            $ consul config rollback -to=844 -kind service-intentions -name db
            $ consul config rollback -to=844 -set=mesh

        With -undo, only the change at that index is reverted, such as a single apply. Later changes to other entries
        are kept.

            $ consul config rollback -undo=910
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        PlannedChange.dryRun.any, PlannedChange.failOnHarm.any, forceRollback.any, ReportFormat.flag.any, kind.any,
        name.any, selectedSet.any,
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
  private static let formerID = Flag.string("id", "Full id of the policy.")
  private static let formerName = Flag.string("name", "Current or former name of the policy.")

  static var history: Command {
    Command(
      usage: "Usage: consul acl policy history [options]",
      about: """
        Lists the changes to policies, newest first. The list includes deleted policies.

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
        Restores the content that a policy had at an index.

            $ consul acl policy rollback -to=844 -name web

        A deleted policy is restored with its original id. The tokens and roles that linked to it therefore regain it,
        unless they were updated after the deletion.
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
