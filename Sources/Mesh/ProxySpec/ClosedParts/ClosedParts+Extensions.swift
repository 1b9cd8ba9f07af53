import Model
import ProconsulMeshRules

extension ProxyExtension {
  /// Whether traffic must stop if the extension cannot be applied. External authorization exists to reject requests, so
  /// it is never skipped; without `Required` it only fails open while its service is unreachable.
  package var isIndispensable: Bool { settings.required || settings.name == "builtin/ext-authz" }

  /// Whether it applies to a proxy of this kind. Only the Lambda extension applies to the callers of a service.
  package func applies(to proxyKind: String) -> Bool {
    if isLambda { return !upstream.isEmpty }
    let wanted = arguments["ProxyType"]
    return upstream.isEmpty && proxyKind == (wanted.isEmpty ? ServiceKind.connectProxy : wanted)
  }

  /// Whether the listener is on the side that the argument `ListenerType` names.
  package func modifies(_ listener: ProxyListener, of proxyKind: String) -> Bool {
    listener.isOn(arguments["ListenerType"], of: proxyKind)
  }

  fileprivate var isLambda: Bool { settings.name == "builtin/aws/lambda" }
  fileprivate var arguments: ExtensionArguments { ExtensionArguments(settings.arguments.members) }
}

extension ClosedParts {
  /// Closes the parts that an extension would have modified.
  package mutating func add(_ item: ProxyExtension, of snapshot: ProxySnapshot, reason: String) {
    func closeClusters(of services: [String]) {
      for cluster in snapshot.clusters where cluster.role != .local && services.contains(cluster.service) {
        clusters[cluster.name] = reason
      }
    }
    func closeListeners(_ side: String, where isConcerned: (ListenerChain) -> Bool = { _ in true }) {
      for listener in snapshot.listeners where listener.isOn(side, of: snapshot.kind) {
        // The protocols of a user-supplied listener are unknown.
        if !listener.envoyJSON.isEmpty || listener.allChains.contains(where: isConcerned) {
          listeners[listener.id] = reason
        }
      }
    }

    guard item.applies(to: snapshot.kind) else { return }
    if item.isLambda { return closeClusters(of: [item.upstream]) }
    let arguments = item.arguments
    switch item.settings.name {
    case "builtin/ext-authz", "builtin/otel-access-logging": closeListeners(arguments["ListenerType"])
    case "builtin/lua": closeListeners(arguments["Listener"]) { $0.http != nil }
    case LocalRateLimit.name, FaultInjection.name: closeListeners("inbound") { $0.http != nil }
    case "builtin/wasm":
      closeListeners(arguments["ListenerType"]) { ($0.http != nil) == (arguments["Protocol"] == "http") }
    case "builtin/property-override":
      for filter in arguments.list("Patches").map({ $0.at("ResourceFilter") }) {
        let services = filter.list("Services").map { $0.service(from: snapshot.scope) }
        if filter["TrafficDirection"] == "outbound", !services.isEmpty {
          closeClusters(of: services)
        } else {
          closeListeners(filter["TrafficDirection"])
        }
      }
    default:
      closeListeners("inbound")
      closeListeners("outbound")
    }
  }
}

extension ProxyListener {
  /// The listeners of an API gateway have no direction. Extensions do not apply to exposed paths.
  fileprivate func isOn(_ side: String, of proxyKind: String) -> Bool {
    if proxyKind == ServiceKind.apiGateway { return true }
    return (direction == .outbound) == (side == "outbound") && !isExposedPath
  }

  package var isExposedPath: Bool { direction == .inbound && name.hasPrefix("exposed_path_") }
}
