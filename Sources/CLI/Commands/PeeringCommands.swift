import ConsulClient
import Model
import ProconsulPeering

/// `consul peering`
enum PeeringCommands {
  static let group = CommandGroup(
    usage: "Usage: consul peering <subcommand> [options] [args]",
    about: """
      Connects this cluster to independent clusters, which can then use the services that it exports to them.

      Generate a token in one cluster, and use it in the other:

          $ consul peering generate-token -name west
          $ consul peering establish -name east -peering-token <token>

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("delete", "Ends a peering") { delete },
      .command("establish", "Peers with the cluster that generated a token") { establish },
      .command("exported-services", "Lists the services exported to a peer") { exportedServices },
      .command("generate-token", "Generates a token for another cluster") { generateToken },
      .command("list", "Lists the peerings") { list },
      .command("read", "Shows a peering") { read },
    ])

  private static let name = Flag.string("name", "Name by which this cluster refers to the peer (required).")
  private static let format = ReportFormat.flag
  private static let meta = Flag.map("meta", "Metadata of the peering. May be given several times.")
  private static let token = Flag.string("peering-token", "Token that the other cluster has generated (required).")
  private static let addresses = Flag.strings(
    "server-external-addresses", placeholder: "host:port",
    "Comma-separated addresses at which the other cluster reaches the servers' gRPC TLS port, such as the "
      + "address of a load balancer.")

  private static var generateToken: Command {
    command(
      "generate-token [options] -name <peer name>",
      """
      Generates a token that another cluster can use to peer with this cluster. The token works only once, and
      replaces any unused token for the same peer.
      """,
      [name.any, meta.any, addresses.any, format.any]
    ) { invocation in
      var request = PeeringGenerateToken()
      request.name = try required(name, invocation)
      let isJSON = try ReportFormat.isJSON(invocation)
      request.meta = StringMap(invocation[meta].map { (key: $0.key, value: $0.value) })
      request.externalAddresses = invocation[addresses].flatMap { $0.split(separator: ",") }.map { String($0).trimmed }
      let answer = try await call(
        APIRequest("POST", "/v1/peering/token", body: Array(request.json.utf8)), invocation,
        failure: "Error generating peering token for \(request.name)"
      ).json()
      invocation.console.out(isJSON ? answer.json : answer["PeeringToken"]?.string ?? "")
    }
  }

  private static var establish: Command {
    command(
      "establish [options] -name <peer name> -peering-token <token>",
      """
      Establishes a peering with the cluster that generated the token. The servers of this cluster then connect to
      the servers of the other cluster.
      """,
      [name.any, token.any, meta.any]
    ) { invocation in
      var request = PeeringEstablish()
      request.name = try required(name, invocation)
      request.token = Secret(try required(token, invocation).trimmed)
      request.meta = StringMap(invocation[meta].map { (key: $0.key, value: $0.value) })
      try await call(
        APIRequest("POST", "/v1/peering/establish", body: Array(request.json.utf8)), invocation,
        failure: "Error establishing peering for \(request.name)")
      invocation.console.out("Successfully established peering connection with \(request.name)")
    }
  }

  private static var delete: Command {
    command(
      "delete [options] -name <peer name>",
      "Ends a peering. Both clusters remove what they have imported from each other.", [name.any]
    ) { invocation in
      let peer = try required(name, invocation)
      try await call(APIRequest("DELETE", "/v1/peering/\(peer)"), invocation, failure: "Error deleting peering \(peer)")
      invocation.console.out("Successfully submitted peering connection, \(peer), for deletion")
    }
  }

  private static var list: Command {
    command("list [options]", "Lists the peerings, with their states and numbers of services.", [format.any]) {
      invocation in
      let isJSON = try ReportFormat.isJSON(invocation)
      let answer = try await call(APIRequest("GET", "/v1/peerings"), invocation, failure: "Error listing peerings")
        .json()
      if isJSON { return invocation.console.out(answer.json) }
      let rows = try (answer.array ?? []).map { try Peering(from: $0, DecodingContext()) }.map { peering in
        let stream = peering.streamStatus ?? PeeringStreamStatus()
        return [
          peering.name, peering.state.rawValue, String(stream.importedServices.count),
          String(stream.exportedServices.count), pairs(peering).joined(separator: ","),
        ]
      }
      let header = ["Name", "State", "Imported Svcs", "Exported Svcs", "Meta"]
      invocation.console.out(rows.isEmpty ? "There are no peering connections." : Columns.render([header] + rows))
    }
  }

  private static var read: Command {
    command(
      "read [options] -name <peer name>", "Shows a peering, including its current problem if it has one.",
      [name.any, format.any]
    ) { invocation in
      let peer = try required(name, invocation)
      let isJSON = try ReportFormat.isJSON(invocation)
      let answer = try await fetch(peer, invocation)
      invocation.console.out(isJSON ? answer.json : description(of: try Peering(from: answer, DecodingContext())))
    }
  }

  private static var exportedServices: Command {
    command(
      "exported-services [options] -name <peer name>", "Lists the services exported to a peer.", [name.any, format.any]
    ) { invocation in
      let peer = try required(name, invocation)
      let isJSON = try ReportFormat.isJSON(invocation)
      try await fetch(peer, invocation)
      var request = APIRequest("GET", "/v1/internal/ui/exported-services")
      request.add("peer", peer)
      let answer = try await call(request, invocation, failure: "Error listing exported services").json()
      let services = try [ServiceName](from: answer, DecodingContext(.api))
      let records = services.map { service -> Dynamic in
        service.scope.isDefaultNamespace
          ? ["ID": .string(service.name)] : ["ID": .string(service.name), "Namespace": .string(service.namespace)]
      }
      if isJSON { return invocation.console.out(Dynamic.array(records).json) }
      for service in services {
        invocation.console.out(service.label(from: service.scope.defaultNamespace).printable())
      }
    }
  }

  // MARK: Shared parts

  private static func command(
    _ usage: String, _ about: String, _ flags: [AnyFlag], _ run: @escaping @Sendable (Invocation) async throws -> Void
  ) -> Command {
    Command(
      usage: "Usage: consul peering \(usage)", about: about, clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + flags
    ) { invocation in
      try await run(invocation)
      return 0
    }
  }

  private static func required(_ flag: Flag<String>, _ invocation: Invocation) throws(CommandFailure) -> String {
    if invocation[flag].isEmpty { throw CommandFailure("Missing the required -\(flag.name) flag") }
    return invocation[flag]
  }

  @discardableResult
  private static func call(_ request: APIRequest, _ invocation: Invocation, failure: String) async throws -> APIResponse
  {
    try await invocation.withClient(failure) { try await $0.perform(request) }
  }

  @discardableResult
  private static func fetch(_ peer: String, _ invocation: Invocation) async throws -> Dynamic {
    let response = try await invocation.withClient("Error reading peering \(peer)") {
      try await $0.perform(APIRequest("GET", "/v1/peering/\(peer)"), orStatus: 404)
    }
    if response.status == 404 { throw CommandFailure("No peering with name \(peer) found.") }
    return try response.json()
  }

  private static func pairs(_ peering: Peering) -> [String] { peering.meta.map { "\($0.key)=\($0.value)" } }

  private static func description(of peering: Peering) -> String {
    let stream = peering.streamStatus ?? PeeringStreamStatus()
    func time(_ time: Timestamp?) -> String { time?.description ?? "<nil>" }
    func section(_ title: String, _ items: [String]) -> [String] {
      items.isEmpty ? [] : [title] + items.map { "    \($0)" }
    }
    var lines = [
      "Name:         \(peering.name)", "ID:           \(peering.id)", "State:        \(peering.state.rawValue)",
    ]
    if !stream.problem.isEmpty { lines.append("Problem:      \(stream.problem)") }
    if let deletedAt = peering.deletedAt { lines.append("DeletedAt:    \(deletedAt)") }
    lines += section("Meta:", pairs(peering))
    lines += [
      "", "Peer ID:               \(peering.peerID)", "Peer Server Name:      \(peering.peerServerName)",
      "Peer CA Pems:          \(peering.peerRoots.count)",
    ]
    lines += section("Peer Server Addresses:", peering.peerServerAddresses)
    lines += section("Manual Server Addresses:", peering.manualServerAddresses)
    lines += [
      "", "Imported Services: \(stream.importedServices.count)", "Exported Services: \(stream.exportedServices.count)",
      "", "Last Heartbeat:    \(time(stream.lastHeartbeat))", "Last Send:         \(time(stream.lastSend))",
      "Last Receive:      \(time(stream.lastReceive))", "", "Create Index: \(peering.createIndex)",
      "Modify Index: \(peering.modifyIndex)", "",
    ]
    return lines.map { $0.printable() }.joined(separator: "\n")
  }
}
