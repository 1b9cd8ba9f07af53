import ProconsulBaseSubjects
import ProconsulMeshRules
import Model
import ProconsulProxySpec

extension ChainParts {
  /// Applies the failover policy `order-by-locality`. A target is in the region of its instances; for a peer, those are its gateways.
  mutating func orderFailovers(from inputs: inout some ProxyInputs) {
    for (key, node) in chain.nodes {
      guard let failover = node.resolver?.failover, let policy = failover.policy,
        policy.mode == FailoverPolicy.byLocality
      else { continue }
      let preferred = policy.regions.isEmpty ? [scope.locality?.region ?? ""].filter { !$0.isEmpty } : policy.regions
      let ranks = failover.targets.map { id in
        let instances = chain.targets[id].flatMap { EndpointSource($0, from: scope).instances(from: &inputs) } ?? []
        let regions = Set(instances.compactMap { ($0.service.value.locality ?? $0.node.value.locality)?.region })
        return preferred.firstIndex(where: regions.contains) ?? preferred.count
      }
      let order = ranks.indices.sorted { (ranks[$0], $0) < (ranks[$1], $1) }
      chain.nodes[key]?.resolver?.failover?.targets = order.map { failover.targets[$0] }
    }
  }
}
