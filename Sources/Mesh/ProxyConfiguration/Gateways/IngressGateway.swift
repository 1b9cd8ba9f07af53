import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Adds the listeners of an ingress gateway for the services in its config entry.
  mutating func addIngress(of gateway: Gateway, from inputs: inout some ProxyInputs) {
    let links = (inputs.answer(CatalogGatewayServices(gateway: gateway.name), of: scope) ?? []).filter {
      $0.gatewayKind == kind
    }
    guard let entry = inputs.entry(IngressGateway.self, gateway.registration.identity) else { return }
    for listener in entry.listeners {
      let byName = Dictionary(listener.services.map { ($0.target(from: entry.scope).folded, Boxed($0)) }) { first, _ in
        first
      }
      let exposed = links.compactMap { link -> ExposedService? in
        guard link.port == listener.port else { return nil }
        let name = link.service
        // The wildcard can have settings too.
        let settings =
          byName[name.folded] ?? byName[ServiceName("*", in: name.scope)]
          ?? byName[ServiceName("*", in: name.scope.allNamespaces)]
        return settings.map { ExposedService(name: name, settings: $0, port: listener.port) }
      }
      let parts = inputs.partsToAdd(exposed, in: IngressContext(gateway: gateway, defaults: entry.defaults))
      for part in parts { add(part.snapshot) }
      let services = parts.compactMap { $0.service }
      guard let first = services.first else { continue }
      if ServiceProtocol.hasRequests(listener.protocol) {
        let added = requestListeners(listener, services, entry, gateway)
        listeners += added
      } else if var chain = first.tcpChain {
        chain.tls = entry.tls(of: listener)
        listeners += gateway.listeners(first.name.label, listener.port, [chain])
      }
    }
  }

  /// Services with their own certificate are selected by SNI, all others by the `Host` header.
  private mutating func requestListeners(
    _ settings: IngressListener, _ services: [IngressServiceParts], _ entry: IngressGateway, _ gateway: Gateway
  ) -> [ProxyListener] {
    let tls = entry.tls(of: settings)
    var chains = services.filter(\.hasCertificate).map { service in
      let table = "\(settings.port)_\(service.name.label)"
      routeTables.append(gateway.routeTable(table, [service.host]))
      var chain = gateway.httpChain(settings.protocol, table, label: table)
      chain.match.serverNames = service.settings.hostNames
      chain.tls = tls ?? ListenerTLS()
      chain.tls?.secret = entry.secret([service.settings.tls?.sds, settings.tls?.sds])
      return chain
    }
    let others = services.filter { !$0.hasCertificate }
    if !others.isEmpty {
      let table = "\(settings.port)"
      var hosts = others.map { $0.host }
      if others.contains(where: { $0.settings.hosts.isEmpty }) {
        // As a suffix, this would take precedence over `NAME.ingress.*`. The domain `*` covers it.
        let suffix = "*:\(settings.port)"
        for index in hosts.indices where hosts[index].domains.contains(suffix) {
          hosts[index].domains.removeAll { $0 == suffix }
        }
      }
      routeTables.append(gateway.routeTable(table, hosts))
      var chain = gateway.httpChain(settings.protocol, table, label: table)
      chain.tls = tls
      chains.append(chain)
    }
    let hasNames = chains.contains { !$0.match.serverNames.isEmpty }
    return gateway.listeners(settings.protocol, settings.port, chains, readsServerName: hasNames)
  }
}

/// The context that all services of an ingress gateway share.
private struct IngressContext: Equatable {
  let gateway: Gateway
  let defaults: IngressServiceConfig?
}

/// A mesh service at one port of an ingress gateway.
private struct ExposedService: PartRecipe {

  let name: ServiceName
  let settings: Boxed<IngressService>
  let port: Int

  func hash(into hasher: inout Hasher) { hasher.combine(name.name) }

  func make(in context: IngressContext, from inputs: inout some ProxyInputs) -> (
    snapshot: SnapshotPart, service: IngressServiceParts?
  ) {
    let gateway = context.gateway
    var draft = ProxySnapshot(draftFor: gateway.registration, in: gateway.scope)
    let parts = draft.add(name, settings.value.upstreamConfig(defaults: context.defaults), of: gateway, from: &inputs)
    return (SnapshotPart(draft), parts.map { IngressServiceParts(self, $0, gateway) })
  }
}

/// The ways in which a listener can lead to an exposed service.
private final class IngressServiceParts: Sendable {
  let name: ServiceName
  let settings: IngressService
  let host: VirtualHost
  /// The filter chain for a TCP listener; nil if the service's discovery chain needs HTTP.
  let tcpChain: ListenerChain?

  /// Whether the service has its own certificate for its hosts.
  var hasCertificate: Bool { settings.tls?.sds?.certResource.isEmpty == false && !settings.hosts.isEmpty }

  init(_ service: ExposedService, _ parts: ChainParts, _ gateway: Gateway) {
    name = service.name
    settings = service.settings.value
    tcpChain = gateway.tcpChain(parts)
    // DNS resolves these names to the gateways, in every datacenter and under any domain.
    let namespaceLabel = name.scope.isDefaultNamespace ? "" : "\(name.namespace)."
    let hosts = settings.hosts.isEmpty ? ["\(name.name).ingress.\(namespaceLabel)*"] : settings.hosts
    var host = VirtualHost(name.label, hosts, port: service.port, parts.routes)
    host.requestHeaders = settings.requestHeaders
    host.responseHeaders = settings.responseHeaders
    self.host = host
  }
}

extension IngressService {
  /// The limits for the service. A value of 0 falls back to the gateway's defaults.
  fileprivate func upstreamConfig(defaults: IngressServiceConfig?) -> UpstreamConfig {
    func limit(_ own: UInt32, _ general: UInt32?) -> Int? { [own, general ?? 0].first { $0 > 0 }.map { Int($0) } }
    var limits = UpstreamLimits()
    limits.maxConnections = limit(maxConnections, defaults?.maxConnections)
    limits.maxPendingRequests = limit(maxPendingRequests, defaults?.maxPendingRequests)
    limits.maxConcurrentRequests = limit(maxConcurrentRequests, defaults?.maxConcurrentRequests)
    var config = UpstreamConfig()
    config.limits = limits.isEmptyValue ? nil : limits
    let check = passiveHealthCheck ?? PassiveHealthCheck()
    config.passiveHealthCheck = check.completed(with: defaults?.passiveHealthCheck ?? PassiveHealthCheck())
    return config
  }
}

extension PassiveHealthCheck {
  /// Takes the settings that are not set here from the gateway's defaults.
  fileprivate func completed(with defaults: PassiveHealthCheck) -> PassiveHealthCheck {
    var check = self
    if interval == .zero { check.interval = defaults.interval }
    // Both name the same count.
    if maxFailures == 0, consecutive5xx == nil {
      check.maxFailures = defaults.maxFailures
      check.consecutive5xx = defaults.consecutive5xx
    }
    check.enforcingConsecutive5xx = enforcingConsecutive5xx ?? defaults.enforcingConsecutive5xx
    check.maxEjectionPercent = maxEjectionPercent ?? defaults.maxEjectionPercent
    check.baseEjectionTime = baseEjectionTime ?? defaults.baseEjectionTime
    check.consecutiveGatewayFailure = consecutiveGatewayFailure ?? defaults.consecutiveGatewayFailure
    check.enforcingConsecutiveGatewayFailure =
      enforcingConsecutiveGatewayFailure ?? defaults.enforcingConsecutiveGatewayFailure
    return check
  }
}

extension IngressGateway {
  /// The TLS settings of a listener; nil for plaintext. Unset fields fall back to the gateway's.
  fileprivate func tls(of listener: IngressListener) -> ListenerTLS? {
    let own = listener.tls ?? GatewayTLSConfig()
    let secret = secret([own.sds])
    guard tls.enabled || own.enabled || secret != nil else { return nil }
    var result = ListenerTLS()
    result.versions.tlsMinVersion = own.tlsMinVersion.isEmpty ? tls.tlsMinVersion : own.tlsMinVersion
    result.versions.tlsMaxVersion = own.tlsMaxVersion.isEmpty ? tls.tlsMaxVersion : own.tlsMaxVersion
    result.versions.cipherSuites = own.cipherSuites.isEmpty ? tls.cipherSuites : own.cipherSuites
    result.secret = secret
    return result
  }

  /// The SDS source of a certificate; nil if there is none. Unset fields fall back to later settings, then to the
  /// gateway's.
  fileprivate func secret(_ settings: [GatewayTLSSDSConfig?]) -> GatewayTLSSDSConfig? {
    let all = (settings + [tls.sds]).compactMap { $0 }
    var secret = GatewayTLSSDSConfig()
    secret.clusterName = all.map(\.clusterName).first { !$0.isEmpty } ?? ""
    secret.certResource = all.map(\.certResource).first { !$0.isEmpty } ?? ""
    return secret.certResource.isEmpty ? nil : secret
  }

  /// The DNS names for the gateway's mesh certificate; empty if no listener presents that certificate.
  ///
  /// - Parameter domain: the cluster's DNS domain, without a trailing dot.
  func certifiedHosts(links: [GatewayService], datacenter: String, domain: String) -> [String] {
    let own = listeners.filter { listener in tls(of: listener).map { $0.secret == nil } ?? false }
    return dnsNames(of: own, links: links, datacenter: datacenter, domain: domain)
  }
}
