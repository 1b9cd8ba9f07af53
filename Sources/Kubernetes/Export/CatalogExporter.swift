import ConsulClient
import Logging
import Model

/// Watches the catalog, and keeps its `CatalogExport` up to date in the installation's namespace.
struct CatalogExporter: Sendable {
  /// The name prefix of the Services.
  let prefix: String
  let cluster: String
  let client: ConsulClient
  let reconciler: Reconciler

  private var api: KubernetesAPI { reconciler.api }
  private var logger: Logger { reconciler.logger }

  /// Runs until the task is cancelled.
  func run() async {
    let changes = WakeSignal()
    let services = ManagedObjects(.service, for: "catalog", in: api.namespace, api, changed: changes.raise)
    let slices = ManagedObjects(.endpointSlice, for: "catalog", in: api.namespace, api, changed: changes.raise)
    let catalog = LatestValue<[CatalogExport.Instance]>(changed: changes.raise)
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await services.cache.follow(logger: logger) }
      tasks.addTask { await slices.cache.follow(logger: logger) }
      tasks.addTask { await follow(catalog) }
      await reconciler.run("create Services for the catalog", pause: .seconds(30), wake: changes) { round in
        // While the servers are unreachable, nothing is changed.
        guard let instances = catalog.value, let present = services.cache.values else { return }
        let export = CatalogExport(instances, prefix: prefix, namespace: api.namespace, present: present)
        for (name, problem) in export.problems { round.report("create a Service for \(name)", for: nil, problem) }
        let failures = try await services.reconcile(export.services, round)
        // Slices without a Service of ours would add endpoints to an unrelated Service of the same name.
        let missing = Set(failures.keys).subtracting(present.map(\.key))
        try await slices.reconcile(export.slices.filter { !missing.contains($0.key) }.flatMap(\.value), round)
      }
    }
  }

  /// Watches the catalog with a single query that Consul's servers also support. The query returns everything after
  /// each change, so the loop pauses for longer than it works.
  private func follow(_ catalog: LatestValue<[CatalogExport.Instance]>) async {
    var options = QueryOptions()
    options.waitTime = .seconds(60)
    await RetryLoop("read the catalog", logger).run(pause: .milliseconds(250)) {
      let response = try await client.perform(APIRequest("GET", "/v1/internal/ui/nodes", options))
      let start = ContinuousClock.now
      guard let nodes = try response.json().array else {
        throw ClientError.malformedResponse("the nodes are not a list")
      }
      catalog.value = nodes.flatMap { CatalogExport.Instance.all(on: $0, cluster: cluster) }
      options.waitIndex = response.metadata.index
      try await Task.sleep(for: start.duration(to: .now) * 10)
    }
  }
}
