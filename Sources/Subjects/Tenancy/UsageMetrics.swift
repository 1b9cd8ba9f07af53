import Model
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulTelemetry
import Synchronization

/// Shows what each namespace and partition holds, and its limits, as gauges with its name as a label.
final class UsageMetrics: ServerTask {
  private let store: StateStore
  /// Those that have gauges.
  private let shown = Mutex<Set<Tenant>>([])

  init(_ store: StateStore) { self.store = store }

  func recordMetrics(in registry: MetricsRegistry) {
    let tables = store.current.tables
    let tenants = Set(
      tables.allScopes.dropFirst().map(Tenant.namespace)
        + tables.partitions.dropFirst().map { .partition($0.partition) })
    // One that is gone reads as empty.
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
