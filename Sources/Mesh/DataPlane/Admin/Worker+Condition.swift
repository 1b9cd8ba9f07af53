import Basics
import Model
import NIOSSL
import ProconsulProxySpec
import Synchronization

extension Worker {
  /// - Parameter connectFailures: those of all workers.
  func condition(connectFailures: Int) -> ProxyCondition {
    let snapshot = configuration.snapshot
    var condition = ProxyCondition()
    condition.service = ServiceName(snapshot.service, in: snapshot.scope).label
    condition.upstreams = upstreams
    condition.clusters = clusters.keys.sorted()
    condition.healthyClusters = condition.clusters.filter { name in
      guard let cluster = clusters[name] else { return false }
      return cluster.settings.discovery == .original
        || ([cluster] + cluster.failoverTargets).contains { $0.healthyCount > 0 }
    }
    condition.certificates = ([snapshot.identity.certificate] + snapshot.identity.roots)
      .flatMap { (try? NIOSSLCertificate.fromPEMBytes(Array($0.utf8))) ?? [] }.map(ProxyCondition.Certificate.init)
    condition.closedParts = shared.closedParts.load(ordering: .relaxed)
    condition.connectFailures = connectFailures
    return condition
  }

  private var upstreams: [ProxyCondition.Upstream] {
    // A dual-stack sidecar has the same listener on both loopback addresses.
    var seen: Set<String> = []
    let outbound = configuration.snapshot.listeners.filter {
      $0.direction == .outbound && seen.insert($0.id.replacing(":::1:", with: ":127.0.0.1:")).inserted
    }
    return outbound.flatMap { listener in
      guard listener.isRedirected else { return [upstream(listener.name, listener.chains)] }
      return listener.chains.filter { !$0.match.destinations.isEmpty }.map { chain in
        // `upstream.SERVICE.…`
        var found = upstream(String(chain.label.split(separator: ".").dropFirst().first ?? ""), [chain])
        found.addresses = chain.match.destinations.map { $0.cut(at: "/").before }
        return found
      }
    }
  }

  private func upstream(_ name: String, _ chains: [ListenerChain]) -> ProxyCondition.Upstream {
    var upstream = ProxyCondition.Upstream()
    upstream.name = name
    var seen: Set<String> = []
    for chain in chains {
      let table = chain.http.flatMap { $0.routes ?? configuration.routeTables[$0.routeTable] }
      if chain.http != nil, table == nil { upstream.hasRoutes = false }
      let names = table?.clusters ?? chain.cluster.map { [$0] } ?? []
      upstream.clusters += names.filter { seen.insert($0).inserted }
    }
    return upstream
  }
}

extension ProxyCondition.Certificate {
  fileprivate init(_ certificate: NIOSSLCertificate) {
    self.init()
    serial = Hexadecimal.text(certificate.serialNumber)
    validFrom = Timestamp(unixSeconds: Int64(certificate.notValidBefore))
    validUntil = Timestamp(unixSeconds: Int64(certificate.notValidAfter))
  }
}
