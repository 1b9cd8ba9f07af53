import Basics
package import Model
import ProconsulBaseSubjects
package import ProconsulStore

/// The mesh gateways through which a server reaches the servers of another datacenter.
package struct GatewayChoice: Sendable {
  /// Of each kind, so that a connection to a server that is down fails soon.
  private static let attemptsMax = 3
  /// For an entry of `primary_gateways` without a port.
  private static let defaultPort = 8443

  private let primary: String
  /// What `primary_gateways` yields.
  package var configured: [String] = []

  package init(primary: String) { self.primary = primary }

  /// The addresses in the order in which they are tried: healthy gateways before others, and local ones first among them.
  ///
  /// The primary is also reached through its own gateways, because a secondary datacenter needs tokens and certificates from it
  /// before it can run one.
  package func addresses(for target: String, in state: StateSnapshot, avoiding avoided: Set<String>) -> [String] {
    var kinds = [Self.places(state.meshGateways().value, \.address)]
    if target == primary {
      let published = state.federationState(of: primary).value?.value.meshGateways.compactMap(\.instance) ?? []
      kinds.append(Self.places(published, \.wanAddress))
      kinds.append(
        configured.map { (HostAndPort($0)?.port == nil ? HostAndPort.join($0, Self.defaultPort) : $0, true) })
    }
    var seen: Set<String> = []
    let ranked = kinds.flatMap { places in
      places.shuffled().map {
        (address: $0.address, rank: (avoided.contains($0.address) ? 1 : 0) + ($0.isHealthy ? 0 : 2))
      }
      .sorted { $0.rank < $1.rank }.prefix(Self.attemptsMax)
    }
    return ranked.sorted { $0.rank < $1.rank }.map(\.address).filter { seen.insert($0).inserted }
  }

  private static func places(
    _ gateways: [ServiceInstance], _ address: KeyPath<ServiceInstance, ServiceAddress>
  ) -> [(address: String, isHealthy: Bool)] {
    gateways.filter(\.service.value.exposesServers).map {
      let place = $0[keyPath: address]
      return (HostAndPort.join(place.address, place.port), $0.checks.areHealthy(onlyPassing: false))
    }
  }
}

extension NodeService {
  /// Whether this mesh gateway carries the traffic between the servers of datacenters.
  package var exposesServers: Bool { meta["consul-wan-federation"] == "1" }
}
