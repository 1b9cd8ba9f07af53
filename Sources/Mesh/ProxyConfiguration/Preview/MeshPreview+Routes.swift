import Model
import NIOSSL
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec
import TransportSecurity

/// The listeners, certificates, routes and healthy endpoints that a proxy would lose.
extension MeshPreview {
  mutating func compare(_ proxy: Proxy) {
    let before = old.snapshot(of: proxy.before)
    let after = new.snapshot(of: proxy.after)
    let was = old.routings(of: before)
    let now = new.routings(of: after)
    let listeners = Set(now.keys.map(\.listener))
    let settings = after.opaqueSettings
    for (name, values) in before.opaqueSettings where values != settings[name] { cannotPredict(name, of: proxy) }
    if before.outsideTLS.contains(where: { name, tls in after.outsideTLS[name].map { $0 != tls } ?? false }) {
      cannotPredict("TLS settings", of: proxy)
    }
    for (key, routing) in was {
      let next = now.taking(key)
      if let next, routing.routes.contains(where: \.works) {
        compare(routing, next, at: key, of: proxy, certificates: (before.certificates, after.certificates))
      }
      for route in routing.routes where route.works {
        let taker = next?.route(for: route)
        if let next, let taker {
          if now[key] != nil || now[key.atAnyPort] != nil, taker.settings.match == route.settings.match { continue }
          compare(route, taker, at: key, next, of: proxy)
        }
        let lost = listeners.contains(key.listener) ? "" : "\(proxy.listener(key, routing)), and with it "
        lose(route, to: taker, at: key, routing, of: proxy, with: lost)
      }
    }
    for (key, routing) in now {
      var former = was.taking(key)
      // A new host takes all of its requests from a wildcard host, even those for which it has no route.
      if was[key] == nil, let former {
        for route in former.routes where route.works && routing.route(for: route) == nil {
          lose(route, to: nil, at: key, former, of: proxy, with: "")
        }
      }
      // A new destination takes connections that a transparent proxy has passed through.
      if former == nil, now[key.atAnyPort] == nil { former = was[RoutingKey(listener: key.listener)] }
      for route in routing.routes { compare(former?.route(for: route), route, at: key, routing, of: proxy) }
    }
  }

  /// - Parameter text: a sentence without its subject, which is the proxy unless `subject` is given.
  private mutating func report(
    _ text: String, as kind: Harm.Kind?, of proxy: Proxy, _ ends: [Destination] = [], subject: String? = nil
  ) {
    let identities = proxy.identity.name == anyService ? [] : [proxy.identity]
    guard mayShow(identities + ends.map(\.service)) else { return }
    if subject == nil, proxy.before.proxyKind == .sidecar {
      sidecars[Finding(text: text, kind: kind), default: []].insert(proxy.identity)
    } else {
      let type = proxy.before.kind.replacing("-", with: " ").replacing("api", with: "API")
      effects.warn("\(subject ?? "The \(type) \(proxy.identity.label)") \(text)", as: proxy.isRegistered ? kind : nil)
    }
  }

  private mutating func cannotPredict(_ settings: String, of proxy: Proxy) {
    report("would get other \(settings), whose effects the preview cannot predict.", as: .incomplete, of: proxy)
  }

  /// - Parameter taker: the route that would take the requests instead. It does no harm if it leads to the same services.
  private mutating func lose(
    _ route: HostRouting.Route, to taker: HostRouting.Route?, at key: RoutingKey, _ routing: HostRouting,
    of proxy: Proxy,
    with listener: String
  ) {
    func names(_ route: HostRouting.Route) -> String {
      Set(route.ends.map { $0.service == proxy.identity && routing.upstream == nil ? "its own service" : $0.name })
        .sorted().joined(separator: " and ")
    }
    let isOfRouter = taker != nil && routing.upstream != nil && proxy.before.proxyKind == .sidecar
    let subject = isOfRouter ? "The service \(routing.upstream?.label ?? "")" : nil
    let host = key.host == HostPattern.any ? "" : key.host
    let path = route.path + (route.settings.match?.pathRegex ?? "")
    let requests = host.isEmpty && path.isEmpty ? "" : " for \(host)\(path)"
    let name = route.onlyPrefix == nil && path.isEmpty ? "route \(route.number)" : "the route"
    let at = proxy.before.proxyKind == .sidecar ? proxy.listener(key, routing) : key.listener
    let place = isOfRouter || !listener.isEmpty ? "" : " at \(at)"
    let via = routing.upstream.map { isOfRouter || $0.label == names(route) ? "" : " through \($0.label)" } ?? ""
    let rest = taker.map { " Its requests would go to \(names($0))." } ?? ""
    // The wildcard of a terminating gateway also covers services with sidecars, which callers go on reaching.
    let isSpare = proxy.before.proxyKind == .terminatingGateway && route.ends.allSatisfy { new.isInMesh($0.service) }
    report(
      "would lose \(listener)\(name)\(requests)\(via) to \(names(route))\(place).\(rest)",
      as: isSpare || taker.map(names) == names(route) ? nil : .lost, of: proxy, route.ends + (taker?.ends ?? []),
      subject: subject)
  }

  private mutating func compare(
    _ was: HostRouting, _ now: HostRouting, at key: RoutingKey, of proxy: Proxy,
    certificates: (old: [ProxyCertificate], new: [ProxyCertificate])
  ) {
    if was.chain.http?.protocol != now.chain.http?.protocol,
      case let service = now.upstream ?? was.routes[0].ends.first?.service,
      let service, mayShow([service])
    {
      switched[now.chain.http != nil, default: []].insert(service.label)
    }
    if was.address != now.address { cannotPredict("listening addresses", of: proxy) }
    guard [.ingressGateway, .apiGateway].contains(proxy.before.proxyKind) else { return }
    guard let former = was.chain.tls, let tls = now.chain.tls else {
      if was.chain.tls == nil, now.chain.tls == nil { return }
      let verb = now.chain.tls == nil ? "stop using" : "require"
      return report("would \(verb) TLS at \(key.listener).", as: .lost, of: proxy)
    }
    if former.versions != tls.versions || former.secret != tls.secret { cannotPredict("TLS settings", of: proxy) }
    let kept = certificates.new.filter { tls.certificates.contains($0.name) }
    for added in kept where !(former.certificates.contains(added.name) && certificates.old.contains(added)) {
      let validity = added.leaf.map { Int64($0.notValidBefore)...Int64(max($0.notValidBefore, $0.notValidAfter)) }
      if validity == nil { cannotPredict("certificates", of: proxy) }
      guard validity?.contains(new.context.now.unixSeconds) == false else { continue }
      report(
        "would present the certificate \(added.name) at \(key.listener), which is not valid now.", as: .lost, of: proxy)
    }
    for lost in certificates.old where former.certificates.contains(lost.name) && !kept.contains(lost) {
      let hosts = lost.names?.dnsNames ?? []
      let uncovered = hosts.filter { host in !kept.contains { $0.names?.cover(host) == true } }
      if hosts.isEmpty || kept.contains(where: { $0.names == nil }) {
        cannotPredict("certificates", of: proxy)
      } else if !uncovered.isEmpty {
        let text =
          "would lose the certificate \(lost.name) for \(uncovered.joined(separator: ", ")) at \(key.listener)."
        report(text, as: .lost, of: proxy)
      }
    }
  }

  /// - Parameter was: the route that has taken these requests so far.
  private mutating func compare(
    _ was: HostRouting.Route?, _ now: HostRouting.Route, at key: RoutingKey, _ routing: HostRouting, of proxy: Proxy
  ) {
    guard let was else {
      guard [.ingressGateway, .apiGateway].contains(proxy.before.proxyKind) else { return }
      for end in now.ends {
        let start = "would route to \(end.label), but"
        if end.health == .unhealthy { report("\(start) it has no healthy instance.", as: nil, of: proxy, [end]) }
        guard end.followsIntentions, denies(proxy.identity, end.service) else { continue }
        report("\(start) the intentions of \(end.name) deny its calls.", as: nil, of: proxy, [end])
      }
      return
    }
    compareCalls(was, now, to: routing.upstream, of: proxy)
    if was.works, was.settings.tokens != now.settings.tokens, !now.settings.tokens.isEmpty {
      report("would require other JWTs at \(key.listener).", as: .denied, of: proxy)
    }
    let hasKnownCallers = proxy.isRegistered && proxy.identity.name != anyService
    guard was.shares != now.shares, was.works || hasKnownCallers else { return }
    let isEntry = [.ingressGateway, .apiGateway, .meshGateway].contains(proxy.before.proxyKind)
    let service = routing.upstream ?? (isEntry ? nil : now.ends.first?.service)
    let subject = service.map { "to \($0.label)" } ?? "through \(proxy.identity.label)"
    guard case let service = service ?? proxy.identity, mayShow([service] + now.ends.map(\.service)) else { return }
    for share in now.shares {
      if share.serving?.health == .hidden { noteHiddenEffects() }
      // The other datacenter previews the subsets of its own services.
      if let end = share.serving, end.health == .remote,
        !was.ends.contains(where: { $0.service == end.service && $0.place == end.place })
      {
        let text = "Traffic \(subject) would go to \(end.label). The preview cannot see its instances."
        effects.warn(text, as: .incomplete)
      }
      let isKnown = was.shares.contains {
        $0.target == share.target && $0.percent + 0.001 >= share.percent && ($0.serving == nil || share.serving != nil)
      }
      guard share.target.health == .unhealthy, share.serving != share.target, !isKnown else { continue }
      let traffic = StrandedTraffic(share, of: service, subject + now.qualifier, new.context)
      effects.traffic[traffic.text] = traffic
      if share.serving == nil, proxy.isRegistered, now.failingPercent > was.failingPercent + 0.001 {
        effects.harms.insert(Harm(.lost, traffic.text))
      }
    }
  }
}

extension MeshPreview.Proxy {
  /// The instances of a sidecar differ in their ports.
  fileprivate func listener(_ key: RoutingKey, _ routing: HostRouting) -> String {
    if routing.chain.label.hasPrefix("permissive_") { return "the port for connections without TLS" }
    return before.proxyKind == .sidecar ? "the listener \(routing.listenerName)" : "the listener at \(key.listener)"
  }
}

extension ProxySnapshot {
  /// The settings that only a running proxy can judge, by their names. Envoy rejects a listener or its routes if a
  /// format has an unknown variable, if it cannot open a log, or if a change concerns the host or a pseudo-header.
  fileprivate var opaqueSettings: [String: Set<String>] {
    let hosts = (routeTables + listeners.flatMap(\.allChains).compactMap(\.http?.routes)).flatMap(\.hosts)
    let routes = hosts.flatMap(\.routes)
    var changes = hosts.flatMap { [$0.requestHeaders, $0.responseHeaders] }
    changes += routes.flatMap { [$0.handling.requestHeaders, $0.handling.responseHeaders] }
    changes += routes.flatMap(\.clusters).flatMap { [$0.requestHeaders, $0.responseHeaders] }
    let headers = changes.compactMap(\.self).flatMap { change in
      [change.add, change.set].joined().map { "\($0.key)=\($0.value)" } + change.remove.map { "\($0)=" }
    }
    return [
      "Envoy extensions": Set(extensions.map(\.json)), "access logs": accessLogs.enabled ? [accessLogs.json] : [],
      "custom Envoy configuration": Set(listeners.map(\.envoyJSON) + clusters.map(\.envoyJSON)).subtracting([""]),
      "header changes": Set(
        headers.filter { $0.contains("%") || $0.hasPrefix(":") || $0.lowercased().hasPrefix("host=") }),
    ]
  }

  /// How a terminating gateway connects to the services behind it, by cluster.
  fileprivate var outsideTLS: [String: ClusterTLS?] {
    guard kind == ServiceKind.terminatingGateway else { return [:] }
    return Dictionary(clusters.map { ($0.name, $0.tls) }) { first, _ in first }
  }
}

extension ProxyCertificate {
  /// Nil for a certificate in a file.
  fileprivate var leaf: NIOSSLCertificate? { (try? NIOSSLCertificate.fromPEMBytes(Array(certificate.utf8)))?.first }
  fileprivate var names: CertificateNames? { leaf.map { CertificateNames($0) } }
}

extension StrandedTraffic {
  /// - Parameter subject: such as `to api`.
  fileprivate init(_ share: HostRouting.Share, of service: ServiceName, _ subject: String, _ context: WriteContext) {
    self.init()
    self.service = service
    target = share.target.service
    subset = share.target.subset
    datacenter = context.datacenter
    percent = share.roundedPercent
    failsOver = share.serving != nil
    text =
      "\(share.label) of the traffic \(subject) would go to "
      + "\(share.target.label), which has no healthy instance. "
      + (share.serving.map { "The failover would send it to \($0.label)." } ?? "Those calls would fail.")
  }
}
