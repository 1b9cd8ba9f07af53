import ConsulClient
import Logging
import Model
import ProconsulAgent
import ProconsulDataPlane
import ProconsulSystem
import ProconsulTelemetry

/// `consul connect proxy`: runs the built-in proxy with the configuration that the agent has for it.
enum ProxyCommand {
  private static let level = Flag.string("log-level", default: "INFO", "Log level: trace, debug, info, warn or error.")
    .offering(.logLevels)
  private static let json = Flag.bool("log-json", "Log JSON, one record per line.")
  private static let admin = Flag.string("admin-bind", "Address and port on which to serve /ready and /metrics.")
  private static let concurrency = Flag<Int>.int(
    "concurrency", default: 1, "Number of threads that handle connections.")
  private static let drain = Flag.duration(
    "drain-time", default: .seconds(30),
    "How long open connections may continue when the proxy stops or a listener is removed."
  )
  private static let handover = Flag.string(
    "handover-socket",
    "Path of a Unix socket for restarts. A new proxy that starts with the same path takes over this proxy's "
      + "listeners.")
  private static let managed = Flag.bool(
    "managed",
    "Set by the agent. The proxy exits when it is deregistered. Without -handover-socket, it also exits when "
      + "the agent stops.")
  private static let reserved = Flag.strings(
    "reserved", "Set by the agent. A port, Unix socket or directory that the proxy must not listen on. May be repeated."
  )
  private static let probed = Flag.strings(
    "probe-port", placeholder: "port",
    "Local port to probe. /probe/PORT on -admin-bind returns 200 while this port accepts connections. May be "
      + "repeated.")
  private static let profile = Flag.string("pprof-addr", "Has no effect.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect proxy [options]",
      about: """
        Runs the built-in proxy as the sidecar of a service or as a gateway, until it is interrupted.

            $ consul connect proxy -sidecar-for web
            $ consul connect proxy -gateway mesh -register -address 10.0.0.7:8443

        You can also configure the proxy with flags instead of a registration. This example forwards local port 5432 to
        the service db, with the identity of the service web:

            $ consul connect proxy -service web -upstream db:5432

        With -server, the proxy needs no local agent. It must then be registered in the catalog:

            $ consul connect proxy -node-name vm-7 -proxy-id web-proxy -server consul.example.com \\
                -http-addr https://:8501 -login-method machines -login-bearer-token-file /run/identity

        The token needs service:write for the service that the proxy represents.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + ProxyChoice.flags + GatewayRegistration.flags + DescribedProxy.flags
        + AgentlessFlags.all + [
          ProxyChoice.nodeName.any, probed.any,
          level.any, json.any, admin.any, concurrency.any, drain.any, handover.any, managed.any, reserved.any,
          profile.any,
        ]
    ) { invocation in
      guard invocation.arguments.isEmpty else {
        throw CommandFailure("==> This command takes only flags: remove the other arguments")
      }
      guard let threshold = LogLevel(invocation[level]) else {
        throw CommandFailure(
          "==> Invalid log level: \(invocation[level]). Choose trace, debug, info, warn or error")
      }
      if !invocation[managed], !invocation[json] { invocation.console.out("==> Consul Connect proxy starting...") }
      Interrupts.ignoreHangups(LogOutput.logger("proxy"))
      let parent = CurrentProcess.parentID
      let failure = "==> Error preparing configuration"
      let connection = try await explaining(failure) { try AgentlessFlags.client(invocation) }
      let (settings, source) = try await explaining(failure) {
        try await prepare(invocation, connection.client)
      }
      LogOutput.shared.add(QueuedSink(to: .standardOutput, level: threshold, json: invocation[json]))
      let proxy = MeshProxy(settings, fetchKeySet: fetchKeySet, logger: source.logger)
      try await explaining("==> Error running proxy") {
        try await connection.loggingOutAfter {
          try await run(proxy, source, whileChildOf: invocation[managed] && settings.handover == nil ? parent : nil)
        }
      }
      return 0
    }
  }

  private static func prepare(_ invocation: Invocation, _ client: ConsulClient) async throws -> (
    MeshProxy.Settings, SnapshotSource
  ) {
    guard (1...256).contains(invocation[concurrency]) else {
      throw CommandFailure("-concurrency must be from 1 to 256")
    }
    var settings = MeshProxy.Settings()
    settings.workers = invocation[concurrency]
    settings.drainTime = max(invocation[drain], .zero).duration
    settings.reserved = ReservedAddresses(invocation[reserved])
    if !invocation[handover].isEmpty { settings.handover = invocation[handover] }
    if let place = try invocation.place(admin) { settings.adminAddresses.insert(.tcp(place.host, place.port)) }
    settings.probedPorts = try invocation[probed].map { try RedirectTrafficCommand.port($0, probed.name) }

    var source = SnapshotSource(
      client: client, id: ProxyChoice.id(invocation), node: try ProxyChoice.node(invocation),
      endsWithRegistration: invocation[managed])
    if source.id.isEmpty, ProxyChoice.service(invocation).isEmpty, invocation[GatewayRegistration.gateway].isEmpty {
      let described = try DescribedProxy(invocation)
      source.id = described.service.id
      source.described = described
      return (settings, source)
    }
    let gateway = try GatewayRegistration(invocation)
    if let gateway, gateway.registers { source.id = try await gateway.register(source.id, source.client) }
    if let place = gateway?.readiness { settings.adminAddresses.insert(.tcp(place.host, place.port)) }
    if source.id.isEmpty { source.id = try await ProxyChoice.find(invocation, gateway, source.client).id }
    return (settings, source)
  }

  /// A second signal terminates the process without draining its connections.
  private static func run(_ proxy: MeshProxy, _ source: SnapshotSource, whileChildOf parent: Int32?) async throws {
    do {
      try await Interrupts.cancelling {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
          defer { tasks.cancelAll() }
          tasks.addTask { try await source.feed(proxy) }
          tasks.addTask { await proxy.waitUntilReplaced() }
          tasks.addTask { try await AuditReports(proxy: proxy, client: source.client).run() }
          if let parent {
            tasks.addTask { while CurrentProcess.parentID == parent { try await Task.sleep(for: .milliseconds(250)) } }
          }
          try await tasks.next()
          try Task.checkCancellation()
        }
      }
    } catch is CancellationError {
      if source.described?.registers == true { try? await source.client.agent.deregister(service: source.id) }
    }
    source.logger.info("draining connections")
    await proxy.stop()
    await AuditReports(proxy: proxy, client: source.client).send()
  }
}

extension Invocation {
  /// Nil if the flag is not given.
  func place(_ flag: Flag<String>) throws(CommandFailure) -> HostPort? {
    if self[flag].isEmpty { return nil }
    guard let place = HostPort(self[flag]), (1...65535).contains(place.port) else {
      throw CommandFailure("-\(flag.name): \(self[flag].goQuoted) is not an address with a port")
    }
    return place
  }
}
