import Basics
import ConsulClient
import Model
import ProconsulSystem

/// `consul connect redirect-traffic`: sends the traffic of a host through its proxy.
enum RedirectTrafficCommand {
  private static let proxyUser = Flag.string("proxy-uid", "User that the proxy runs as. Its traffic is not redirected.")
  private static let inboundPort = Flag<Int>.int(
    "proxy-inbound-port",
    "Port on which the proxy accepts inbound connections. Defaults to the port in the registration of -proxy-id.")
  private static let outboundPort = Flag<Int>.int(
    "proxy-outbound-port", default: 15001, "Port of the proxy for outbound connections from this host.")
  private static let inboundPorts = Flag.strings(
    "exclude-inbound-port", "Port on this host whose inbound connections bypass the proxy. May be given several times.")
  private static let outboundPorts = Flag.strings(
    "exclude-outbound-port", "Destination port whose outbound connections bypass the proxy. May be given several times."
  )
  private static let networks = Flag.strings(
    "exclude-outbound-cidr",
    "Destination network whose outbound connections bypass the proxy. May be given several times.")
  private static let users = Flag.strings(
    "exclude-uid", "Another user whose traffic is not redirected. May be given several times.")
  private static let resolverAddress = Flag.string(
    "consul-dns-ip",
    "Address of Consul's DNS server. Without -consul-dns-port, all DNS queries of the same IP version are "
      + "redirected to port 53 of this address."
  )
  private static let resolverPort = Flag<Int>.int(
    "consul-dns-port",
    "Port of Consul's DNS server. Queries to port 53 of -consul-dns-ip (by default 127.0.0.1) are redirected "
      + "to this port. Queries to other name servers are not redirected."
  )
  private static let allQueries = Flag.bool(
    "redirect-all-dns",
    "With -consul-dns-port, also redirect queries to other name servers. If a local agent uses recursors, "
      + "exclude its user with -exclude-uid."
  )
  private static let namespace = Flag.string(
    "netns", "Path of the network namespace for the rules, such as /var/run/netns/web.")
  private static let remove = Flag.bool("remove", "Remove the rules instead of adding them.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect redirect-traffic [options]",
      about: """
        Redirects all inbound and outbound TCP connections of this host through its proxy. Use it for services in
        transparent proxy mode.

            $ consul connect redirect-traffic -proxy-uid 1234 -proxy-id web-sidecar-proxy
            $ consul connect redirect-traffic -remove

        With -proxy-id, the ports come from the proxy's registration, and the paths and checks that the proxy exposes
        stay reachable. The new rules replace the rules of an earlier run. The command needs nftables and the
        capability CAP_NET_ADMIN.
        """,
      clientFlags: ClientFlags.connection,
      flags: ClientFlags.tenancy + [
        ProxyChoice.proxyID.any, ProxyChoice.nodeName.any, proxyUser.any, inboundPort.any, outboundPort.any,
        inboundPorts.any, outboundPorts.any, networks.any, users.any, resolverAddress.any, resolverPort.any,
        allQueries.any, namespace.any, remove.any,
      ]
    ) { invocation in
      guard SystemInterface.isLinux else { throw CommandFailure("==> Redirecting traffic needs Linux") }
      let script: String
      do {
        script = invocation[remove] ? TrafficRules.removal : try await rules(invocation).script
      } catch {
        throw CommandFailure("==> \(describe(error))").caused(by: error)
      }
      // nftables applies a script atomically.
      var words = ["nft", "-f", "-"]
      if !invocation[namespace].isEmpty { words = ["nsenter", "--net=" + invocation[namespace]] + words }
      if let errorMessage = await ChildProcess(words: words, shell: nil).run(input: .bytes(Array(script.utf8)))
        .errorMessage
      {
        throw CommandFailure("==> Failed to apply traffic redirection rules: \(errorMessage)")
      }
      invocation.console.out(
        invocation[remove] ? "Removed traffic redirection rules" : "Successfully applied traffic redirection rules")
      return 0
    }
  }

  private static func rules(_ invocation: Invocation) async throws -> TrafficRules {
    let proxy = invocation[ProxyChoice.proxyID]
    if invocation[proxyUser].isEmpty { throw CommandFailure("-proxy-uid is required") }
    if proxy.isEmpty, invocation[inboundPort] == 0 {
      throw CommandFailure("The proxy's port is unknown: pass -proxy-id or -proxy-inbound-port")
    }
    if proxy.isEmpty, !invocation[ProxyChoice.nodeName].isEmpty {
      throw CommandFailure("-node-name requires -proxy-id")
    }
    var rules = TrafficRules(
      proxyUser: try user(invocation[proxyUser], proxyUser.name), inboundPort: invocation[inboundPort],
      outboundPort: invocation[outboundPort])
    rules.excludedInboundPorts = try invocation[inboundPorts].map { try port($0, inboundPorts.name) }
    rules.excludedOutboundPorts = try invocation[outboundPorts].map { try port($0, outboundPorts.name) }
    rules.excludedUsers = try invocation[users].map { try user($0, users.name) }
    rules.excludedNetworks = try invocation[networks].map { text in
      guard let network = CIDR(text) ?? IPAddress(text).map({ CIDR($0, length: $0.isIPv4 ? 32 : 128) }) else {
        throw CommandFailure("Invalid -\(networks.name): \(text)")
      }
      return network
    }
    if !invocation[resolverAddress].isEmpty || invocation[resolverPort] != 0 {
      let address = invocation[resolverAddress].isEmpty ? "127.0.0.1" : invocation[resolverAddress]
      guard let ip = IPAddress(address) else { throw CommandFailure("Invalid -consul-dns-ip: \(address)") }
      rules.resolver = HostPort(ip.description, invocation[resolverPort] == 0 ? 53 : invocation[resolverPort])
      rules.redirectsAllQueries = invocation[resolverPort] == 0 || invocation[allQueries]
      if !rules.redirectsAllQueries { warnUnlessNameServer(ip, invocation) }
    } else if invocation[allQueries] {
      throw CommandFailure("-redirect-all-dns requires -consul-dns-ip or -consul-dns-port")
    }
    if !proxy.isEmpty {
      let client = try invocation.quietClient()
      try await explaining("Error preparing the redirection rules") {
        let found = try await explaining("cannot read the proxy's registration from the agent") {
          try await client.mesh.registration(of: proxy, onNode: invocation[ProxyChoice.nodeName])
        }
        let isLocal = invocation[ProxyChoice.nodeName].isEmpty && found.service.proxy.value.expose.checks
        let checks = isLocal ? try await client.agent.healthChecks().map(\.value) : []
        rules.follow(found.service, checks: checks)
      }
      if invocation.values.has(inboundPort) { rules.inboundPort = invocation[inboundPort] }
      if invocation.values.has(outboundPort) { rules.outboundPort = invocation[outboundPort] }
    }
    for (port, name) in [
      (rules.inboundPort, "inbound port"), (rules.outboundPort, "outbound port"),
      (rules.resolver?.port ?? 53, "DNS port"),
    ] where !(1...65535).contains(port) {
      throw CommandFailure("Invalid \(name): \(port)")
    }
    return rules
  }

  /// The programs of another network namespace have a `resolv.conf` of their own.
  private static func warnUnlessNameServer(_ address: IPAddress, _ invocation: Invocation) {
    guard invocation[namespace].isEmpty, let bytes = try? FileReader.readText("/etc/resolv.conf") else { return }
    let lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
    for line in lines {
      let words: [Substring] = line.split(whereSeparator: \.isWhitespace)
      guard words.count > 1, words[0] == "nameserver" else { continue }
      if IPAddress(String(words[1])) == address { return }
    }
    invocation.console.err(
      "Warning: only DNS queries to \(address) are redirected, and /etc/resolv.conf does not list it. Add "
        + "\"nameserver \(address)\" as its first line, or pass -redirect-all-dns.")
  }

  static func port(_ text: String, _ flag: String) throws(CommandFailure) -> Int {
    guard let port = Int(text), (1...65535).contains(port) else { throw CommandFailure("Invalid -\(flag): \(text)") }
    return port
  }

  /// A number or a name. It becomes part of a script, so other characters are refused.
  private static func user(_ text: String, _ flag: String) throws(CommandFailure) -> String {
    let isValid = text.unicodeScalars.allSatisfy {
      $0.isASCII && ($0.properties.isAlphabetic || "0123456789_.-".unicodeScalars.contains($0))
    }
    guard isValid, !text.isEmpty else { throw CommandFailure("Invalid -\(flag): \(text)") }
    return text
  }
}

extension TrafficRules {
  /// Takes the proxy's ports from its registration, and excludes those that it exposes without mutual TLS.
  ///
  /// - Parameter checks: the agent's checks, some of which the proxy exposes at ports of their own.
  mutating func follow(_ service: NodeService, checks: [HealthCheck]) {
    let proxy = service.proxy.value
    let options = proxy.config.members
    inboundPort = options["bind_port"]?.int.flatMap { Int(exactly: $0) } ?? service.port
    if proxy.transparentProxy.outboundListenerPort != 0 { outboundPort = proxy.transparentProxy.outboundListenerPort }
    excludedInboundPorts += proxy.expose.paths.map(\.listenerPort).filter { $0 != 0 }
    for option in ["envoy_prometheus_bind_addr", "envoy_stats_bind_addr"] {
      if let place = options[option]?.string.flatMap({ HostPort($0) }) { excludedInboundPorts.append(place.port) }
    }
    for check in checks where check.serviceID == proxy.destinationServiceID {
      if check.exposedPort > 0 { excludedInboundPorts.append(check.exposedPort) }
    }
  }
}
