import ConsulClient
import Model

import struct ProconsulKernel.Throttle

/// `consul operator throttle …`: slows a caller that overloads the servers.
enum ThrottleCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator throttle <subcommand> [options]",
    about:
      "Slows the requests of one token or one address at all servers. `consul operator diagnose` names the busiest.",
    entries: [
      .command("delete", "Lifts a throttle") { delete },
      .command("list", "Lists the throttles") { list },
      .command("set", "Slows a token or an address") { set },
    ])

  private static let path = "/v1/operator/throttles"
  private static let accessor = Flag.optional("accessor-id", "The accessor ID of the token.")
  private static let address = Flag.optional("address", "The IP address, as the servers see it.")
  private static let rate = Flag<Int>.int("rate", "Requests per second, at each server.")

  static var set: Command {
    Command(
      usage: "Usage: consul operator throttle set [options] -rate=N -accessor-id=ID|-address=IP",
      about: """
        Slows a token or an address until the throttle is deleted. A request over the rate waits for up to 5 s, and is \
        refused with status 429 if it would have to wait longer.
        """,
      clientFlags: ClientFlags.query, flags: [accessor.any, address.any, rate.any]
    ) { invocation in
      var (throttle, target) = try named(in: invocation)
      throttle.rate = invocation[rate]
      guard throttle.rate >= 1 else { throw CommandFailure("-rate must be at least 1") }
      let request = APIRequest("PUT", path, invocation.queryOptions, body: Array(throttle.json.utf8))
      _ = try await invocation.perform(request, "Error setting the throttle")
      invocation.console.out("Each server allows \(target) \(throttle.rate) requests per second.")
      return 0
    }
  }

  static var delete: Command {
    Command(
      usage: "Usage: consul operator throttle delete [options] -accessor-id=ID|-address=IP",
      about: "Lifts the throttle of a token or an address.", clientFlags: ClientFlags.query,
      flags: [accessor.any, address.any]
    ) { invocation in
      let (throttle, target) = try named(in: invocation)
      let request = APIRequest(
        "DELETE", path, invocation.queryOptions, ["accessor": throttle.accessorID, "address": throttle.address])
      _ = try await invocation.perform(request, "Error deleting the throttle")
      invocation.console.out("The \(target) is not throttled.")
      return 0
    }
  }

  static var list: Command {
    Command(
      usage: "Usage: consul operator throttle list [options]", about: "Lists the tokens and addresses that are slowed.",
      clientFlags: ClientFlags.query, flags: [ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let json = try await invocation.perform(
        APIRequest("GET", path, invocation.queryOptions), "Error listing the throttles")
      let rows = try [Throttle](from: json, DecodingContext(.api)).map {
        [$0.target?.description ?? "", String($0.rate)]
      }
      let text = rows.isEmpty ? "Nothing is throttled." : Columns.render([["Caller", "Per second"]] + rows)
      invocation.console.out(isJSON ? json.prettyText : text)
      return 0
    }
  }

  private static func named(in invocation: Invocation) throws -> (Throttle, Throttle.Target) {
    try invocation.requireArguments(atMost: 0)
    var throttle = Throttle()
    throttle.accessorID = invocation[accessor] ?? ""
    throttle.address = invocation[address] ?? ""
    guard let target = throttle.target else {
      throw CommandFailure("Give either the -accessor-id of a token or an IP -address")
    }
    return (throttle, target)
  }
}
