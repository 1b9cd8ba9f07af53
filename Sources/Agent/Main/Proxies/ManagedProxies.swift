import Basics
import ConsulClient
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulLocalAgent
import ProconsulProcesses
import ProconsulSystem
import ProconsulTelemetry
import Subprocess

/// Runs a built-in proxy for each service with `connect { proxy { … } }` in its own process, and restarts it when it exits.
///
/// With a data directory the proxies outlive the agent, so that a restart interrupts no traffic. The next agent starts new ones,
/// which take the listeners over.
actor ManagedProxies {
  private let local: LocalAgent
  private let configuration: RuntimeConfiguration
  private let logger = LogOutput.logger("agent.proxy")
  private var running: [ServiceName: (token: String, task: Task<Void, Never>)] = [:]
  private var follower: Task<Void, Never>?

  init(_ local: LocalAgent, _ configuration: RuntimeConfiguration) {
    self.local = local
    self.configuration = configuration
  }

  func start() {
    let (changes, changed) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    local.observeManagedSidecars { changed.yield() }
    changed.yield()
    follower = Task {
      for await _ in changes where !Task.isCancelled {
        reconcile()
        // The agent's own tokens change without notice.
        if !running.isEmpty { changed.yield() }
        try? await Task.sleep(for: .milliseconds(250))
      }
    }
  }

  func stop() {
    follower?.cancel()
    running = [:]
  }

  private func reconcile() {
    let wanted = local.managedSidecars
    for (id, proxy) in running where wanted[id] != proxy.token {
      running[id] = nil
      // A proxy restarted with a new token needs time to take over the listeners.
      let grace = Duration.seconds(wanted[id] == nil || configuration.dataDirectory.isEmpty ? 0 : 10)
      Task {
        try? await Task.sleep(for: grace)
        proxy.task.cancel()
      }
    }
    for (id, token) in wanted where running[id] == nil {
      running[id] = (token, Task { await supervise(id, token: token) })
    }
  }

  private func supervise(_ id: ServiceName, token: String) async {
    func refuse(_ reason: String) {
      logger.error("not starting a managed proxy", metadata: ["proxy": "\(id.label)", "reason": "\(reason)"])
    }
    guard !CurrentProcess.isRoot || configuration.connect.allowManagedProxyAsRoot else {
      return refuse("the agent runs as root, and connect.proxy.allow_managed_root is not set")
    }
    guard let access = configuration.localClientConfiguration else {
      return refuse("the agent has no HTTP or HTTPS port")
    }
    let backoff = Backoff(from: .milliseconds(100), upTo: .seconds(10))
    var earlyExits = 0
    var pause = Duration.zero
    while (try? await Task.sleep(for: pause)) != nil, running[id]?.token == token {
      let began = ContinuousClock.now
      let outcome = await run(id, token: token, access)
      guard running[id]?.token == token, !Task.isCancelled else { return }
      earlyExits = began.duration(to: .now) > .seconds(30) ? 0 : earlyExits + 1
      pause = earlyExits == 0 ? .zero : backoff.delay(after: earlyExits)
      logger.warning(
        "a managed proxy has exited",
        metadata: ["proxy": "\(id.label)", "status": "\(outcome)", "retry_in": "\(GoDuration(pause))"])
    }
  }

  /// The ports and Unix sockets at which the agent receives tokens.
  private nonisolated var ownPlaces: [String] {
    let addresses = configuration.addresses
    let places = (addresses.http + addresses.https + addresses.grpc + addresses.grpcTLS).map { address in
      switch address {
      case .ip(_, let port): String(port)
      // A relative path must not look like a port.
      case .unix(let path): path.hasPrefix("/") ? path : "./" + path
      }
    }
    return places + (configuration.isServer ? [String(configuration.ports.server)] : [])
  }

  /// - Returns: how the process exited.
  private nonisolated func run(_ id: ServiceName, token: String, _ access: ClientConfiguration) async -> String {
    var words = ["connect", "proxy", "-proxy-id=\(id.name)", "-managed", "-log-level=\(configuration.logging.level)"]
    if configuration.hasTenancy { words.append("-namespace=\(id.scope)") }
    if configuration.logging.json { words.append("-log-json") }
    words += ownPlaces.map { "-reserved=\($0)" }
    if !configuration.dataDirectory.isEmpty {
      let folder = configuration.dataDirectory + "/proxies"
      try? FileSystem.ensureDirectory(folder, permissions: 0o700)
      words.append("-reserved=\(folder)")
      words.append("-handover-socket=\(folder)/\(StructureHash(id.label).text)")
    }
    let address =
      switch access.address.endpoint {
      case .unixSocket(let path): "unix://\(path)"
      case .host(let host, let port): (host.contains(":") ? "[\(host)]" : host) + ":\(port)"
      }
    // Do not inherit the agent's environment, which may hold a more privileged token.
    let environment: [Subprocess.Environment.Key: String?] = [
      "CONSUL_HTTP_ADDR": address, "CONSUL_HTTP_SSL": String(access.address.isSecure), "CONSUL_HTTP_TOKEN": token,
      "CONSUL_CACERT": access.tls.authorityFile, "CONSUL_CAPATH": access.tls.authorityDirectory,
      "CONSUL_CLIENT_CERT": access.tls.certificateFile, "CONSUL_CLIENT_KEY": access.tls.keyFile,
      "CONSUL_TLS_SERVER_NAME": access.tls.serverName,
    ]
    var platform = PlatformOptions()
    platform.createSession = true
    platform.teardownSequence = [.send(signal: .terminate, allowedDurationToNextStep: .seconds(35))]
    do {
      // The agent's own program, also after an upgrade has replaced its file.
      let result = try await Subprocess.run(
        CurrentProcess.executable.map(Executable.file) ?? .name("consul"),
        arguments: Arguments(executablePathOverride: CurrentProcess.name, remainingValues: words),
        environment: .custom(environment.compactMapValues(\.self)), platformOptions: platform,
        output: .currentStandardOutput, error: .currentStandardError)
      return "\(result.terminationStatus)"
    } catch {
      return "\(error)"
    }
  }
}
