import Model
import ProconsulMeshRules

/// What a valid config entry would do to the sidecars of pods. Its condition `Synced` says only that the servers have
/// stored it.
struct EntryReview {
  /// Why the entry would stop the traffic of pods, and what to do instead.
  private(set) var outage: (cause: String, remedy: String)?
  private(set) var warnings: [String]

  init(_ entry: ConfigEntry) {
    warnings = entry.caveats
    var extensions: [EnvoyExtension] = []
    // The built-in proxy fails closed at a setting that only Envoy can enforce.
    var closingSetting: String?
    if let defaults = entry.as(ServiceDefaults.self) { extensions = defaults.envoyExtensions }
    if let defaults = entry.as(ProxyDefaults.self) {
      extensions = defaults.envoyExtensions
      closingSetting = ["envoy_public_listener_json", "envoy_local_cluster_json"].first {
        defaults.config[$0]?.string?.isEmpty == false
      }
      let metrics = defaults.config["envoy_prometheus_bind_addr"]?.string ?? ""
      let others = metrics.isEmpty || metrics.hasSuffix(":\(PodOptions.usualAdminPort)") ? [] : [metrics]
      for place in others + defaults.expose.paths.map({ "port \($0.listenerPort)" }) {
        warnings.append(
          "To reach \(place) in a pod with traffic redirection, list the port in its annotation "
            + "transparent-proxy-exclude-inbound-ports. Metrics are always at port \(PodOptions.usualAdminPort).")
      }
    }
    for item in extensions {
      let proxyType = ExtensionArguments(item.arguments.members)["ProxyType"]
      guard ["", ServiceKind.connectProxy].contains(proxyType) else { continue }
      if item.name == "builtin/ext-authz" {
        warnings.append("Pods are unready while they may not call the service that authorizes their requests.")
      } else if item.required, ![LocalRateLimit.name, FaultInjection.name].contains(item.name) {
        closingSetting = "the required extension \(item.name)"
      }
    }
    if let closingSetting {
      outage = ("\(closingSetting) needs Envoy", "remove it, or set it only for services whose proxies are Envoys")
    }
    if let obstacle = entry.as(MeshDefaults.self)?.handshakeObstacle { outage = (obstacle, "change one of them") }
  }

  /// - Parameters:
  ///   - service: whose defaults the entry holds; nil if it applies to all proxies.
  ///   - pods: those of the installation.
  /// - Throws: if a pod would stop taking calls.
  func check(service: ServiceName?, _ pods: [KubernetesObject], _ placement: Placement) throws(ObjectProblem) {
    let affected = pods.first { pod in
      let name = pod.annotations[Annotations.prefix + "connect-service"] ?? ""
      let own = ServiceName(name, in: placement.scope(of: pod.namespace))
      return !pod.isGateway && !pod.hasEnded && [nil, own.folded].contains(service?.folded)
    }
    guard let outage, let affected else { return }
    throw ObjectProblem("spec: \(outage.cause), so calls to pods such as \(affected.key) would fail; \(outage.remedy)")
  }
}
