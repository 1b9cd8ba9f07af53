import ConsulClient
import Model

/// `consul connect envoy`: starts an Envoy that gets its configuration from the agent.
enum EnvoyCommand {
  static let noLog = "/dev/null"

  private static let bootstrap = Flag.bool(
    "bootstrap", "Print Envoy's bootstrap configuration instead of starting Envoy. It contains the token.")
  private static let admin = Flag.string(
    "admin-bind", default: "localhost:19000",
    "Address and port of Envoy's admin interface; by default on ::1 if the agent uses IPv6. Anyone who can reach it "
      + "controls the proxy and can read its keys.")
  private static let adminLog = Flag.string(
    "admin-access-log-path", default: noLog, "Deprecated: use accessLogs in proxy-defaults.")
  private static let binary = Flag.string("envoy-binary", "Path of Envoy; by default the envoy in PATH.")
  // Consul's default, so that -bootstrap prints what Consul prints.
  private static let version = Flag.string(
    "envoy-version", default: "1.34.1",
    "Envoy version for which -bootstrap generates the configuration. Without this flag, the version of the "
      + "installed Envoy is used, if there is one."
  )
  private static let anyVersion = Flag.bool(
    "ignore-envoy-compatibility",
    "Start Envoy even if it is older than the agent supports, and do not warn about an untested version.")
  private static let noCentralConfiguration = Flag.bool(
    "no-central-config", "Do not read the proxy's options from the agent, such as the options in proxy-defaults.")
  private static let withoutOldTags = Flag.bool(
    "omit-deprecated-tags", "Omit the metric tag names from before Consul 1.9 (consul.service …).")
  private static let readyAddress = Flag.string("envoy-ready-bind-address", "Address on which Envoy serves /ready.")
  private static let readyPort = Flag<Int>.int("envoy-ready-bind-port", "Port on which Envoy serves /ready.")
  private static let logging = Flag.bool("enable-config-gen-logging", "Report where the configuration comes from.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect envoy [options] [-- pass-through options]",
      about: """
        Starts Envoy as the sidecar of a service or as a gateway. Envoy replaces this command's process, and gets its
        configuration from the agent. Options after -- are passed to Envoy.

            $ consul connect envoy -sidecar-for web
            $ consul connect envoy -gateway mesh -register -address 10.0.0.7:8443 -- -l debug

        With -bootstrap, the command only prints Envoy's bootstrap configuration:

            $ consul connect envoy -sidecar-for web -bootstrap > web.json
            $ envoy -c web.json

        A printed configuration contains the CA certificates, but no client certificate. Envoy presents -client-cert to
        the agent only if this command starts it.

        With -server, Envoy needs no local agent. It connects to any of the servers, and gets the configuration of the
        proxy that -node-name and -proxy-id identify.

        With -login-method, this command keeps running as Envoy's parent process. It stops Envoy when it is
        interrupted, and logs out after Envoy has exited.
        """,
      clientFlags: ClientFlags.connection,
      flags: ClientFlags.tenancy + ProxyChoice.flags + GatewayRegistration.flags + AgentPort.flags
        + PrometheusEndpoint.flags + AgentlessFlags.all + [
          ProxyChoice.nodeName.any, bootstrap.any, admin.any, adminLog.any, binary.any, version.any,
          anyVersion.any, noCentralConfiguration.any, withoutOldTags.any, readyAddress.any, readyPort.any, logging.any,
        ]
    ) { invocation in
      let connection = try await explaining("Error connecting to Consul agent") {
        try AgentlessFlags.client(invocation)
      }

      if invocation[bootstrap] {
        var configuration = try await configuration(invocation, connection)
        configuration.version = await printedVersion(for: configuration.agent, invocation)
        // A printed configuration is read elsewhere, such as in a container, and Envoy exits if a file is missing.
        configuration.agent.certificate = nil
        invocation.console.out(try configuration.json().prettyText)
        return 0
      }
      guard connection.login != nil else {
        let (program, configuration) = try await prepare(invocation, connection)
        try program.replaceThisProcess(configuration, options: invocation.arguments)
      }
      Interrupts.onHangup {}
      return try await Interrupts.cancelling {
        var status: Int32 = 0
        try await connection.loggingOutAfter {
          let (program, configuration) = try await prepare(invocation, connection)
          status = try await program.runAsChild(configuration, options: invocation.arguments)
        }
        return status
      }
    }
  }

  /// The Envoy version for which `-bootstrap` prints the configuration. It matters only for TLS without a CA, which
  /// Consul writes in a form that Envoy 1.40 rejects.
  private static func printedVersion(for agent: EnvoyBootstrap.Agent, _ invocation: Invocation) async -> EnvoyVersion {
    // Scripts pass arbitrary values here, because Consul ignores the flag.
    let given = EnvoyVersion(invocation[version]) ?? .oldest
    guard agent.usesTLS, agent.authorities.isEmpty, !invocation.values.has(version) else { return given }
    if let installed = try? await EnvoyProgram.find(invocation[binary], in: invocation.environment) {
      return installed.version
    }
    invocation.console.warn(
      "There is no CA for the agent's gRPC port, so trusted_ca is empty, and Envoy 1.40 will not start. Pass "
        + "-envoy-version or -grpc-ca-file, or set -grpc-addr to a port without TLS")
    return given
  }

  private static func prepare(_ invocation: Invocation, _ connection: AgentlessClient) async throws -> (
    EnvoyProgram, Dynamic
  ) {
    var configuration = try await configuration(invocation, connection)
    if let reason = await configuration.agent.unreachable() {
      invocation.console.err(
        "The agent's gRPC port is unreachable, so Envoy will wait for its configuration. Check "
          + "ports.grpc and -grpc-addr: \(reason)")
    }
    let program = try await EnvoyProgram.find(invocation[binary], in: invocation.environment)
    if !invocation[anyVersion] {
      try await program.check(against: connection.client)
      if let warning = program.warning { invocation.console.err(warning) }
    }
    configuration.version = program.version
    return (program, try configuration.json())
  }

  private static func configuration(
    _ invocation: Invocation, _ connection: AgentlessClient
  ) async throws -> EnvoyBootstrap {
    let client = connection.client
    let gateway = try GatewayRegistration(invocation)
    var envoy = EnvoyBootstrap()
    envoy.prometheus = try PrometheusEndpoint(invocation)
    envoy.node = try ProxyChoice.node(invocation)
    envoy.proxyID = ProxyChoice.id(invocation)
    if !invocation[AgentlessFlags.servers].isEmpty {
      try await awaitRegistration(of: envoy, client, invocation.console)
    }
    if let gateway, gateway.registers {
      envoy.proxyID = try await gateway.register(envoy.proxyID, client)
      if !invocation[bootstrap] { invocation.console.out("Registered service: \(envoy.proxyID)") }
    }
    var known: NodeService?
    if envoy.proxyID.isEmpty {
      let found = try await ProxyChoice.find(invocation, gateway, client)
      envoy.proxyID = found.id
      known = found
    }
    if !invocation[noCentralConfiguration] {
      let response = try await explaining("Error reading the proxy's registration from the agent") { [envoy] in
        try await client.mesh.registration(of: envoy.proxyID, onNode: envoy.node)
      }
      known = response.service
      envoy.datacenter = response.datacenter
      let proxy = response.service.proxy.value
      envoy.accessLogs = proxy.accessLogs
      envoy.options = EnvoyOptions(members: proxy.config.members, environment: invocation.environment)
    }
    envoy.service = envoy.proxyID
    if let known {
      if known.kind.isEmpty {
        throw CommandFailure(
          "This service is neither a sidecar nor a gateway: for an application, pass its id as -sidecar-for")
      }
      let name = known.proxy.value.destinationServiceName
      envoy.service = name.isEmpty ? known.service : name
      envoy.namespace = known.scope.namespace
      envoy.partition = known.scope.partition
    }
    let port = try await AgentPort.find(invocation, client)
    envoy.agent = port.agent
    if envoy.datacenter.isEmpty { envoy.datacenter = port.datacenter }
    try complete(&envoy, invocation, client.configuration, gateway)
    if let login = connection.login { envoy.token = try await login.token() }
    if port.prefersIPv6, !invocation.values.has(admin) { envoy.admin.host = "::1" }
    if invocation[logging] {
      invocation.console.err("Proxy \(envoy.proxyID) of \(envoy.service) asks the agent at \(envoy.agent.place)")
    }
    return envoy
  }

  /// Without an agent, the servers may be away, and whoever registers the proxy may be slower than whoever starts it.
  private static func awaitRegistration(of envoy: EnvoyBootstrap, _ client: ConsulClient, _ console: Console)
    async throws
  {
    var reported: ClientError?
    while true {
      do {
        _ = try await client.mesh.registration(of: envoy.proxyID, onNode: envoy.node)
        return
      } catch let error as ClientError where error.isTemporary || error.isNotFound {
        if error != reported { console.err("Waiting for the proxy's registration: \(error)") }
        reported = error
        try await Task.sleep(for: .milliseconds(500))
      }
    }
  }

  /// Fills in the settings that do not depend on the agent.
  private static func complete(
    _ envoy: inout EnvoyBootstrap, _ invocation: Invocation, _ connection: ClientConfiguration,
    _ gateway: GatewayRegistration?
  ) throws {
    envoy.namespace = connection.namespace ?? envoy.namespace
    envoy.partition = connection.partition ?? envoy.partition
    envoy.token = try connection.resolvedToken() ?? ""
    envoy.omitsOldTags = invocation[withoutOldTags]
    guard let place = HostPort(invocation[admin]) else {
      throw CommandFailure("Invalid -admin-bind: address \(invocation[admin]): missing port in address")
    }
    envoy.admin = HostPort(try HostName.resolve(place.host), place.port)
    if invocation.values.has(adminLog) {
      envoy.adminLog = invocation[adminLog]
      invocation.console.err(
        "-admin-access-log-path is deprecated: set AccessLogs in the proxy-defaults config entry instead")
    }
    if invocation[readyPort] > 0, !invocation[readyAddress].isEmpty {
      envoy.readiness = HostPort(invocation[readyAddress], invocation[readyPort])
    } else {
      envoy.readiness = gateway?.readiness
    }
  }
}
