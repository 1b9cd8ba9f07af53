import Model

/// Validates the arguments of the built-in Envoy extensions (Consul documentation, "Envoy extensions").
enum EnvoyExtensionRules {
  static func problems(_ extensions: [EnvoyExtension]) -> [String] {
    extensions.enumerated().compactMap { index, item in
      let place = "invalid EnvoyExtensions[\(index)]"
      if item.name.isEmpty { return "\(place): Name is required" }
      if let reason = EnterpriseMesh.refusal(ofExtension: item.name) { return "\(place)[\(item.name)]: \(reason)" }
      guard let rules = builtIn[item.name] else {
        let names = builtIn.keys.sorted().joined(separator: ", ")
        return "\(place)[\(item.name)]: unknown extension; use one of \(names)"
      }
      let problems = rules(ExtensionArguments(item.arguments.members))
      return problems.isEmpty ? nil : "\(place)[\(item.name)]: " + ErrorList.text(problems)
    }
  }

  private static let builtIn: [String: @Sendable (ExtensionArguments) -> [String]] = [
    "builtin/aws/lambda": lambda, "builtin/ext-authz": authorization, "builtin/lua": lua,
    "builtin/otel-access-logging": accessLogging, "builtin/property-override": propertyOverride, "builtin/wasm": wasm,
    LocalRateLimit.name: { proxyType($0) + LocalRateLimit($0).complaints },
    FaultInjection.name: { proxyType($0) + FaultInjection($0).complaints },
  ]

  // MARK: Extensions

  @Sendable private static func lambda(_ arguments: ExtensionArguments) -> [String] {
    var problems: [String] = []
    if arguments["ARN"].isEmpty { problems.append("ARN is missing; set the ARN of the function to call") }
    if !["", "synchronous", "asynchronous"].contains(arguments["InvocationMode"].lowercased()) {
      problems.append("unknown InvocationMode \(arguments["InvocationMode"].goQuoted); use synchronous or asynchronous")
    }
    return problems
  }

  @Sendable private static func lua(_ arguments: ExtensionArguments) -> [String] {
    var problems: [String] = []
    if arguments["Script"].isEmpty { problems.append("Script is missing; set it to the Lua source") }
    if !["connect-proxy", "api-gateway"].contains(arguments["ProxyType"]) {
      problems.append("unknown ProxyType \(arguments["ProxyType"].goQuoted); use connect-proxy or api-gateway")
    }
    if !["inbound", "outbound"].contains(arguments["Listener"]) {
      problems.append("unknown Listener \(arguments["Listener"].goQuoted); use inbound or outbound")
    }
    return problems
  }

  @Sendable private static func wasm(_ arguments: ExtensionArguments) -> [String] {
    var problems: [String] = []
    if !["tcp", "http"].contains(arguments["Protocol"]) {
      problems.append("unknown Protocol \(arguments["Protocol"].goQuoted); use tcp or http")
    }
    if !["inbound", "outbound"].contains(arguments["ListenerType"]) {
      problems.append(
        "unknown ListenerType \(arguments["ListenerType"].goQuoted); use inbound or outbound")
    }
    if !["", "connect-proxy", "api-gateway"].contains(arguments["ProxyType"]) {
      problems.append("unknown ProxyType \(arguments["ProxyType"].goQuoted); use connect-proxy or api-gateway")
    }
    let code = arguments.at("PluginConfig", "VmConfig", "Code")
    let local = code.at("Local")
    let remote = code.at("Remote")
    if local.isEmpty == remote.isEmpty {
      problems.append("VmConfig.Code needs a single source; set either Local or Remote")
    }
    if local.isEmpty {
      let uri = remote.at("HttpURI")
      if uri["URI"].isEmpty || uri.at("Service")["Name"].isEmpty {
        problems.append("the plugin cannot be downloaded; set Remote.HttpURI.Service and Remote.HttpURI.URI")
      }
      if remote["SHA256"].isEmpty { problems.append("a downloaded plugin must be verified; set Remote.SHA256") }
    } else if local["Filename"].isEmpty {
      problems.append("Local.Filename is missing; set the path of the plugin on the proxy's host")
    }
    return problems
  }

  @Sendable private static func authorization(_ arguments: ExtensionArguments) -> [String] {
    let config = arguments.at("Config")
    let services = [config.at("GrpcService"), config.at("HttpService")].filter { !$0.isEmpty }
    guard let service = services.first, services.count == 1 else {
      return proxyType(arguments) + [
        "Config needs a single authorization service; set either GrpcService or HttpService"
      ]
    }
    return proxyType(arguments) + target(service.at("Target"))
  }

  @Sendable private static func accessLogging(_ arguments: ExtensionArguments) -> [String] {
    let config = arguments.at("Config")
    return proxyType(arguments) + target(config.at("GrpcService").at("Target"))
  }

  @Sendable private static func propertyOverride(_ arguments: ExtensionArguments) -> [String] {
    let patches = arguments.list("Patches")
    if patches.isEmpty {
      return proxyType(arguments) + ["Patches is empty; add a patch, or remove the extension"]
    }
    return proxyType(arguments)
      + patches.enumerated().compactMap { index, patch in
        let problem = patchProblem(patch)
        return problem.map { "invalid Patches[\(index)]: \($0)" }
      }
  }

  private static func patchProblem(_ patch: ExtensionArguments) -> String? {
    let filter = patch.at("ResourceFilter")
    let types = ["cluster", "cluster-load-assignment", "listener", "route"]
    if !types.contains(filter["ResourceType"]) {
      return "unknown ResourceType; use one of \(types.joined(separator: ", "))"
    }
    if !["inbound", "outbound"].contains(filter["TrafficDirection"]) {
      return "unknown TrafficDirection; use inbound or outbound"
    }
    if !["add", "remove"].contains(patch["Op"]) { return "unknown Op; use add or remove" }
    if patch["Path"].isEmpty { return "Path is missing; name the field to patch" }
    if patch["Op"] == "add", patch.value("Value") == nil {
      return "an add has no Value; set what the field should become"
    }
    if patch["Op"] == "remove", patch.value("Value") != nil { return "a remove takes no Value; delete it" }
    let target = patch["Path"].split(separator: "/").last.map(String.init) ?? ""
    if patch["Op"] == "add", durations.contains(target) {
      return "Path names a duration, and patches cannot set durations"
    }
    return nil
  }

  /// Duration fields of clusters, endpoints, listeners and routes: they are messages, which an override cannot set (Envoy
  /// documentation, "API v3").
  private static let durations: Set<String> = [
    "connect_timeout", "cleanup_interval", "dns_refresh_rate", "dns_jitter", "update_merge_window", "interval",
    "base_ejection_time", "max_ejection_time", "max_ejection_time_jitter", "endpoint_stale_after",
    "listener_filters_timeout", "transport_socket_connect_timeout", "timeout", "idle_timeout", "max_stream_duration",
    "max_connection_duration", "per_try_timeout", "per_try_idle_timeout", "max_grpc_timeout", "grpc_timeout_offset",
    "no_traffic_interval", "unhealthy_interval", "healthy_edge_interval", "initial_jitter", "interval_jitter",
  ]

  // MARK: Parts

  private static func proxyType(_ arguments: ExtensionArguments) -> [String] {
    let type = arguments["ProxyType"]
    return ["", "connect-proxy", "api-gateway"].contains(type)
      ? [] : ["unknown ProxyType \(type.goQuoted); use connect-proxy or api-gateway"]
  }

  private static func target(_ target: ExtensionArguments) -> [String] {
    let uri = target["URI"]
    if target.at("Service")["Name"].isEmpty == uri.isEmpty {
      return ["Target needs a single destination; set either Service or URI"]
    }
    let isLocal = uri.isEmpty || ["localhost:", "127.0.0.1:", "::1:"].contains { uri.hasPrefix($0) }
    return isLocal
      ? []
      : [
        "Target.URI \(uri.goQuoted) is not on the proxy's host; use localhost, 127.0.0.1 or ::1, or set "
          + "Target.Service"
      ]
  }
}
