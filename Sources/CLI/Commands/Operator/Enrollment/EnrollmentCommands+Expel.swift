import ConsulClient
import Model
import ProconsulEnrollment

extension EnrollmentCommands {
  private static let partition = Flag.optional("partition", placeholder: "name", "The admin partition of the machines.")
  private static let keepsKeys = Flag.bool(
    "keep-keys", "Do not replace the gossip key and the CA. Use this flag only if the machines' disks have been erased."
  )

  static var expel: Command {
    Command(
      usage: "Usage: consul operator enrollment expel [options] NODE...",
      about: """
        Removes machines from the datacenter. The servers reject the machines' certificates, delete their ACL tokens,
        and replace the gossip key. If you expel a server, they also replace the agent CA.

            $ consul operator enrollment expel web-1

        Afterwards, other machines can use the node names of the expelled machines.
        """,
      clientFlags: ClientFlags.query, flags: [partition.any, keepsKeys.any]
    ) { invocation in
      guard !invocation.arguments.isEmpty else { throw CommandFailure("Give the names of the nodes to expel") }
      if let flag = invocation.arguments.first(where: { $0.hasPrefix("-") }) {
        throw CommandFailure("Put \(flag) before the names of the nodes")
      }
      var order = ExpulsionOrder()
      order.nodes = invocation.arguments
      order.partition = invocation.namedScope.partition ?? ""
      order.keepsKeys = invocation[keepsKeys]
      let request = APIRequest("PUT", path + "/expel", invocation.queryOptions, body: Array(order.json.utf8))
      let expulsion = try Expulsion(from: await invocation.perform(request, "Error expelling"), DecodingContext(.api))
      invocation.console.out("Expelled \(order.nodes.joined(separator: ", "))")
      try await ChangeProgress(invocation).follow(expulsion.changes)
      for advice in expulsion.advice(order) { invocation.console.out(advice) }
      return 0
    }
    // Skip the scope check, because the machines of a deleted partition are still enrolled.
    .checkingScope(.none)
  }
}

extension Expulsion {
  /// Advice on the secrets that the expelled machines may still know.
  fileprivate func advice(_ order: ExpulsionOrder) -> [String] {
    if order.keepsKeys { return [] }
    var lines = validJoinTokens.map {
      "The join token \($0) is still valid, so its holder can join again with an empty data directory. Revoke it with `consul operator join-token revoke \($0)`."
    }
    if hasServers {
      lines.append(
        "A server has a copy of all ACL tokens and of the mesh's CA. If the expelled server was stolen or "
          + "compromised, replace the tokens and the mesh's CA too."
      )
      lines.append(
        "Clients that verify HTTPS still trust the old agent CA. Give them the output of `consul operator "
          + "enrollment ca`."
      )
    } else if !Scope(partition: order.partition).isDefault {
      lines.append("Replace the gossip key of the partition with `consul partition rotate-key \(order.partition)`.")
    } else if changes.isEmpty {
      lines.append("Enrollment is not enforced yet, so replace the gossip key with `consul keyring`.")
    }
    return lines
  }
}
