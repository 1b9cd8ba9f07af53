package import Model
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulOperator
import Synchronization

/// The gossip operations that requests need.
package protocol GossipServices: Sendable {
  /// Whether this agent is in the WAN pool.
  var hasWAN: Bool { get }
  /// Lists or changes the keys of all members of a pool.
  ///
  /// - Parameter relayFactor: number of members that relay each response.
  func keyring(_ operation: KeyringOperation, relayFactor: UInt8, wan: Bool) async -> KeyringResponse
  /// Sends an encoded user event to all agents of the datacenter.
  ///
  /// - Throws: `ServerError.invalid` if it is too large.
  func fire(event name: String, payload: [UInt8]) throws(ServerError)
  /// The network coordinates of all servers, by datacenter.
  func datacenterMaps() async -> [DatacenterMap]
  /// Asks the other agents of all partitions for their problems.
  func rollCall() async -> [AgentProblem]
}

/// This agent's gossip, which starts after the components that use it.
package final class GossipHandle: Sendable {
  private let services = Mutex<(any GossipServices)?>(nil)

  package init() {}

  package func set(_ services: any GossipServices) { self.services.withLock { $0 = services } }

  /// Nil before gossip runs.
  var current: (any GossipServices)? { services.withLock { $0 } }
}

/// Sorts datacenters by distance.
package enum DatacenterOrder {
  /// - Parameters:
  ///   - own: this server's datacenter, always the nearest.
  ///   - distances: known distances in seconds. Datacenters without one come last, by name.
  static func sorted(_ names: [String], own: String, distances: [String: Double]) -> [String] {
    [own]
      + names.filter { $0 != own }.sorted { first, second in
        let a = distances[first] ?? .infinity
        let b = distances[second] ?? .infinity
        return a == b ? bytewiseLess(first, second) : a < b
      }
  }

  /// The median distance to the servers of each datacenter, in seconds.
  package static func distances(_ maps: [DatacenterMap], from origin: Coordinate) -> [String: Double] {
    var medians: [String: Double] = [:]
    for map in maps {
      let all = map.coordinates.compactMap { $0.coord?.distance(to: origin) }.filter(\.isFinite).sorted()
      if !all.isEmpty { medians[map.datacenter] = all[all.count / 2] }
    }
    return medians
  }
}
