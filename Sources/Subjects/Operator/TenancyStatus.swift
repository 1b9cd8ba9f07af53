package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// What a server reports to `consul operator diagnose` about namespaces and partitions.
package struct TenancyStatus: Record {
  /// The quotas that are used up, such as "namespace shop (2 of 2 keys)".
  package var reachedLimits: [String] = []
  /// The namespaces that this secondary datacenter has, and the primary does not.
  package var orphans: [String] = []
  /// The number of partitions. This field and the next exclude the default partition.
  package var partitionCount = 0
  package var partitionsWithPeerings: [String] = []

  package init() {}

  /// - Parameter throttled: the tenants that have recently exceeded their write rate.
  package init?(_ tables: Tables, throttled: [Tenant]) {
    guard tables.hasNamespaces else { return nil }
    let namespaces = tables.namespaceRecords.rows.values.map(\.value)
    let budgets =
      namespaces.map { (Tenant.namespace($0.scope), $0.budget) }
      + tables.partitionRecords.rows.values.map { (Tenant.partition($0.value.name), $0.value.budget) }
    for case (let tenant, let budget?) in budgets {
      let usage = tables.usage(of: tenant)
      for (name, count) in NamespaceUsage.counts {
        let limit = budget.limits[keyPath: count]
        // Allow a margin of 10%, because the sizes of keys rarely add up to exactly the limit.
        let margin = count == \.bytes ? limit / 10 : 0
        guard limit > 0, usage[keyPath: count] >= limit - margin else { continue }
        reachedLimits.append("\(tenant.title) (\(usage[keyPath: count]) of \(limit) \(name))")
      }
      if budget.writesPerSecond > 0, throttled.contains(tenant) {
        reachedLimits.append("\(tenant.title) (\(budget.writesPerSecond) writes per second)")
      }
    }
    orphans = namespaces.filter(\.isOrphaned).map(\.name)
    let partitions = tables.partitions.dropFirst()
    partitionCount = partitions.count
    partitionsWithPeerings = partitions.filter { !tables.in($0).peerNames.isEmpty }.map(\.partition)
  }

  package static let schema = Schema<TenancyStatus>("TenancyStatus") {
    $0.field("ReachedLimits", \.reachedLimits)
    $0.field("Orphans", \.orphans)
    $0.field("PartitionCount", \.partitionCount)
    $0.field("PartitionsWithPeerings", \.partitionsWithPeerings)
  }
}
