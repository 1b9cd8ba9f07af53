import Basics
import ConsulClient
import Model
import ProconsulAgentConfiguration

/// The kind of gateway that a proxy runs as, and its registration with the agent.
struct GatewayRegistration {
  /// One of `ServiceKind`.
  let kind: String
  /// Whether to register the gateway first (`-register`).
  let registers: Bool
  /// Empty for the name of its kind.
  var name = ""
  /// The LAN address; nil for a port on this host.
  var address: HostPort?
  /// The WAN address.
  var outerAddress: HostPort?
  /// Addresses to listen on instead of its own, by name.
  var bindings: [String: HostPort] = [:]
  var exposesServers = false
  /// How long its check may fail before it is removed, as a duration.
  var removal = "6h"

  private static let defaultPort = 8443

  init(kind: String, registers: Bool) {
    self.kind = kind
    self.registers = registers
  }

  // MARK: - From flags

  static let gateway = Flag.string("gateway", "Start a gateway: mesh, terminating, ingress or api.")
  private static let meshGateway = Flag.bool("mesh-gateway", "Deprecated: use -gateway=mesh.")
  static let register = Flag.bool("register", "Register the proxy with the agent before starting it.")
  static let service = Flag.string(
    "service", "Name of the service that the proxy represents. For a gateway, the default is the gateway's kind.")
  private static let lan = Flag.string(
    "address", placeholder: "value",
    "With -register: the address at which the gateway is reachable within the datacenter. Give ip:port, or a "
      + "template such as {{ GetPrivateIP }}:8443. Ingress and API gateways serve /ready at this address.")
  private static let wan = Flag.string(
    "wan-address", placeholder: "value",
    "With -register: the address at which other datacenters reach the gateway, in the same form as -address.")
  private static let bind = Flag.map(
    "bind-address", placeholder: "<name>=<ip>:<port>",
    "With -register: an address to listen on instead of the gateway's own address. Ingress and API gateways "
      + "take the ports from their config entry. May be given several times.")
  private static let servers = Flag.bool(
    "expose-servers", "Let other datacenters reach the servers through this mesh gateway.")
  private static let removalFlag = Flag.string(
    "deregister-after-critical", default: "6h", "How long the gateway's check may fail before it is deregistered.")

  static let flags = [
    gateway.any, meshGateway.any, register.any, service.any, lan.any, wan.any, bind.any, servers.any, removalFlag.any,
  ]

  /// - Returns: nil for a sidecar.
  init?(_ invocation: Invocation) throws(CommandFailure) {
    let word = invocation[Self.gateway]
    if invocation[Self.meshGateway], !word.isEmpty {
      throw CommandFailure("-gateway replaces the deprecated -mesh-gateway: pass only -gateway")
    }
    guard invocation[Self.meshGateway] || !word.isEmpty else {
      if invocation[Self.servers] { throw CommandFailure("-expose-servers needs -gateway=mesh") }
      if invocation[Self.register] { throw CommandFailure("-register can only be used for gateways") }
      return nil
    }
    switch word {
    case "", "mesh": kind = ServiceKind.meshGateway
    case "terminating": kind = ServiceKind.terminatingGateway
    case "ingress": kind = ServiceKind.ingressGateway
    case "api": kind = ServiceKind.apiGateway
    default: throw CommandFailure("Unknown -gateway: choose mesh, ingress, terminating or api")
    }
    if invocation[Self.servers], kind != ServiceKind.meshGateway {
      throw CommandFailure("-expose-servers needs -gateway=mesh")
    }
    registers = invocation[Self.register]
    if !registers, !invocation[Self.bind].isEmpty {
      invocation.console.err(
        "Warning: -bind-address has no effect without -register; the registration says where to listen")
    }
    name = invocation[Self.service]
    exposesServers = invocation[Self.servers]
    removal = invocation[Self.removalFlag]
    address = try Self.place(invocation[Self.lan], Self.lan, defaultPort: Self.defaultPort)
    outerAddress = try Self.place(
      invocation[Self.wan], Self.wan, defaultPort: address?.port ?? Self.defaultPort)
    for (name, text) in invocation[Self.bind] { bindings[name] = try Self.place(text, Self.bind, defaultPort: nil) }
    if registers { warnOfForeignAddresses(invocation.console) }
  }

  private static func isHost(_ text: String) -> Bool {
    IPAddress(String(text.prefix { $0 != "%" })) != nil
      || text.allSatisfy { $0.isLetter || $0.isNumber || "-._".contains($0) }
  }

  /// Warns about listen addresses that this machine does not have. This is not an error, because the proxy may run on
  /// another machine, or the address may appear later.
  private func warnOfForeignAddresses(_ console: Console) {
    let interfaces = NetworkInterface.ofThisHost()
    let places = bindings.isEmpty ? [address].compactMap(\.self) : Array(bindings.values)
    for host in Set(places.map(\.host)).subtracting(["", "0.0.0.0", "::"]).sorted() {
      let isOwn = IPAddress(host).map { ip in
        interfaces.contains { $0.address == ip || ($0.flags.contains("loopback") && $0.network.contains(ip)) }
      }
      if isOwn == true { continue }
      console.warn(
        "\(host) is not an IP address of this machine, so the gateway cannot listen on it here. Set the "
          + "listen address with -bind-address"
      )
    }
  }

  private static func place<Value>(
    _ text: String, _ flag: Flag<Value>, defaultPort: Int?
  ) throws(CommandFailure) -> HostPort? {
    guard !text.isEmpty else { return nil }
    let resolved: String
    do throws(AddressTemplate.Failure) {
      resolved = try AddressTemplate(interfaces: NetworkInterface.ofThisHost()).resolve(text)
    } catch {
      throw CommandFailure("Invalid -\(flag.name): \(error)")
    }
    guard let place = HostPort(resolved, defaultPort: defaultPort), place.port <= 65535, isHost(place.host) else {
      throw CommandFailure("Invalid -\(flag.name): \(resolved.goQuoted) is not an address with a port")
    }
    return place
  }

  // MARK: - Registration

  /// Ingress and API gateways have no port that is always open, so they serve a readiness endpoint for their check.
  private var servesReadiness: Bool { kind == ServiceKind.ingressGateway || kind == ServiceKind.apiGateway }

  /// Where `/ready` is served.
  var readiness: HostPort? { servesReadiness ? checked : nil }

  private var checked: HostPort {
    let place = address ?? HostPort("", Self.defaultPort)
    return HostPort(place.host.isEmpty ? "127.0.0.1" : place.host, place.port)
  }

  /// The service in API form.
  func definition(id: String) -> Dynamic {
    let name = name.isEmpty ? kind : name
    var members = DynamicObject([
      (key: "Kind", value: .string(kind)), (key: "ID", value: .string(id.isEmpty ? name : id)),
      (key: "Name", value: .string(name)), (key: "Port", value: .int(Int64(checked.port))),
    ])
    if let address { members.append("Address", .string(address.host)) }
    var tagged = DynamicObject()
    for (tag, place) in [("lan", address), ("wan", outerAddress)] {
      if let place { tagged.append(tag, Self.json(place, "Address", "Port")) }
    }
    if !tagged.isEmpty { members.append("TaggedAddresses", .object(tagged)) }
    if exposesServers { members.append("Meta", ["consul-wan-federation": "1"]) }
    if !bindings.isEmpty {
      let places = bindings.sorted { bytewiseLess($0.key, $1.key) }
        .map { (key: $0.key, value: Self.json($0.value, "address", "port")) }
      members.append(
        "Proxy",
        [
          "Config": [
            "envoy_gateway_no_default_bind": true, "envoy_gateway_bind_addresses": .object(DynamicObject(places)),
          ]
        ])
    }
    // The gateway gets no traffic until its check passes, and it is not listening yet, so the interval must be short.
    var check = DynamicObject([
      (key: "Name", value: .string(title + " Listening")), (key: "Interval", value: "1s"),
      (key: "DeregisterCriticalServiceAfter", value: .string(removal)),
    ])
    if servesReadiness {
      check.append("HTTP", .string("http://\(checked)/ready"))
    } else {
      check.append("TCP", .string("\(checked)"))
    }
    members.append("Check", .object(check))
    return .object(members)
  }

  /// `Mesh Gateway`
  private var title: String {
    kind.split(separator: "-").map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined(separator: " ")
  }

  private static func json(_ place: HostPort, _ address: String, _ port: String) -> Dynamic {
    .object(
      DynamicObject([(key: address, value: .string(place.host)), (key: port, value: .int(Int64(place.port)))]))
  }

  /// - Returns: the gateway's id.
  func register(_ id: String, _ client: ConsulClient) async throws -> String {
    let definition = definition(id: id)
    let name = definition["Name"]?.string ?? ""
    try await explaining("Error registering service \(name.goQuoted)") {
      try await client.agent.register(service: definition)
    }
    return definition["ID"]?.string ?? ""
  }
}
