import Model
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulTelemetry
import Synchronization

/// Shows what each namespace holds, and its limits, as gauges with the label `namespace`.
final class UsageMetrics: ServerTask {
  private let store: StateStore
  /// The namespaces that have gauges.
  private let shown = Mutex<Set<Scope>>([])

  init(_ store: StateStore) { self.store = store }

  func recordMetrics(in registry: MetricsRegistry) {
    let tables = store.current.tables
    let scopes = Set(tables.scopes.dropFirst())
    // A namespace that is gone reads as empty.
    for scope in shown.withLock({ exchange(&$0, with: scopes) }).union(scopes) {
      let labels = [MetricLabel("namespace", scope.namespace)]
      let usage = tables.in(scope).usage
      let limits = tables.record(of: scope)?.budget?.limits ?? NamespaceUsage()
      for (name, count) in NamespaceUsage.counts {
        registry.gauge("namespace.usage.\(name)", labels).set(Double(usage[keyPath: count]))
        registry.gauge("namespace.budget.\(name)", labels).set(Double(limits[keyPath: count]))
      }
    }
  }
}
