extension NodeService {
  /// The rules of its kind that this instance violates; empty if it is valid.
  public var problems: [String] {
    var problems = portProblems + thresholdProblems
    switch proxyKind {
    case .sidecar: problems += proxyProblems
    case .meshGateway, .terminatingGateway:
      if port == 0 { problems.append("the \(kind) has no Port; set the port on which it accepts connections") }
      problems += gatewayProblems
    case .ingressGateway, .apiGateway: problems += gatewayProblems
    case nil: problems += [EnterpriseMesh.refusal(ofKind: kind)].compactMap(\.self)
    }
    if proxyKind == .meshGateway, !scope.isDefaultNamespace {
      problems.append("a mesh gateway serves all namespaces; register it in the default namespace")
    }
    if connect.value.native, port == 0, ports.isEmpty, socketPath.isEmpty {
      problems.append("the mesh cannot reach this native service; give it a Port or a SocketPath")
    }
    if let sidecar = connect.value.sidecarService?.value { problems += sidecarProblems(sidecar) }
    return problems
  }

  /// `problems` as one error message; nil if there are none.
  public var problemText: String? { Self.list(problems) }

  /// A heading with the count, followed by one bullet per problem.
  public static func list(_ problems: [String]) -> String? { problems.isEmpty ? nil : ErrorList.text(problems) }

  private var proxyProblems: [String] {
    let proxy = proxy.value
    var problems: [String] = []
    if proxy.destinationServiceName.isEmpty {
      problems.append("Proxy.DestinationServiceName is missing; name the service that this proxy represents")
    }
    if proxy.destinationServiceName == "*" {
      problems.append(
        "Proxy.DestinationServiceName is \"*\", but a proxy represents a single service; name that service")
    }
    if port == 0, socketPath.isEmpty {
      problems.insert("the mesh cannot reach this connect-proxy; give it a Port or a SocketPath", at: 0)
    }
    if connect.value.native {
      problems.append("Connect.Native is set on a proxy; remove it, or register the service without Kind")
    }
    return problems + proxy.portProblems + upstreamProblems(proxy.upstreams) + exposeProblems(proxy.expose)
  }

  private func upstreamProblems(_ upstreams: [Upstream]) -> [String] {
    var problems: [String] = []
    var destinations: Set<String> = []
    var addresses: Set<String> = []
    for upstream in upstreams {
      if let problem = upstream.problem {
        problems.append(problem)
        continue
      }
      let address = upstream.bindAddress
      if !address.isEmpty, !addresses.insert(address).inserted {
        problems.append(
          "two upstreams listen on \"\(address)\"; give each its own local port or socket path"
        )
      }
      let type = upstream.destinationType.isEmpty ? UpstreamType.service.rawValue : upstream.destinationType
      let destination =
        "[type=\"\(type)\", name=\"\(upstream.destinationName)\", partition=\"\(upstream.destinationPartition)\", "
        + "namespace=\"\(upstream.destinationNamespace)\", peer=\"\(upstream.destinationPeer)\", "
        + "datacenter=\"\(upstream.datacenter)\""
        + (upstream.destinationPort.isEmpty ? "]" : ", port=\"\(upstream.destinationPort.folded)\"]")
      if !destinations.insert(destination).inserted {
        problems.append("the upstream \(destination) is listed twice; remove one")
      }
    }
    return problems
  }

  private func exposeProblems(_ expose: ExposeConfig) -> [String] {
    var problems: [String] = []
    var paths: Set<String> = []
    for path in expose.paths {
      if path.path.isEmpty { problems.append("an exposed path has no Path; set one, such as \"/health\"") }
      if !paths.insert(path.path).inserted { problems.append("the path \(path.path) is exposed twice; remove one") }
      if path.listenerPort <= 0 || path.listenerPort > 65535 {
        problems.append("ListenerPort \(path.listenerPort) is out of range; use 1 to 65535")
      }
      if !["", "http", "http2"].contains(path.protocol) {
        problems.append("cannot expose \(path.path) over '\(path.protocol)'; use http or http2")
      }
    }
    return problems
  }

  private var gatewayProblems: [String] {
    let proxy = proxy.value
    func invalid(_ name: String) -> String { "Proxy.\(name) applies only to sidecars; remove it from this \(kind)" }
    var problems: [String] = []
    if !proxy.destinationServiceName.isEmpty { problems.append(invalid("DestinationServiceName")) }
    if !proxy.destinationServiceID.isEmpty { problems.append(invalid("DestinationServiceID")) }
    if !proxy.localServiceAddress.isEmpty { problems.append(invalid("LocalServiceAddress")) }
    if proxy.localServicePort != 0 { problems.append(invalid("LocalServicePort")) }
    if !proxy.localServicePorts.isEmpty { problems.append(invalid("LocalServicePorts")) }
    if !proxy.upstreams.isEmpty { problems.append(invalid("Upstreams")) }
    return problems
  }

  private func sidecarProblems(_ sidecar: ServiceDefinition) -> [String] {
    if kind != ServiceKind.typical { return ["a \(kind) needs no sidecar; remove Connect.SidecarService"] }
    var problems: [String] = []
    if !sidecar.id.isEmpty {
      problems.append("the agent derives a sidecar's ID from its service; remove SidecarService.ID")
    }
    if sidecar.connect?.value.sidecarService != nil {
      problems.append("sidecars cannot be nested; remove the inner SidecarService")
    }
    return problems
  }
}

extension Upstream {
  /// Why this upstream is invalid, regardless of the others.
  var problem: String? {
    if knownType == nil {
      return "unknown upstream DestinationType \"\(destinationType)\"; use service or prepared_query"
    }
    if destinationName.isEmpty {
      return "an upstream has no DestinationName; name the service or query that it leads to"
    }
    if destinationName == "*", !centrallyConfigured {
      return "an upstream's DestinationName is \"*\"; name a single service"
    }
    if let portProblem { return portProblem }
    if centrallyConfigured { return nil }
    if localBindPort == 0, localBindSocketPath.isEmpty {
      return "an upstream has nowhere to listen; set LocalBindPort or LocalBindSocketPath"
    }
    if localBindPort != 0, !localBindSocketPath.isEmpty {
      return "an upstream sets both LocalBindPort and LocalBindSocketPath; keep one"
    }
    return nil
  }

  /// Where the proxy listens for this upstream: `address:port` or a path.
  var bindAddress: String {
    if centrallyConfigured { return "" }
    if !localBindSocketPath.isEmpty { return localBindSocketPath }
    return "\(localBindAddress.isEmpty ? "127.0.0.1" : localBindAddress):\(localBindPort)"
  }
}
