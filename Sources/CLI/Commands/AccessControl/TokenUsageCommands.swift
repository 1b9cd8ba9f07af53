import ConsulClient
import Model
import ProconsulAuthorization
import ProconsulSubjects

/// `consul acl token record` and `least-policy`.
enum TokenUsageCommands {
  private static let stop = Flag.bool("stop", "Stop the recording, and keep what has been recorded.")
  private static let keyDepth = Flag.optional(
    "key-depth", placeholder: "int",
    "Grant access to key prefixes of this depth instead of to single keys. For example, 2 turns a/b/c into a/b/.")
  private static let allNodes = Flag.bool(
    "all-nodes",
    "Grant read access to all nodes, not only to the nodes seen so far. Service discovery needs this when a "
      + "service moves to another node.")
  private static let difference = Flag.bool(
    "diff", "Instead of the policy, show how it differs from the token's current rules.")

  static var record: Command {
    Command(
      usage: "Usage: consul acl token record [options] -accessor-id TOKEN",
      about: """
        Starts recording the permissions that a token uses, on all agents. At any time, `consul acl token least-policy`
        turns the recording into a least-privilege policy.

            $ consul acl token record -accessor-id 986193

        Starting a recording discards any earlier recording of the same token.
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [ACLTokenCommands.accessor.any, stop.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let id = try await ACLTokenCommands.accessorID(invocation)
      try await invocation.withClient("Error changing the recording") {
        _ = try await $0.perform(APIRequest(invocation[stop] ? "DELETE" : "PUT", "/v1/acl/recording/" + id))
      }
      invocation.console.out("Token \(id.goQuoted) is \(invocation[stop] ? "no longer" : "being") recorded")
      return 0
    }
  }

  static var leastPolicy: Command {
    Command(
      usage: "Usage: consul acl token least-policy [options] -accessor-id TOKEN",
      about: """
        Prints the least-privilege policy for a token: the smallest policy that allows everything the token has done
        since `consul acl token record`. The policy never grants more than the token already has.

            $ consul acl token least-policy -accessor-id 986193 -diff
            $ consul acl token least-policy -accessor-id 986193 -key-depth 2 -all-nodes > web.hcl

        If the policy might lack a permission that the token needs, a warning explains why, and the exit code is 2.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        ACLTokenCommands.accessor.any, keyDepth.any, allNodes.any, difference.any, ACLFormat.flag.any,
      ]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let format = try ACLFormat(invocation)
      let id = try await ACLTokenCommands.accessorID(invocation)
      var request = APIRequest("GET", "/v1/acl/least-policy/" + id, invocation.queryOptions)
      if let depth = invocation[keyDepth] { request.add("key-depth", depth) }
      if invocation[allNodes] { request.add("all-nodes", "true") }
      let report = try await invocation.record(
        LeastPolicyReport.self, request, orFail: "Error reading the least-privilege policy")
      let head = "# What token \(id) has used since \(report.since)\n"
      let text = head + (invocation[difference] ? differences(report.policy) : report.policy.rules)
      format.print(ACLFormat.json(report), text.trimmed, invocation.console)
      report.gaps.warn(on: invocation.console)
      if report.isIncomplete {
        invocation.console.warn("The token has used more than a recording can hold, so the policy may lack permissions")
      }
      return report.isIncomplete || !report.gaps.isEmptyValue ? 2 : 0
    }
  }

  private static func differences(_ policy: LeastPolicy) -> String {
    let removed = policy.removed.map {
      "- \($0.rule)  # \($0.isUsed ? "wider than needed" : "unused"), line \($0.line) of \($0.policy.shortened(to: 40))"
    }
    let added = policy.added.map {
      "+ \($0.rule)" + ($0.isByDefault ? "  # only the default policy allows this now" : "")
    }
    return removed.isEmpty && added.isEmpty ? "The token needs each of its rules." : Lines.join(removed + added)
  }
}
