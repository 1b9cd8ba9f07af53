import Basics
import ConsulClient
import Model
import ProconsulProxySpec

/// `consul troubleshoot …`: why services cannot reach each other.
enum TroubleshootCommands {
  static let group = CommandGroup(
    usage: "Usage: consul troubleshoot <subcommand> [options]",
    about: """
      Finds out why services cannot reach each other. "proxy" and "upstreams" query the proxy on this host.

          $ consul troubleshoot upstreams
          $ consul troubleshoot proxy -upstream-envoy-id db
          $ consul troubleshoot ports -host 10.0.0.7
      """,
    entries: [
      .command("ports", "Shows which ports of an agent can be reached") { ports },
      .command("proxy", "Examines the path from a proxy to an upstream") { proxy },
      .command("upstreams", "Lists the upstreams of a proxy") { upstreams },
    ])

  private static let admin = Flag.string(
    "envoy-admin-endpoint", default: "127.0.0.1:19000",
    "Address and port of Envoy's admin interface, or the -admin-bind address of the built-in proxy. Without "
      + "this flag, the command also tries ::1."
  )

  /// On an agent that uses IPv6, Envoy's admin interface is on ::1 by default.
  private static func adminAddress(_ invocation: Invocation) async -> String {
    guard !invocation.values.has(admin), let usual = HostPort(invocation[admin]) else { return invocation[admin] }
    for place in [usual, HostPort("::1", usual.port)]
    where await TCPProbe.connect(to: place, timeout: .seconds(5)) == nil {
      return place.description
    }
    return invocation[admin]
  }

  private static func report(_ invocation: Invocation) async throws -> any ProxyFacts {
    let address = await adminAddress(invocation)
    let failure = "Failed to ask the Envoy at \(address)"
    let advice = "Check that the proxy runs, and name its admin interface with -envoy-admin-endpoint."
    return try await explaining(failure) { () -> any ProxyFacts in
      let envoy = try ConsulClient(ClientConfiguration(address: AgentAddress(parsing: address)))
      func ask(_ path: String, _ parameters: KeyValuePairs<String, String> = [:]) async throws -> Dynamic {
        var request = APIRequest("GET", path)
        request.timeout = .seconds(30)
        for (name, value) in parameters { request.add(name, value) }
        return try await envoy.perform(request).json()
      }
      let configuration: Dynamic
      do {
        configuration = try await ask("/config_dump")
      } catch let error as ClientError where error.isNotFound {
        let condition = try await ask(ProxyCondition.path)
        return BuiltInProxyReport(condition: try ProxyCondition(from: condition, DecodingContext()))
      }
      return EnvoyReport(
        configuration: configuration, clusters: try await ask("/clusters", ["format": "json"]),
        certificates: try await ask("/certs"),
        statistics: try await ask(
          "/stats", ["filter": "update_rejected|upstream_cx_connect_fail", "format": "json"]))
    } unless: {
      CommandFailure("\(failure): \(describe($0))\n\(advice)")
    }
  }

  private static let serverViewHelp = """
    If you pass -http-addr, -token or another connection flag, the command also queries the servers for the number of
    healthy instances, and for whether intentions allow the calls.
    """

  private static func showServerView(
    of upstreams: [EnvoyReport.Upstream], in envoy: some ProxyFacts, _ invocation: Invocation
  ) async throws {
    guard ServerView.isRequested(by: invocation) else { return }
    let view = try await ServerView(invocation)
    invocation.console.out(Lines.join(try await view.lines(for: upstreams, of: envoy.service)))
  }

  // MARK: - Upstreams

  private static var upstreams: Command {
    Command(
      usage: "Usage: consul troubleshoot upstreams [options]",
      about: """
        Lists the services that applications on this host can reach through their proxy. Upstreams from the proxy's
        registration are listed by name. For a transparent proxy, the list shows the addresses of each service and its
        clusters.

        \(serverViewHelp)
        """,
      clientFlags: ClientFlags.query, flags: [admin.any]
    ) { invocation in
      let envoy = try await report(invocation)
      invocation.console.out(list(envoy.upstreams))
      try await showServerView(of: envoy.upstreams, in: envoy, invocation)
      return 0
    }
  }

  static func list(_ upstreams: [EnvoyReport.Upstream]) -> String {
    let explicit = upstreams.filter(\.addresses.isEmpty)
    let transparent = upstreams.filter { !$0.addresses.isEmpty }
    var lines = ["==> Upstreams (explicit upstreams only) (\(explicit.count))"] + explicit.map(\.name)
    lines.append("==> Upstreams IPs (transparent proxy only) (\(transparent.count))")
    lines += transparent.map { upstream in
      let isVirtual = upstream.addresses.contains { IPAddress($0).map(virtualAddresses.contains) ?? false }
      return
        "[\(upstream.addresses.joined(separator: " "))] \(isVirtual) map[\(upstream.clusters.joined(separator: " "))]"
    }
    lines += [
      "If an upstream of a transparent proxy is missing here:",
      "- Check intentions: a transparent proxy only knows services that it is allowed to call.",
      "- Look up the name that you call, for example with \"dig backend.virtual.consul\". If the address is not in this list, "
        + "the request does not go through the proxy.",
    ]
    return Lines.join(lines)
  }

  /// The range of virtual IPs.
  private static let virtualAddresses = CIDR(IPAddress([240, 0, 0, 0]), length: 4)

  // MARK: - Proxy

  private static let address = Flag.string(
    "upstream-ip", "For a transparent proxy: the upstream address that the application connects to.")
  private static let name = Flag.string(
    "upstream-envoy-id",
    "Name of the upstream in the proxy's registration, as \"consul troubleshoot upstreams\" lists it.")

  private static var proxy: Command {
    Command(
      usage: "Usage: consul troubleshoot proxy (-upstream-ip <ip>|-upstream-envoy-id <envoy-id>) [options]",
      about: """
        Finds out why the proxy on this host cannot reach an upstream. The command checks the proxy's certificates,
        configuration and endpoints, and asks the agent whether intentions allow the call.

            $ consul troubleshoot proxy -upstream-ip 240.0.0.1

        \(serverViewHelp)
        """,
      clientFlags: ClientFlags.query, flags: [admin.any, address.any, name.any]
    ) { invocation in
      if invocation[address].isEmpty == invocation[name].isEmpty {
        throw CommandFailure("Exactly one of -upstream-ip and -upstream-envoy-id is required")
      }
      let target: ProxyDiagnosis.Target =
        invocation[address].isEmpty ? .name(invocation[name]) : .address(invocation[address])
      let envoy = try await report(invocation)
      let upstreams = envoy.upstreams.filter(target.matches)
      var diagnosis = ProxyDiagnosis(of: target, in: envoy, at: WallClock.now())
      diagnosis.findings += try await ServerView(invocation).verdicts(for: upstreams, of: envoy.service)
      invocation.console.out(Lines.join(["==> Validation"] + diagnosis.lines))
      if !diagnosis.hasProblem {
        invocation.console.out(
          """
          This proxy looks healthy. If requests still fail:
          -> Run "consul connect tap" or read the upstream's log to see how they end
          -> With a transparent proxy, compare the address that the application resolves with -upstream-ip
          """)
      }
      try await showServerView(of: upstreams, in: envoy, invocation)
      return 0
    }
  }

  // MARK: - Ports

  private static let host = Flag.string("host", "Host to check. Defaults to the host in CONSUL_HTTP_ADDR.")
  private static let numbers = Flag.string(
    "ports", "Comma-separated list of ports to check instead of Consul's default ports.")

  private static var ports: Command {
    Command(
      usage: "Usage: consul troubleshoot ports [options]",
      about: """
        Shows which TCP ports of a host accept connections from this machine. By default it checks Consul's ports.

            $ consul troubleshoot ports -host 10.0.0.7 -ports 8500,8502
        """,
      flags: [host.any, numbers.any]
    ) { invocation in
      var host = invocation[host]
      if host.isEmpty {
        let variable = invocation.environment["CONSUL_HTTP_ADDR"] ?? ""
        if case .host(let name, _)? = try? AgentAddress(parsing: variable).endpoint, !variable.isEmpty { host = name }
      }
      if host.isEmpty {
        throw CommandFailure("Required: a host with -host, or the environment variable CONSUL_HTTP_ADDR")
      }
      let texts = invocation[numbers].isEmpty ? "8300,8301,8302,8500,8501,8502,8503,8600" : invocation[numbers]
      let ports = try texts.split(separator: ",", omittingEmptySubsequences: false).map { text in
        guard let port = Int(String(text).trimmed), (1...65535).contains(port) else {
          throw CommandFailure("Invalid port: \(text)")
        }
        return port
      }
      let probes = ports.map { port in
        Task { [host] in await TCPProbe.connect(to: HostPort(host, port), timeout: .seconds(5)) == nil }
      }
      for (port, probe) in zip(ports, probes) {
        let state = await probe.value ? "open" : "closed, unreachable, or the connection timed out"
        invocation.console.out("TCP: Port \(port) on \(host) is \(state).")
      }
      return 0
    }
  }
}
