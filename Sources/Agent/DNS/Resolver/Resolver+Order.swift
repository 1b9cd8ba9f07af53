import Basics
import ProconsulSystem
import Model
import ProconsulBaseSubjects

extension Resolver {
  /// The number of positions in each group that are drawn by weight. Each draw costs a pass over the group, and clients
  /// use only the first few records.
  private static var drawsMax: Int { 16 }

  /// The locality of the node that has the client's address, or the agent's locality as a fallback.
  mutating func askersLocality() -> Locality? {
    dependsOnClient = true
    let own = configuration.settings.locality
    guard let client, !client.isLoopback else { return own }
    // The order is a preference, so a failed lookup does not fail the query.
    switch context.find(.reverse(client)) {
    case .node(let node), .lastGood(.node(let node)): return node.value.locality ?? own
    case nil: note(.catalog(.reverse(client)))
    default: break
    }
    return own
  }

  /// Sorts `order` into three groups: the client's zone, the client's region and the rest. Each group is shuffled.
  mutating func rank(_ instances: [ServiceInstance], near asker: Locality?) {
    let groups = Dictionary(grouping: order) { instances[$0].distance(to: asker) }
    order.removeAll(keepingCapacity: true)
    for (_, group) in groups.sorted(by: { $0.key < $1.key }) {
      var group = group.shuffled(using: &random)
      if configuration.settings.ordersByWeight { drawByWeight(&group, instances) }
      order += group
    }
  }

  private mutating func drawByWeight(_ group: inout [Int], _ instances: [ServiceInstance]) {
    var weights = group.map { Int(Self.weight(of: instances[$0])) }
    var total = weights.reduce(0, +)
    for place in 0..<min(group.count, Self.drawsMax) where total > 0 {
      var rest = Int.random(in: 0..<total, using: &random)
      var drawn = place
      while rest >= weights[drawn] {
        rest -= weights[drawn]
        drawn += 1
      }
      total -= weights[drawn]
      group.swapAt(place, drawn)
      weights.swapAt(place, drawn)
      checkInvariant(total == weights.dropFirst(place + 1).reduce(0, +), "the total covers the instances not yet drawn")
    }
  }
}

extension ServiceInstance {
  /// Returns 0 for the client's zone, 1 for the client's region, and 2 otherwise.
  fileprivate func distance(to asker: Locality?) -> Int {
    guard let asker, let own = service.value.locality ?? node.value.locality, own.region == asker.region else {
      return 2
    }
    return own.zone == asker.zone ? 0 : 1
  }
}

extension DNSAddress {
  fileprivate var isLoopback: Bool { IPAddress(bytes).isLoopback }
}
