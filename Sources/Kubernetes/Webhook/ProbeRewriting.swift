import Model

/// Keeps the kubelet's probes working when inbound traffic is redirected to the sidecar, which asks for a certificate.
///
/// HTTP and gRPC probes get a port of the sidecar that forwards only their path. A TCP probe would always find the sidecar
/// listening, so it asks the sidecar to try the port.
struct ProbeRewriting {
  private static let firstPort = 20300

  private let options: PodOptions
  private let taken: Set<Int>
  private(set) var exposed: [ExposePath] = []
  private(set) var probedPorts: Set<Int> = []

  init(_ options: PodOptions, containers: [Dynamic]) {
    self.options = options
    let declared = containers.flatMap { $0.items("ports") }.compactMap { $0.integer("containerPort") }
    taken = Set(
      declared + options.upstreams.map(\.localBindPort) + options.namedPorts.map(\.port) + [
        options.adminPort, options.port,
      ])
  }

  mutating func rewrite(_ container: Dynamic) throws(ObjectProblem) -> Dynamic {
    var rewritten = container
    for kind in ["livenessProbe", "readinessProbe", "startupProbe"] {
      if let probe = container[kind] { rewritten.set(kind, try rewrite(probe, kind, of: container)) }
    }
    for hook in ["postStart", "preStop"] {
      // Exposing its path would let anybody run the hook.
      guard let action = container["lifecycle"]?[hook]?["httpGet"], let port = redirectedPort(action, of: container)
      else { continue }
      throw unreachable("\(hook) hook", of: container, port: port)
    }
    return rewritten
  }

  private mutating func rewrite(_ probe: Dynamic, _ kind: String, of container: Dynamic) throws(ObjectProblem)
    -> Dynamic
  {
    var probe = probe
    if var action = probe["httpGet"], let port = redirectedPort(action, of: container) {
      if action.text("scheme") == "HTTPS" { throw unreachable("HTTPS \(kind)", of: container, port: port) }
      let path = action.text("path").prefix { $0 != "?" }
      action.set("port", expose(path.hasPrefix("/") ? String(path) : "/\(path)", port: port, "http"))
      probe.set("httpGet", action)
    } else if var action = probe["grpc"], let port = redirectedPort(action, of: container) {
      action.set("port", expose("/grpc.health.v1.Health/Check", port: port, "http2"))
      probe.set("grpc", action)
    } else if let action = probe["tcpSocket"], let port = redirectedPort(action, of: container) {
      probedPorts.insert(port)
      probe.set("tcpSocket", nil)
      probe.set("httpGet", ["path": .string("/probe/\(port)"), "port": Dynamic(integer: options.adminPort)])
    }
    return probe
  }

  /// Nil if the kubelet reaches the port directly.
  private func redirectedPort(_ action: Dynamic, of container: Dynamic) -> Int? {
    let named = container.items("ports").first { $0["name"] != nil && $0["name"] == action["port"] }
    guard action.text("host").isEmpty, let port = action.integer("port") ?? named?.integer("containerPort") else {
      return nil
    }
    return options.excludedInboundPorts.contains(port) ? nil : port
  }

  /// - Returns: the sidecar's port for it.
  private mutating func expose(_ path: String, port: Int, _ protocol: String) -> Dynamic {
    if let known = exposed.first(where: { $0.path == path && $0.localPathPort == port }) {
      return Dynamic(integer: known.listenerPort)
    }
    var new = ExposePath()
    new.path = path
    new.localPathPort = port
    new.protocol = `protocol`
    new.listenerPort = exposed.last.map { $0.listenerPort + 1 } ?? Self.firstPort
    while taken.contains(new.listenerPort) { new.listenerPort += 1 }
    exposed.append(new)
    return Dynamic(integer: new.listenerPort)
  }

  private func unreachable(_ what: String, of container: Dynamic, port: Int) -> ObjectProblem {
    Annotations.problem(
      "transparent-proxy",
      "the \(what) of container \(container.text("name")) cannot pass the sidecar; use exec, or add port \(port) to "
        + "\(Annotations.prefix)transparent-proxy-exclude-inbound-ports")
  }
}
