import ConsulClient
import Model

/// `consul connect expose`: exposes a service through an ingress gateway.
enum ExposeCommand {
  private static let service = Flag.string("service", "Service to expose (required).").offering(.services)
  private static let gateway = Flag.string("ingress-gateway", "Service name of the ingress gateway (required).")
  private static let port = Flag<Int>.int("port", "Port of the gateway's listener (required).")
  private static let transport = Flag.string("protocol", default: "tcp", "Protocol of the listener.")
  private static let hosts = Flag<[String]>.strings(
    "host", "Host name that routes requests to the service; may be given several times.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect expose [options]",
      about: """
        Exposes a service on a port of an ingress gateway, and creates an intention that allows the gateway to connect
        to it.

            $ consul connect expose -service=web -ingress-gateway=gateway -port=8888 -protocol=http
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [service.any, gateway.any, port.any, transport.any, hosts.any]
    ) { invocation in
      if invocation[service].isEmpty {
        throw CommandFailure("Missing -service: pass the name of the service to expose")
      }
      if invocation[gateway].isEmpty {
        throw CommandFailure("Missing -ingress-gateway: pass the gateway's service name")
      }
      if invocation[port] == 0 {
        throw CommandFailure("Missing -port: pass the port on which the gateway should listen")
      }
      let gateway = try await End(invocation[gateway], invocation)
      let service = try await End(invocation[service], invocation)
      guard gateway.scope?.partition == service.scope?.partition else {
        throw CommandFailure("An ingress gateway reaches only the services of its own partition")
      }
      try await open(gateway, to: service, invocation)
      try await allow(gateway, toCall: service, invocation)
      return 0
    }
  }

  /// One end of the exposed connection: the gateway or the service.
  private struct End {
    let name: String
    /// The namespace and partition of this end; nil without tenancy.
    let scope: Scope?
    /// A client whose requests go to `scope`.
    let client: ConsulClient

    init(_ label: String, _ invocation: Invocation) async throws {
      let placed = try await invocation.placing(service: label)
      name = placed.name
      scope = try await explaining("Error finding the namespace") { try await placed.invocation.resolvedScope() }
      client = try placed.invocation.quietClient()
    }
  }

  /// Adds the service to the listener.
  private static func open(_ gateway: End, to service: End, _ invocation: Invocation) async throws {
    let kind = ConfigEntryKind.ingressGateway.rawValue
    let (name, client) = (gateway.name, gateway.client)
    var entry = IngressGateway(name: name)
    do {
      let old = try await client.configEntries.read(kind, name)
      entry = old.as(IngressGateway.self) ?? entry
    } catch ClientError.unexpectedStatus(404, _) {
    } catch {
      throw CommandFailure("Error fetching existing ingress configuration", because: error)
    }
    var exposed = IngressService()
    exposed.name = service.name
    if let scope = service.scope, scope != gateway.scope { exposed.namespace = scope.namespace }
    exposed.hosts = invocation[hosts]
    if entry.expose(exposed, from: gateway.scope, port: invocation[port], transport: invocation[transport]) {
      invocation.console.out(
        "Updating service definition for \(exposed.name.goQuoted) on listener with port \(invocation[port])")
    }
    let written = ConfigEntry(entry)
    let isWritten = try await explaining("Error writing ingress config entry") {
      try await client.configEntries.write(written, ifIndex: written.modifyIndex)
    }
    guard isWritten else { throw CommandFailure("Ingress config entry was changed in the meantime, please try again") }
    invocation.console.out("Successfully updated config entry for ingress service \(name.goQuoted)")
  }

  private static func allow(_ gateway: End, toCall service: End, _ invocation: Invocation) async throws {
    let source = ServiceName(gateway.name, in: gateway.scope ?? .default).label(from: service.scope ?? .default)
    let (destination, client) = (service.name, service.client)
    let ends = "\(source.goQuoted) -> \(destination.goQuoted)"
    let old = try await explaining("Error looking up existing intention") {
      try await client.intentions.read(source: source, destination: destination)
    }
    if let old {
      invocation.console.out("Intention already exists for \(ends)")
      if old.action == Intention.deny { invocation.console.err("Warning: the intention denies connections") }
      return
    }
    var intention = Intention()
    intention.sourceName = source
    intention.destinationName = destination
    intention.action = Intention.allow
    try await explaining("Error upserting intention") { [intention] in try await client.intentions.upsert(intention) }
    invocation.console.out("Successfully set up intention for \(ends)")
  }
}

extension IngressGateway {
  /// - Parameter scope: the gateway's scope; nil without tenancy, where the namespace of a service is ignored.
  /// - Returns: whether the listener already had the service.
  fileprivate mutating func expose(_ service: IngressService, from scope: Scope?, port: Int, transport: String) -> Bool
  {
    guard let place = listeners.firstIndex(where: { $0.port == port }) else {
      var listener = IngressListener()
      listener.port = port
      listener.protocol = transport
      listener.services = [service]
      listeners.append(listener)
      return false
    }
    listeners[place].protocol = transport
    func home(of service: IngressService) -> Scope? { scope?.changed(namespace: service.namespace, partition: "") }
    let known = listeners[place].services.firstIndex { $0.name == service.name && home(of: $0) == home(of: service) }
    if let known {
      listeners[place].services[known] = service
      return true
    }
    listeners[place].services.append(service)
    return false
  }
}
