package import Model

/// Traffic that a change sends to a service or subset without a healthy instance.
package struct StrandedTraffic: Record {
  /// The service that callers ask for.
  package var service = ServiceName()
  /// The position of the route in the service's router, from 1; 0 for the traffic that no route matches.
  package var route = 0
  /// Of the route's traffic.
  package var percent = 0.0
  package var target = ServiceName()
  package var subset = ""
  package var datacenter = ""
  /// The failover target that takes the traffic instead; "" if there is none, and the calls fail.
  package var failover = ""

  package init() {}

  package static let schema = Schema<StrandedTraffic>("StrandedTraffic") {
    $0.field("Service", \.service)
    $0.field("Route", \.route, .omitEmpty)
    $0.field("Percent", \.percent)
    $0.field("Target", \.target)
    $0.field("Subset", \.subset, .omitEmpty)
    $0.field("Datacenter", \.datacenter)
    $0.field("Failover", \.failover, .omitEmpty)
  }
}

extension MeshPreview {
  /// Leaves out the traffic that has no healthy instance already.
  ///
  /// - Parameter isHealthy: whether a target has a healthy instance with the given entries.
  package func strandedTraffic(isHealthy: (DiscoveryTarget, Source) -> Bool) -> [StrandedTraffic] {
    func stranded(_ shares: [Share], of service: ServiceName, in source: Source)
      -> [(match: ServiceRouteMatch?, traffic: StrandedTraffic)]
    {
      // The instances of other datacenters and peers are unknown here, and count as healthy.
      func serves(_ target: DiscoveryTarget) -> Bool { !isLocal(target) || isHealthy(target, source) }
      return shares.filter { !serves($0.target) }.map { share in
        var traffic = StrandedTraffic()
        traffic.service = service
        traffic.route = share.route
        traffic.percent = (Double(share.percent) * 100).rounded() / 100
        traffic.target = share.target.serviceName
        traffic.subset = share.target.serviceSubset
        traffic.datacenter = datacenter
        traffic.failover = share.failover.first(where: serves).map(label) ?? ""
        return (share.match, traffic)
      }
    }
    return rerouted.flatMap { service, old, new in
      let known = stranded(old, of: service, in: before)
      return stranded(new, of: service, in: after).filter { match, traffic in
        !known.contains {
          $0.match == match && $0.traffic.target == traffic.target && $0.traffic.subset == traffic.subset
            && $0.traffic.percent >= traffic.percent && ($0.traffic.failover.isEmpty || !traffic.failover.isEmpty)
        }
      }.map(\.traffic)
    }
  }

  private func label(of target: DiscoveryTarget) -> String {
    let subset = target.serviceSubset.isEmpty ? "" : "subset \(target.serviceSubset) of "
    let place = target.peer.isEmpty ? " in \(target.datacenter)" : " at peer \(target.peer)"
    return subset + target.serviceName.label + (isLocal(target) ? "" : place)
  }
}
