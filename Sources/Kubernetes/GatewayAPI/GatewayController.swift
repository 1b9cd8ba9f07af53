import Basics
import ConsulClient
import Logging
import Model

/// Runs the Gateways of the Gateway API.
///
///     objects ─▶ GatewayPlan ─┬─▶ GatewayAccess, GatewayEntries ─▶ servers ─┬─▶ GatewayStatuses
///                             └─▶ GatewayWorkload ─▶ Kubernetes ────────────┘
struct GatewayController: Sendable {
  private static let plurals = ["gatewayclasses", "gateways", "referencegrants"] + RouteKind.allCases.map(\.plural)
  /// The servers bind routes a moment after they are written, and again when the entries of their services change.
  private static let interval = Duration.seconds(5)

  let workload: GatewayWorkloadSettings
  let settings: KubernetesController.Settings
  let pods: ResourceCache<MeshPod>
  let services: ResourceCache<KubernetesService>
  /// Is raised when pods or Services change, too.
  let changes: WakeSignal
  /// For the catalog.
  let definitions: LatestValue<[GatewayDefinition]>
  let client: ConsulClient
  let api: KubernetesAPI
  let logger: Logger

  /// Runs until the task is cancelled. It begins anew when definitions of the API are installed or upgraded.
  func run() async {
    await RetryLoop("find the Gateway API", logger).run(pause: .zero) {
      let versions = try await versions()
      await withTaskGroup(of: Void.self) { tasks in
        tasks.addTask { await maintain(versions) }
        while (try? await Task.sleep(for: .seconds(30))) != nil, (try? await self.versions()) ?? versions == versions {}
        tasks.cancelAll()
      }
    }
  }

  /// The newest `group/version` that has each collection. Only classes and Gateways are required.
  private func versions() async throws -> [String: String] {
    var found: [String: String] = [:]
    for version in try await api.get("/apis/\(GatewayPlan.group)")?.json.items("versions").map({
      $0.text("groupVersion")
    }) ?? [] {
      let names = try await api.get("/apis/\(version)")?.json.items("resources").map { $0.text("name") } ?? []
      for name in names where Self.plurals.contains(name) && found[name] == nil { found[name] = version }
    }
    guard found["gatewayclasses"] != nil, found["gateways"] != nil else {
      throw ObjectProblem("install its custom resource definitions")
    }
    return found
  }

  private func maintain(_ versions: [String: String]) async {
    let caches = Dictionary(
      uniqueKeysWithValues: versions.map {
        ($0, ResourceCache("/apis/\($1)/\($0)", api, changed: changes.raise) { $0 })
      })
    let namespaces = ResourceCache("/api/v1/namespaces", api, changed: changes.raise) { $0 }
    let made = [ManagedObjects.Kind.serviceAccount, .deployment, .service].map {
      ManagedObjects($0, for: "gateway", in: nil, api, changed: changes.raise)
    }
    let all = Array(caches.values) + [namespaces] + made.map(\.cache)
    await withTaskGroup(of: Void.self) { tasks in
      for cache in all { tasks.addTask { await cache.follow(logger: logger) } }
      let ownership = settings.injection.ownership
      var access = GatewayAccess(
        group: "The Gateway", AccessWriter(placement: ownership.placement, client: client, logger: logger))
      var entries = GatewayEntries(cluster: settings.cluster, client: client, logger: logger)
      await RetryLoop("apply the Gateway API", logger).run(pause: Self.interval, wake: changes) {
        guard all.allSatisfy({ $0.values != nil }), let pods = pods.values, let services = services.values else {
          return
        }
        func objects(_ plural: String) -> [KubernetesObject] { caches[plural]?.values ?? [] }
        var inputs = GatewayPlan.Inputs(
          backends: BackendResolver(
            services: services, pods: pods, grants: objects("referencegrants"), ownership.placement))
        inputs.classes = objects("gatewayclasses")
        inputs.gateways = objects("gateways")
        for kind in RouteKind.allCases { inputs.routes[kind] = objects(kind.plural) }
        for namespace in namespaces.values ?? [] { inputs.namespaces[namespace.name] = namespace.labels }
        let plan = GatewayPlan(inputs, ownership, reserved: settings.gateways.map(\.name))
        let accepted = plan.gateways.filter { $0.refusal == nil }
        let kept = Set(plan.gateways.filter { $0.refusal != nil }.map(\.object.key))
        definitions.value = accepted.map(\.definition)
        if ownership.usesACLs {
          // A Gateway that was never accepted has no service account, and must not get permissions.
          let running = Set((made[0].cache.values ?? []).map(GatewayWorkload.gatewayKey))
          try await access.reconcile(
            plan.gateways.filter { $0.refusal == nil || running.contains($0.object.key) }.map(\.definition))
        }
        let statuses = GatewayStatuses(
          entryProblems: try await entries.reconcile(plan.entries, keeping: kept),
          workloadProblems: try await run(accepted, keeping: kept, made, apiVersion: versions["gateways"] ?? ""),
          services: services, pods: pods,
          now: WallClock.now())
        try await publish(statuses, of: plan, versions)
        // Each round lists the entries, so many changes of pods share one.
        try await Task.sleep(for: .seconds(1))
      }
    }
  }

  /// - Parameter made: the service accounts, Deployments and Services.
  /// - Returns: problems by the key of the Gateway.
  private func run(
    _ gateways: [PlannedGateway], keeping kept: Set<String>, _ made: [ManagedObjects], apiVersion: String
  ) async throws -> [String: String] {
    let workloads = gateways.map {
      GatewayWorkload(gateway: $0, settings: workload, injection: settings.injection, apiVersion: apiVersion)
    }
    var problems: [String: String] = [:]
    for (objects, part) in zip(made, [\GatewayWorkload.account, \.deployment, \.service]) {
      let refused = try await objects.reconcile(workloads.map { $0[keyPath: part] }) {
        kept.contains(GatewayWorkload.gatewayKey(of: $0))
      }
      for workload in workloads where problems[workload.gateway.object.key] == nil {
        problems[workload.gateway.object.key] = refused[workload[keyPath: part].key]
      }
    }
    return problems
  }

  private func publish(_ statuses: GatewayStatuses, of plan: GatewayPlan, _ versions: [String: String]) async throws {
    func publish(_ status: Dynamic?, of object: KubernetesObject, in plural: String) async throws {
      guard let status, !object.status.includes(status) else { return }
      let namespace = object.namespace.isEmpty ? "" : "/namespaces/\(object.namespace)"
      try await api.publish(
        status, of: object, at: "/apis/\(versions[plural] ?? "")\(namespace)/\(plural)/\(object.name)")
    }
    for (object, accepted) in plan.classes {
      try await publish(statuses.status(of: object, accepted: accepted), of: object, in: "gatewayclasses")
    }
    for gateway in plan.gateways { try await publish(statuses.status(of: gateway), of: gateway.object, in: "gateways") }
    for route in plan.routes { try await publish(statuses.status(of: route), of: route.object, in: route.kind.plural) }
  }
}
