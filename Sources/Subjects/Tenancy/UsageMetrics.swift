import Model
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulTelemetry
import Synchronization

/// Publishes the usage and limits of each namespace and partition as gauges, labelled with its name.
final class UsageMetrics: ServerTask {
  private let store: StateStore
  /// The tenants that have gauges.
  private let shown = Mutex<Set<Tenant>>([])

  init(_ store: StateStore) { self.store = store }

  func recordMetrics(in registry: MetricsRegistry) {
    let tables = store.current.tables
    let tenants = Set(
      tables.allScopes.dropFirst().map(Tenant.namespace)
        + tables.partitions.dropFirst().map { .partition($0.partition) })
    // A deleted tenant reads as empty.
    for tenant in shown.withLock({ exchange(&$0, with: tenants) }).union(tenants) {
      let (kind, name, budget) =
        switch tenant {
        case .namespace(let scope): ("namespace", scope.description, tables.record(of: scope)?.budget)
        case .partition(let name): ("partition", name, tables.partition(of: Scope(partition: name))?.budget)
        }
      let labels = [MetricLabel(kind, name)]
      let usage = tables.usage(of: tenant)
      for (title, count) in NamespaceUsage.counts {
        let counted = title.replacing(" ", with: "_")
        registry.gauge("\(kind).usage.\(counted)", labels).set(Double(usage[keyPath: count]))
        registry.gauge("\(kind).budget.\(counted)", labels).set(Double(budget?.limits[keyPath: count] ?? 0))
      }
    }
  }
}
