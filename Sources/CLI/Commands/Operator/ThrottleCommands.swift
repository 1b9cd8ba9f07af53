import ConsulClient
import Model

import struct ProconsulKernel.Throttle

/// `consul operator throttle …`: limits the request rate of a caller that overloads the servers.
enum ThrottleCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator throttle <subcommand> [options]",
    about: """
      Manages throttles. A throttle limits the request rate of one token or one IP address on all servers. To find the
      busiest callers, run `consul operator diagnose`.
      """,
    entries: [
      .command("delete", "Removes a throttle") { delete },
      .command("list", "Lists the throttles") { list },
      .command("set", "Throttles a token or an address") { set },
    ])

  private static let path = "/v1/operator/throttles"
  private static let accessor = Flag.optional("accessor-id", "The accessor ID of the token.")
  private static let address = Flag.optional("address", "IP address of the caller, as the servers see it.")
  private static let rate = Flag<Int>.int("rate", "Number of requests per second that each server allows.")

  static var set: Command {
    Command(
      usage: "Usage: consul operator throttle set [options] -rate=N -accessor-id=ID|-address=IP",
      about: """
        Limits the request rate of a token or an IP address until you delete the throttle.

            $ consul operator throttle set -rate=10 -address=10.0.0.7

        A request that exceeds the rate is delayed for up to 5 seconds. If it would have to wait longer, it is rejected
        with status 429.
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
      about: "Removes the throttle of a token or an address.", clientFlags: ClientFlags.query,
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
      usage: "Usage: consul operator throttle list [options]", about: "Lists the throttled tokens and addresses.",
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
      throw CommandFailure("Pass either -accessor-id with the accessor ID of a token, or -address with an IP address")
    }
    return (throttle, target)
  }
}
