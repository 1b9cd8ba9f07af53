package import Model

extension ConfigEntrySource {
  /// The ingress and API gateways, in all namespaces, that route to each service.
  package var gatewaysByService: [ServiceName: Set<ServiceName>] {
    var gateways: [ServiceName: Set<ServiceName>] = [:]
    for scope in allScopes {
      let source = self.in(scope)
      for gateway in source.entries(IngressGateway.self) {
        for service in gateway.listeners.flatMap(\.services) {
          gateways[service.target(from: scope), default: []].insert(gateway.service)
        }
      }
      for gateway in source.entries(APIGateway.self) {
        for service in source.attachedListeners(of: gateway.name).flatMap(\.services) {
          gateways[service.name, default: []].insert(gateway.service)
        }
      }
    }
    return gateways
  }
}

extension MeshPreview {
  /// Warns about the other ways in which the change can interrupt traffic, and about effects that cannot be predicted.
  ///
  /// - Parameter mayRead: whether a service and its intentions may be shown.
  package func warnings(mayRead: (ServiceName) -> Bool) -> [String] {
    var warnings = endedExports + gatewayWarnings(mayRead: mayRead)
    for (service, old, new) in rerouted {
      let remote = new.compactMap(\.serving).filter { target in
        !isLocal(target) && !old.contains { $0.serving?.id == target.id }
      }
      guard let target = remote.first, mayRead(service) else { continue }
      warnings.append(
        "Traffic to \(service.label) would go to \(label(of: target)). The preview cannot see its instances.")
    }
    let names = Set(
      changed.filter { $0.kind == .serviceDefaults || $0.kind == .proxyDefaults }.map { id in
        id.kind == .proxyDefaults ? ServiceName(anyService, in: id.home) : id.service
      })
    let switched = names.filter {
      ServiceProtocol.of($0.name, in: before.in($0.scope)) != ServiceProtocol.of($0.name, in: after.in($0.scope))
    }.map { $0.name == anyService ? "all services without their own protocol" : $0.label }.sorted()
    if !switched.isEmpty {
      let listed =
        switched.prefix(5).joined(separator: ", ") + (switched.count > 5 ? " and \(switched.count - 5) more" : "")
      warnings.append("The protocol changes for \(listed). Calls fail unless the instances speak the new protocol.")
    }
    for id in changed where id.kind == .mesh || id.kind == .jwtProvider {
      let users = id.kind == .mesh ? "all proxies" : "every call that needs a JWT of this provider"
      warnings.append("\(id) applies to \(users). The preview cannot predict the effects of its settings.")
    }
    return warnings
  }

  private func gatewayWarnings(mayRead: (ServiceName) -> Bool) -> [String] {
    let old = before.gatewaysByService
    let new = after.gatewaysByService
    var warnings: [String] = []
    for service in Set(old.keys).union(new.keys) where old[service] != new[service] && mayRead(service) {
      for gateway in (old[service] ?? []).subtracting(new[service] ?? []) where mayRead(gateway) {
        warnings.append("The gateway \(gateway.label) would no longer route to \(service.label).")
      }
      guard service.name != anyService else { continue }
      let shares = shares(of: service, in: after)
      for gateway in (new[service] ?? []).subtracting(old[service] ?? []) where mayRead(gateway) {
        let start = "The gateway \(gateway.label) would route to \(service.label), but"
        if let denied = ends(shares).first(where: { mayRead($0) && denies(gateway, $0) }) {
          warnings.append("\(start) the intentions of \(denied.label) deny its calls.")
        }
        if let share = shares.first(where: { $0.serving == nil }) {
          warnings.append("\(start) \(label(of: share.target)) has no healthy instance.")
        }
      }
    }
    return warnings.sorted()
  }

  private var endedExports: [String] {
    let partitions = Set(changed.filter { $0.kind == .exportedServices || $0.kind == .samenessGroup }.map(\.home))
    func consumers(_ export: Export) -> [String] {
      export.peers.map { "peer \($0)" } + export.partitions.map { "partition \($0)" }
    }
    return partitions.sorted().flatMap { scope in
      let remaining = after.in(scope).exports
      return before.in(scope).exports.flatMap { export in
        let kept = remaining.filter { $0.service.covers(export.service) }.flatMap(consumers)
        return consumers(export).filter { !kept.contains($0) }.map {
          "The export of \(export.service.label) to \($0) would end, so calls from there would fail."
        }
      }
    }
  }
}
