import ConsulClient
import Model

/// `consul catalog …`: the catalog of a datacenter.
enum CatalogCommands {
  static let group = CommandGroup(
    usage: "Usage: consul catalog <subcommand> [options] [args]",
    about: """
      Queries the catalog of a datacenter, which contains the nodes and services of all agents.

          $ consul catalog datacenters
          $ consul catalog nodes
          $ consul catalog services

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("datacenters", "Lists all known datacenters") { datacenters },
      .command("doctor", "Finds stale and conflicting entries in the catalog") { DoctorCommand.command },
      .command("history", "Lists the changes to a service or a node") {
        CatalogHistoryCommand.command.offering(.services)
      },
      .command("maint", "Takes a node or an instance out of discovery, even if its agent is down") {
        CatalogMaintCommand.command
      },
      .command("nodes", "Lists the nodes of a datacenter") { nodes.checkingScope(.readsExports) },
      .command("service", "Lists the instances of a service with their health") {
        ServiceInstancesCommand.command.checkingScope(.readsExports).offering(.services)
      },
      .command("services", "Lists the services of a datacenter") { services },
    ])

  static var datacenters: Command {
    Command(
      usage: "Usage: consul catalog datacenters [options]",
      about: "Lists all datacenters known to the agent's servers, nearest first.",
      clientFlags: ClientFlags.query
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let catalog = try invocation.client().catalog
      for name in try await explaining("Error listing datacenters", { try await catalog.datacenters() }) {
        invocation.console.out("\(name)")
      }
      return 0
    }
  }

  // MARK: - Nodes

  private static let detailed = Flag.bool("detailed", "Show full ids, all addresses, and metadata.")
  private static let filter = Flag.string("filter", "Filter expression for the nodes.")
  private static let near = Flag.string(
    "near", "Sort the list by round-trip time from this node. Use _agent for the agent's own node.")
  private static let nodeMeta = Flag.map(
    "node-meta", "Show only nodes with this metadata. May be given several times.")
  private static let service = Flag.string(
    "service", placeholder: "id or name", "Show only nodes with this service."
  ).offering(.services)

  static var nodes: Command {
    Command(
      usage: "Usage: consul catalog nodes [options]",
      about: """
        Lists the nodes of a datacenter, by default the agent's own.

        All nodes with details:

            $ consul catalog nodes -detailed

        The nodes with the service "web", or those in a rack:

            $ consul catalog nodes -service=web
            $ consul catalog nodes -node-meta="rack=r1"

        All nodes, sorted by round-trip time from the node "n7":

            $ consul catalog nodes -near=n7
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [detailed.any, filter.any, near.any, nodeMeta.any, service.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      var options = invocation.queryOptions
      options.near = invocation[near]
      options.nodeMeta = invocation[nodeMeta]
      options.filter = invocation[filter]
      let service = invocation[service]
      let nodes = try await invocation.withClient("Error listing nodes") {
        service.isEmpty
          ? try await $0.catalog.nodes(options).value : try await $0.catalog.nodes(ofService: service, options).value
      }
      guard !nodes.isEmpty else {
        invocation.console.err(MatchedPhrase.Output.noNodes)
        return 0
      }
      invocation.console.out(table(of: nodes, isDetailed: invocation[detailed]))
      return 0
    }
  }

  static func table(of nodes: [CatalogNode], isDetailed: Bool) -> String {
    let heading = ["Node", "ID", "Address", "DC"] + (isDetailed ? ["TaggedAddresses", "Meta"] : [])
    return Columns.render(
      [heading]
        + nodes.map { node in
          let shortID = node.id.prefix { $0 != "-" }
          return [node.name, isDetailed ? node.id : String(shortID), node.address, node.datacenter]
            + (isDetailed ? [pairs(node.taggedAddresses), pairs(node.meta)] : [])
        })
  }

  private static func pairs(_ map: [String: String]) -> String {
    map.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ", ")
  }

  // MARK: - Services

  private static let node = Flag.string("node", placeholder: "id or name", "Show only the services of this node.")
    .offering(.nodes)
  private static let tags = Flag.bool("tags", "Show the tags of each service.")

  static var services: Command {
    Command(
      usage: "Usage: consul catalog services [options]",
      about: """
        Lists the services of a datacenter, by default the agent's own.

        All services with the tags of their instances:

            $ consul catalog services -tags

        The services on the node "n7", or on nodes in a rack:

            $ consul catalog services -node=n7
            $ consul catalog services -node-meta="rack=r1"
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [node.any, nodeMeta.any, tags.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      var options = invocation.queryOptions
      options.nodeMeta = invocation[nodeMeta]
      let node = invocation[node]
      let services = try await invocation.withClient("Error listing services") {
        node.isEmpty
          ? try await $0.catalog.services(options).value : try await $0.catalog.services(onNode: node, options).value
      }
      guard !services.isEmpty else {
        invocation.console.err("No services found. Check the filters, and that the token may read services.")
        return 0
      }
      invocation.console.out(list(of: services, withTags: invocation[tags]))
      return 0
    }
  }

  static func list(of services: [String: [String]], withTags: Bool) -> String {
    let names = services.keys.sorted()
    guard withTags else { return Lines.join(names) }
    return Columns.render(
      names.map { [$0, Set(services[$0] ?? []).sorted().joined(separator: ",")] }, glue: "      "
    ).trimmed
  }
}
