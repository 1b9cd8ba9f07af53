package import ProconsulKernel
package import ProconsulMeshRules
package import ProconsulStore
import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulProxySpec

/// Builds the snapshots of a datacenter's proxies before and after a change of config entries, and compares them.
package struct MeshPreview {
  /// Proxies with equal inputs.
  struct Proxy {
    let before: NodeService
    let after: NodeService
    /// For the caller `*`: the registered services that it stands in for.
    var members: Set<ServiceName> = []
    /// False for a gateway that has a config entry but no instance.
    var isRegistered = true

    var identity: ServiceName { before.identity }
  }

  struct Finding: Hashable {
    let text: String
    let kind: Harm.Kind?
  }

  let old: MeshVersion
  let new: MeshVersion
  var effects = MeshEffects()
  /// The intentions of each destination so far, before and after the change.
  var policies: [ServiceName: (old: CallerPolicy, new: CallerPolicy, differ: Bool)] = [:]
  /// The callers and services for which the protocol changes, and whether the proxies go on to parse requests.
  var switched: [Bool: Set<String>] = [:]

  /// The services whose sidecars have a finding in common, which is then reported once.
  var sidecars: [Finding: Set<ServiceName>] = [:]

  /// See `MeshPreviewer`.
  @Sendable package static func effects(
    _ context: WriteContext, after: StateSnapshot, changed: [ConfigEntryID], reader: Reader?
  ) -> MeshEffects {
    var preview = MeshPreview(
      old: MeshVersion(context.state.in(.default), context, reader: reader),
      new: MeshVersion(after, context, reader: reader))
    for proxy in preview.proxies(changed) { preview.compare(proxy) }
    preview.compareIntentions(changed)
    preview.compareExports(changed)
    for (finding, services) in preview.sidecars {
      let named = services.filter { $0.name != anyService }.map(\.label).sorted()
      let names =
        AgentReleases.abridged(named) + (named.count < services.count ? ["callers without a listed upstream"] : [])
      let noun = services.count == 1 && named.count == 1 ? "sidecar" : "sidecars"
      preview.effects.warn("The \(noun) of \(names.joined(separator: ", ")) \(finding.text)", as: finding.kind)
    }
    for (isParsed, names) in preview.switched {
      let text = "The protocol changes for \(AgentReleases.abridged(names.sorted()).joined(separator: ", "))."
      preview.effects.warn(
        text + (isParsed ? " Calls fail unless the instances speak the new protocol." : ""),
        as: isParsed ? .incomplete : nil)
    }
    for id in changed
    where id.kind == .mesh || (id.kind == .jwtProvider && context.state.entry(JWTProvider.self, id.service) != nil) {
      let users = id.kind == .mesh ? "all proxies" : "every call that needs a JWT of this provider"
      preview.effects.warn(
        "\(id) applies to \(users). The preview cannot predict the effects of its settings.", as: .incomplete)
    }
    return preview.effects
  }

  /// Whether a finding about these services may be shown. If not, the preview says that it is incomplete.
  mutating func mayShow(_ services: [ServiceName], _ permission: (String) -> Permission = Permission.serviceRead)
    -> Bool
  {
    let isAllowed = services.allSatisfy { service in
      let scope = service.scope.isAllNamespaces ? service.scope.defaultNamespace : service.scope
      return service.name.isEmpty || old.reader?.in(scope).allows(permission(service.name)) ?? true
    }
    if !isAllowed { noteHiddenEffects() }
    return isAllowed
  }

  mutating func noteHiddenEffects() {
    effects.warn(
      "The preview may be incomplete, because the token cannot read all services, nodes and intentions.",
      as: .incomplete)
  }

  /// The registered proxies, one caller `*` for each kind of transparent sidecar, and one for all other callers.
  private func proxies(_ changed: [ConfigEntryID]) -> [Proxy] {
    var proxies: [[UInt8]: Proxy] = [:]
    var natives: Set<ServiceName> = []
    for scope in old.state.allScopes {
      for instance in old.state.in(scope).serviceDump(kind: nil).value.map(\.service.value) {
        if instance.connect.value.native { natives.insert(ServiceName(instance.service, in: scope)) }
        guard instance.proxyKind != nil, case let key = instance.sharedSettings.messagePack, proxies[key] == nil else {
          continue
        }
        let defined = instance.defined(in: old.state)
        let proxy = Proxy(
          before: defined.merged(in: old.state).declaringOverrides,
          after: defined.merged(in: new.state).declaringOverrides)
        proxies[key] = proxy
        guard instance.proxyKind == .sidecar, proxy.before.proxy.value.knownMode == .transparent else { continue }
        let general = Proxy(before: proxy.before.anyCaller, after: proxy.after.anyCaller)
        proxies[general.before.messagePack + general.after.messagePack, default: general].members.insert(proxy.identity)
      }
    }
    let gateways = Set(proxies.values.filter { $0.before.proxyKind != .sidecar }.map(\.identity))
    let kinds = [ConfigEntryKind.ingressGateway, .apiGateway, .terminatingGateway]
    let unregistered = old.state.allScopes.flatMap { ConfigEntryListAll(kinds).evaluate(old.state.in($0)).value }
      .filter { !gateways.contains($0.record.service) }.map { entry in
        let gateway = NodeService(proxy: entry.record.service, kind: entry.kind.rawValue)
        return Proxy(before: gateway, after: gateway, isRegistered: false)
      }
    return proxies.values + unregistered + otherCallers(natives, changed)
  }

  /// Native services, gRPC clients, peers and other datacenters call without a registered upstream. So in each partition
  /// a sidecar has all services as upstreams.
  private func otherCallers(_ natives: Set<ServiceName>, _ changed: [ConfigEntryID]) -> [Proxy] {
    old.state.allScopes.filter(\.isDefaultNamespace).map { partition in
      var inputs = old
      let callable = inputs.answer(IntentionUpstreams(service: anyService), of: partition) ?? []
      let named = changed.filter { ConfigEntry.divertingKinds.contains($0.kind) }.map(\.service)
      let caller = NodeService(
        callerOf: Set(callable + named).filter { $0.partition == partition.partition }, in: partition)
      return Proxy(
        before: caller.merged(in: old.state), after: caller.merged(in: new.state),
        members: natives.filter { $0.partition == partition.partition })
    }
  }

  private mutating func compareExports(_ changed: [ConfigEntryID]) {
    func consumers(_ export: Export) -> [String] {
      export.peers.map { "peer \($0)" } + export.partitions.map { "partition \($0)" }
    }
    for scope in Set(changed.filter { $0.kind == .exportedServices || $0.kind == .samenessGroup }.map(\.home)) {
      let remaining = new.state.in(scope).exports
      for export in old.state.in(scope).exports {
        let kept = remaining.filter { $0.service.covers(export.service) }.flatMap(consumers)
        for consumer in consumers(export) where !kept.contains(where: { $0.isSameName(as: consumer) }) {
          effects.warn(
            "The export of \(export.service.label) to \(consumer) would end, so calls from there would fail.", as: .lost
          )
        }
      }
    }
  }
}

extension NodeService {
  fileprivate init(proxy identity: ServiceName, kind: String = ServiceKind.connectProxy) {
    self.init()
    self.kind = kind
    scope = identity.scope
    service = identity.name
    proxy.value.destinationServiceName = identity.name
  }

  /// The sidecar of the caller `*`, with these upstreams.
  init(callerOf services: Set<ServiceName>, in partition: Scope) {
    self.init(proxy: ServiceName(anyService, in: partition))
    proxy.value.upstreams = services.map {
      var upstream = Upstream()
      upstream.destinationName = $0.name
      upstream.destinationNamespace = $0.namespace
      upstream.localBindSocketPath = $0.label
      return upstream
    }
  }

  /// The registration without what differs between the instances of a service.
  fileprivate var sharedSettings: NodeService {
    var shared = NodeService(proxy: ServiceName(representedService ?? "", in: scope), kind: kind)
    shared.port = proxyKind == .sidecar ? 0 : port
    shared.proxy = proxy
    shared.proxy.value.destinationServiceID = ""
    shared.proxy.value.localServiceAddress = ""
    shared.proxy.value.localServicePort = 0
    // Nomad sets these for each allocation.
    for name in ["bind_port", "envoy_stats_tags"] where proxy.value.config[name] != nil {
      shared.proxy.value.config[name] = .null
    }
    for place in proxy.value.expose.paths.indices { shared.proxy.value.expose.paths[place].listenerPort = 0 }
    return shared
  }

  /// With the upstreams that `service-defaults` names as if the registration did, so that the proxy's own snapshot has them.
  fileprivate var declaringOverrides: NodeService {
    var service = self
    for place in proxy.value.upstreams.indices where proxy.value.upstreams[place].destinationName != anyService {
      service.proxy.value.upstreams[place].centrallyConfigured = false
    }
    return service
  }

  /// The caller `*`, with the settings of this sidecar that decide where its calls go.
  fileprivate var anyCaller: NodeService {
    var caller = NodeService(proxy: ServiceName(anyService, in: scope))
    caller.proxy.value.mode = proxy.value.mode
    caller.proxy.value.meshGateway = proxy.value.meshGateway
    for var upstream in proxy.value.upstreams where upstream.destinationName == anyService {
      for name in ["connect_timeout_ms", "limits", "passive_health_check"] { upstream.config[name] = nil }
      caller.proxy.value.upstreams.append(upstream)
    }
    return caller
  }
}
