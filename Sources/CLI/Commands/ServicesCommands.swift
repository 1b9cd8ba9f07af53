import ConsulClient
import Model
import ProconsulAgentConfiguration

/// `consul services …`: services of the agent.
enum ServicesCommands {
  static let group = CommandGroup(
    usage: "Usage: consul services <subcommand> [options] [args]",
    about: """
      Manages the services registered with the agent. For the services of the whole datacenter, see "consul catalog".

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("deregister", "Removes services from the agent") { deregister.checkingScope(.none) },
      .command("export", "Lets other clusters use a service") { ExportCommand.command },
      .command("exported-services", "Lists the services exported to peers") { ExportedServicesCommand.command },
      .command("register", "Registers services with the agent") { register },
    ],
    unsupported: ["imported-services": "Use `consul peering read -name PEER -format json`, which lists them."])

  private static let address = Flag.string("address", "Address of the service; defaults to the agent's.")
  private static let id = Flag.string("id", "Id of the service; defaults to its name.")
  private static let kind = Flag.string("kind", "Kind of the service, such as mesh-gateway.")
  private static let meta = Flag.map("meta", "Metadata of the service. May be given several times.")
  private static let name = Flag.string("name", "Name of the service.")
  private static let port = Flag.int("port", "Port of the service. To give it several named ports, use a file.")
  private static let socket = Flag.string(
    "socket", "Unix domain socket of the service, instead of address and port.")
  private static let tag = Flag.strings("tag", "Tag of the service. May be given several times.")
  private static let taggedAddress = Flag.map(
    "tagged-address", placeholder: "tag=address",
    "Tagged address, such as lan=10.0.0.1:80 or wan=[2001:db8::1]:80. May be given several times.")

  /// An agent has services only in its own datacenter, so `-datacenter` must name that one.
  private static func checkDatacenter(_ invocation: Invocation) async throws {
    let client = try invocation.client()
    guard let wanted = invocation[ClientFlags.datacenter], !wanted.isEmpty else { return }
    var own = try? await client.agent.describe()["Config"]?["Datacenter"]?.string
    if own == nil {
      // This list needs no permission, but a server. It begins with the agent's datacenter.
      own = try? await client.perform(APIRequest("GET", "/v1/catalog/datacenters")).json().array?.first?.string
    }
    guard let own else {
      invocation.console.err("[WARN] cannot verify that the agent is in datacenter \(wanted.goQuoted)")
      return
    }
    guard own == wanted.lowercased() else {
      throw CommandFailure(
        "The agent is in datacenter \(own.goQuoted), not \(wanted.goQuoted): set -http-addr to an agent in "
          + "that datacenter")
    }
  }

  // MARK: - Register

  static var register: Command {
    Command(
      usage: "Usage: consul services register [options] [FILE...]",
      about: """
        Registers services with the agent. Define one service with flags, or pass HCL or JSON files. A file contains
        either "service" blocks or just the fields of one service.

            $ consul services register -name=web -port=80
            $ consul services register web.hcl

        The services stay registered until you deregister them, even if the agent restarts.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [
        address.any, id.any, kind.any, meta.any, name.any, port.any, socket.any, tag.any, taggedAddress.any,
      ]
    ) { invocation in
      let definitions = try await definitions(invocation)
      try await checkDatacenter(invocation)
      for (definition, agent) in definitions {
        let name = definition["Name"]?.string ?? ""
        try await explaining("Error registering service \"\(name)\"") { try await agent.register(service: definition) }
        invocation.console.out("Registered service: \(name)")
        CheckAddresses.warnings(in: definition).forEach(invocation.console.warn)
      }
      return 0
    }
  }

  private static func definitions(_ invocation: Invocation) async throws -> [(Dynamic, AgentEndpoint)] {
    let describes = !invocation[name].isEmpty || !invocation[id].isEmpty
    guard describes || !invocation.arguments.isEmpty else {
      throw CommandFailure("Nothing to register: pass -name, or files with service definitions")
    }
    guard !describes || invocation.arguments.isEmpty else {
      throw CommandFailure("Files cannot be combined with -name or -id: define the service one way")
    }
    guard describes else {
      return try await servicesInFiles(invocation).map { definition, agent in
        do {
          return (try Dynamic(json: Array(definition.json.utf8)), agent)
        } catch {
          throw CommandFailure("Error: \(error)")
        }
      }
    }
    return [(try definition(invocation), try invocation.client().agent)]
  }

  /// The service defined by flags, in API form.
  private static func definition(_ invocation: Invocation) throws(CommandFailure) -> Dynamic {
    var members = DynamicObject()
    for (member, text) in [
      ("Kind", invocation[kind]), ("ID", invocation[id]),
      ("Name", invocation[name].isEmpty ? invocation[id] : invocation[name]), ("Address", invocation[address]),
      ("SocketPath", invocation[socket]),
    ] where !text.isEmpty {
      members.append(member, .string(text))
    }
    if invocation[port] != 0 { members.append("Port", .int(Int64(invocation[port]))) }
    if !invocation[tag].isEmpty { members.append("Tags", .array(invocation[tag].map { .string($0) })) }
    if !invocation[meta].isEmpty {
      members.append(
        "Meta", .object(DynamicObject(invocation[meta].sorted { $0.key < $1.key }.map { ($0, .string($1)) })))
    }
    var addresses = DynamicObject()
    for (tag, text) in invocation[taggedAddress].sorted(by: { $0.key < $1.key }) {
      addresses.append(tag, try self.taggedAddress(text, defaultPort: invocation[port]))
    }
    if !addresses.isEmpty { members.append("TaggedAddresses", .object(addresses)) }
    return .object(members)
  }

  /// `address:port`, or just an address to use the service's port.
  static func taggedAddress(_ text: String, defaultPort: Int) throws(CommandFailure) -> Dynamic {
    guard let place = HostPort(text, defaultPort: defaultPort), place.port <= 65535, !place.host.isEmpty else {
      throw CommandFailure("Invalid tagged address: \(text)")
    }
    return ["Address": .string(place.host), "Port": .int(Int64(place.port))]
  }

  /// The services in the files, each with an agent endpoint for its namespace. All files are validated before any
  /// service is used.
  private static func servicesInFiles(_ invocation: Invocation, _ check: ScopeCheck = .refuses) async throws -> [(
    ServiceDefinition, AgentEndpoint
  )] {
    let found = try await explaining("Error") {
      try ConfigurationLoader.services(in: invocation.arguments)
    } unless: {
      CommandFailure(undecodable: "Error: \(describe($0))")
    }
    let clients = try await invocation.clients(forRecordsIn: found.map { NamedScope(membersOf: $0.block) }, check)
    return zip(found, clients).map { ($0.definition, $1.agent) }
  }

  // MARK: - Deregister

  static var deregister: Command {
    Command(
      usage: "Usage: consul services deregister [options] [FILE...]",
      about: """
        Deregisters a service by id, or the services defined in files for "consul services register".

            $ consul services deregister -id=web
            $ consul services deregister web.hcl
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [id.any]
    ) { invocation in
      guard !invocation[id].isEmpty || !invocation.arguments.isEmpty else {
        throw CommandFailure("Nothing to deregister: pass -id, or files with service definitions")
      }
      guard invocation[id].isEmpty || invocation.arguments.isEmpty else {
        throw CommandFailure("Files cannot be combined with -id: name the service one way")
      }
      let ids =
        invocation[id].isEmpty
        ? try await servicesInFiles(invocation, .none).map { ($0.effectiveID, $1) }
        : [(invocation[id], try invocation.client().agent)]
      try await checkDatacenter(invocation)
      for (id, agent) in ids {
        try await explaining("Error deregistering service \"\(id)\"") { try await agent.deregister(service: id) }
        invocation.console.out("Deregistered service: \(id)")
      }
      return 0
    }
  }
}
