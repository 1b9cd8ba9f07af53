import Model
import ProconsulMeshRules

extension ProxyExtension {
  /// Whether traffic must stop where the extension cannot work. External authorization exists to refuse requests, so it is never
  /// left out; without `Required` it only lets them pass while its service is away.
  package var isIndispensable: Bool { settings.required || settings.name == "builtin/ext-authz" }

  /// Whether it is meant for a proxy of this kind. Lambda is the only one that is about those who call a service.
  package func applies(to proxyKind: String) -> Bool {
    if isLambda { return !upstream.isEmpty }
    let wanted = arguments["ProxyType"]
    return upstream.isEmpty && proxyKind == (wanted.isEmpty ? ServiceKind.connectProxy : wanted)
  }

  fileprivate var isLambda: Bool { settings.name == "builtin/aws/lambda" }
  fileprivate var arguments: ExtensionArguments { ExtensionArguments(settings.arguments.members) }
}

extension Closures {
  /// Closes what an extension would have changed.
  package mutating func add(_ item: ProxyExtension, of snapshot: ProxySnapshot, reason: String) {
    func closeClusters(of services: [String]) {
      for cluster in snapshot.clusters where cluster.role != .local && services.contains(cluster.service) {
        clusters[cluster.name] = reason
      }
    }
    func closeListeners(_ side: String, where isConcerned: (ListenerChain) -> Bool = { _ in true }) {
      for listener in snapshot.listeners where listener.isOn(side, of: snapshot.kind) {
        // Nobody knows here which protocols a listener speaks that a user wrote.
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
    case LocalRateLimit.name: closeListeners("inbound") { $0.http != nil }
    case "builtin/wasm":
      closeListeners(arguments["ListenerType"]) { ($0.http != nil) == (arguments["Protocol"] == "http") }
    case "builtin/property-override":
      for filter in arguments.list("Patches").map({ $0.at("ResourceFilter") }) {
        let services = filter.list("Services").map { $0["Name"] }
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
  /// All listeners of an API gateway are of one kind. Extensions leave exposed paths alone.
  fileprivate func isOn(_ side: String, of proxyKind: String) -> Bool {
    if proxyKind == ServiceKind.apiGateway { return true }
    return (direction == .outbound) == (side == "outbound") && !name.hasPrefix("exposed_path_")
  }
}
