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

        The tokens and mesh certificates of the machines' services stay valid. The command lists them, and prints the
        commands that end them. Afterwards, other machines can use the node names of the expelled machines.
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
          + "compromised, replace all tokens before you rotate the mesh's root."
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
    return lines + tokenAdvice(order) + meshAdvice
  }

  private func tokenAdvice(_ order: ExpulsionOrder) -> [String] {
    var lines = [
      "The ACL tokens of services stay valid until you delete them. If another machine uses the same token, give it a "
        + "new one first."
    ]
    if services.isEmpty { lines.append("  The catalog lists no services for these nodes.") }
    let partition = Scope(partition: order.partition).isDefault ? "" : " -partition=\(order.partition)"
    for service in services {
      let namespace = service.namespace.isEmpty ? "" : " -namespace=\(service.namespace)"
      let label = service.namespace.isEmpty ? service.name : "\(service.namespace)/\(service.name)"
      lines.append(
        service.tokens.isEmpty
          ? "  The service \(label) ran there. No token has its identity."
          : "  The service \(label) ran there. Of the tokens with its identity, delete those that were there:")
      lines += service.tokens.map { "    consul acl token delete\(partition)\(namespace) -accessor-id=\($0)" }
    }
    return lines + [
      "  Also delete any other token that was there, such as one with a policy or a role, or one of an earlier service."
    ]
  }

  private var meshAdvice: [String] {
    guard let leafExpiry else { return [] }
    return [
      "Mesh certificates that were issued there open connections until \(leafExpiry) at the latest, and a valid token "
        + "renews them. To end this access now, delete the tokens, and then run:",
      "    consul connect ca rotate-root",
      "  Connections that are already open stay open, so then restart the proxies that the services there could reach.",
    ]
  }
}
