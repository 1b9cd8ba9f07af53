import ConsulClient
import Model

import struct ProconsulPeering.ResolvedExportedService

/// `consul services exported-services`
enum ExportedServicesCommand {
  private static let format = ReportFormat.flag
  private static let filter = Flag.string("filter", "Filter expression for the services.")

  static var command: Command {
    Command(
      usage: "Usage: consul services exported-services [options]",
      about: "Lists the services exported to peers and partitions by the exported-services config entry.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [format.any, filter.any]
    ) { invocation in
      let kind = invocation[format]
      guard kind == "pretty" || kind == "json" else {
        throw CommandFailure("Unknown -format: choose pretty or json")
      }
      var options = invocation.queryOptions
      options.filter = invocation[filter]
      let client = try invocation.client()
      let services = try await explaining("Error listing exported services") { [options] in
        let listed = try await client.perform(APIRequest("GET", "/v1/exported-services", options)).json()
        return try [ResolvedExportedService](from: listed, DecodingContext(.api))
      }
      if kind == "json" {
        invocation.console.out(Dynamic.array(services.map { ACLFormat.json($0) }).prettyText)
      } else if services.isEmpty {
        invocation.console.out("No exported services found")
      } else {
        let columns = services.allSatisfy(\.consumers.partitions.isEmpty) ? 2 : 3
        let rows = services.map {
          [
            ServiceName($0.service, in: $0.scope).label, $0.consumers.peers.joined(separator: ", "),
            $0.consumers.partitions.joined(separator: ", "),
          ]
        }
        invocation.console.out(
          Columns.render(
            ([["Service", "Consumer Peers", "Consumer Partitions"]] + rows).map { Array($0.prefix(columns)) }))
      }
      return 0
    }
  }

}
