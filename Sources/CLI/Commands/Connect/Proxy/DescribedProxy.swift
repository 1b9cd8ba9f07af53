import ConsulClient
import Model

/// A sidecar defined by flags instead of a registration.
struct DescribedProxy: Sendable {
  private static let listen = Flag.string(
    "listen", "Address and port on which to accept connections from the mesh. Requires -service-addr.")
  private static let local = Flag.string("service-addr", "Address and port of the service behind the proxy.")
  private static let suffix = Flag.string(
    "register-id",
    "With -register: a suffix for the proxy's id. Use it if a service has several proxies on the same agent.")
  private static let upstreams = Flag<[Upstream]>(
    name: "upstream", placeholder: "value",
    help: "Upstream service to make available on a local port, as name:port or name:address:port. For a prepared "
      + "query, write the name as name.query. May be given several times.", defaultValue: [], shownDefault: nil
  ) { text, all throws(FlagValueError) in all.append(try upstream(text)) }

  static let flags = [listen.any, local.any, suffix.any, upstreams.any]

  private(set) var service = NodeService()
  /// Whether it accepts connections from the mesh.
  let listens: Bool
  let registers: Bool

  init(_ invocation: Invocation) throws(CommandFailure) {
    let name = invocation[GatewayRegistration.service]
    if name.isEmpty {
      throw CommandFailure("No proxy selected: pass -sidecar-for, -proxy-id or -gateway, or describe one with -service")
    }
    let own = try invocation.place(Self.listen)
    let behind = try invocation.place(Self.local)
    listens = own != nil
    registers = invocation[GatewayRegistration.register]
    if listens, behind == nil { throw CommandFailure("-listen needs -service-addr") }
    if registers, !listens { throw CommandFailure("-register needs -listen") }
    var proxy = ConnectProxyConfig()
    proxy.destinationServiceName = name
    proxy.upstreams = invocation[Self.upstreams]
    proxy.localServiceAddress = behind?.host ?? ""
    proxy.localServicePort = behind?.port ?? 0
    if let own, !own.host.isEmpty { proxy.config["bind_address"] = .string(own.host) }
    service.kind = ServiceKind.connectProxy
    service.service = "\(name)-proxy"
    service.proxy = Boxed(proxy)
    service.id = invocation[Self.suffix].isEmpty ? service.service : "\(service.service)-\(invocation[Self.suffix])"
    if let host = own?.host, host != "0.0.0.0", host != "::" { service.address = host }
    // Every registration has a port. Without -listen it is not opened.
    service.port = own?.port ?? 1
  }

  private static func upstream(_ text: String) throws(FlagValueError) -> Upstream {
    guard let colon = text.firstIndex(of: ":") else {
      throw .message("\(text.goQuoted) has no port: write it as name:port or name:address:port")
    }
    let name = text[..<colon]
    let rest = String(text[colon...].dropFirst())
    guard let place = HostPort(rest.contains(":") ? rest : ":" + rest), (1...65535).contains(place.port) else {
      throw .message("\(rest.goQuoted) is neither a port nor an address with a port")
    }
    var upstream = Upstream()
    let ending = [".query", ".service"].first(where: name.hasSuffix) ?? ""
    upstream.destinationType = ending == ".query" ? "prepared_query" : "service"
    upstream.destinationName = String(name.dropLast(ending.count))
    upstream.localBindAddress = place.host
    upstream.localBindPort = place.port
    return upstream
  }

  /// Passes the proxy's TTL check, or registers the proxy if the agent does not know the check.
  func keepRegistered(_ client: ConsulClient) async throws {
    let check = "\(service.id)-ttl"
    guard registers, try await client.send(APIRequest("PUT", "/v1/agent/check/pass/\(check)")).status != 200 else {
      return
    }
    try await client.agent.register(service: [
      "Kind": .string(service.kind), "ID": .string(service.id), "Name": .string(service.service),
      "Address": .string(service.address), "Port": .int(Int64(service.port)),
      "Proxy": ["DestinationServiceName": .string(service.proxy.value.destinationServiceName)],
      "Check": [
        "CheckID": .string(check), "Name": "proxy heartbeat", "TTL": "30s", "Status": "passing",
        "Notes": .string(MatchedPhrase.Output.proxyCheckNotes),
      ],
    ])
  }
}
