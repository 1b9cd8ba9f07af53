import Basics
import ConsulClient
import Logging
import Model

/// The data that the Gateway API needs in the catalog.
struct GatewayCatalog: Sendable, Equatable {
  var gateways: [GatewayDefinition] = []
  /// By name.
  var backends: [String: PlainBackend] = [:]
}

/// Runs the Gateways of the Gateway API.
///
///     GatewayWatches ─▶ GatewayPlan ─┬─▶ GatewayAccess, GatewayEntries, GatewayCatalog ─▶ servers ─┬─▶ GatewayStatuses
///     GatewaySecrets ───┘            └─▶ GatewayWorkload ─▶ Kubernetes ────────────────────────────┘
struct GatewayController: Sendable {
  /// How long the list of mesh ports is cached. A machine that joins the mesh stops being a backend without a sidecar
  /// within this time.
  private static let meshPortsLifetime = Duration.seconds(30)
  /// The polling interval. The servers bind routes shortly after they are written, and again when the entries of their
  /// services change.
  private static let interval = Duration.seconds(5)

  let workload: GatewayWorkloadSettings
  let settings: KubernetesController.Settings
  let pods: ResourceCache<MeshPod>
  let services: ResourceCache<KubernetesService>
  /// The signal that starts a round. It is also raised when pods or Services change.
  let changes: WakeSignal
  let catalog: LatestValue<GatewayCatalog>
  let client: ConsulClient
  let api: KubernetesAPI
  let logger: Logger

  /// Runs until the task is cancelled. Restarts when the API's custom resource definitions are installed or upgraded.
  func run() async {
    await RetryLoop("find the Gateway API", logger).run(pause: .zero) {
      let versions = try await GatewayWatches.versions(api)
      await withTaskGroup(of: Void.self) { tasks in
        tasks.addTask { await maintain(versions) }
        while (try? await Task.sleep(for: .seconds(30))) != nil,
          (try? await GatewayWatches.versions(api)) ?? versions == versions
        {}
        tasks.cancelAll()
      }
    }
  }

  private var ownership: ServiceOwnership { settings.injection.ownership }

  private func maintain(_ versions: [GatewayCollection: String]) async {
    let watches = GatewayWatches(versions, followsAllPods: workload.allowsPlainBackends, api, changed: changes.raise)
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await watches.follow(logger: logger) }
      var access = GatewayAccess(
        group: "The Gateway", AccessWriter(placement: ownership.placement, client: client, logger: logger))
      var entries = GatewayEntries(cluster: settings.cluster, client: client, logger: logger)
      var secrets = GatewaySecrets(api: api)
      var meshPorts: MeshPorts?
      await RetryLoop("apply the Gateway API", logger).run(pause: Self.interval, wake: changes) {
        guard var inputs = inputs(from: watches) else { return }
        inputs.secrets = try await secrets.read(GatewayPlan.secretKeys(inputs, ownership))
        let plan = try await plan(inputs, &meshPorts)
        let running = plan.gateways.filter(\.isRunning)
        catalog.value = GatewayCatalog(gateways: running.map(\.definition), backends: plan.plainBackends)
        if ownership.usesACLs { try await access.reconcile(running.map(\.definition)) }
        let workloadProblems = try await run(plan.gateways, watches, apiVersion: versions[.gateways] ?? "")
        try await secrets.announce(watches.secrets.cache.values ?? [], to: inputs.meshPods)
        let statuses = GatewayStatuses(
          entryProblems: try await entries.reconcile(running), workloadProblems: workloadProblems,
          services: inputs.services, pods: inputs.meshPods, now: WallClock.now())
        try await publish(statuses, of: plan, versions)
        // Each round lists all entries, so wait to batch many pod changes into one round.
        try await Task.sleep(for: .seconds(1))
      }
    }
  }

  /// The inputs for a plan; nil until every list is complete.
  private func inputs(from watches: GatewayWatches) -> GatewayInputs? {
    guard var inputs = watches.inputs, let pods = pods.values, let services = services.values else { return nil }
    inputs.meshPods = pods
    inputs.services = services
    inputs.settings = workload
    inputs.installation = api.namespace
    inputs.reservedNames = settings.gateways.map(\.name)
    return inputs
  }

  private typealias MeshPorts = (all: Set<ServiceAddress>, readAt: ContinuousClock.Instant)

  /// Reads the whole catalog only if a backend without a sidecar is outside the cluster.
  private func plan(_ inputs: GatewayInputs, _ meshPorts: inout MeshPorts?) async throws -> GatewayPlan {
    var inputs = inputs
    if meshPorts.map({ $0.readAt.duration(to: .now) > Self.meshPortsLifetime }) ?? true {
      let plan = GatewayPlan(inputs, ownership)
      guard plan.plainBackends.values.contains(where: \.leavesCluster) else { return plan }
      let everywhere = ownership.placement.client(client, in: ownership.placement.home.allNamespaces)
      let nodes = try await everywhere.perform(APIRequest("GET", "/v1/internal/ui/nodes")).json().array ?? []
      meshPorts = (Set(nodes.flatMap(GuardedAddresses.meshPorts)), .now)
    }
    inputs.meshPorts = meshPorts?.all ?? []
    return GatewayPlan(inputs, ownership)
  }

  /// - Returns: problems by the key of the Gateway.
  private func run(_ gateways: [PlannedGateway], _ watches: GatewayWatches, apiVersion: String) async throws
    -> [String: String]
  {
    let all = gateways.map { GatewayWorkload(gateway: $0, injection: settings.injection, apiVersion: apiVersion) }
    let refused = Set(gateways.filter { $0.refusal != nil }.map(\.object.key))
    var problems: [String: String] = [:]
    func write(
      _ part: (GatewayWorkload) -> KubernetesObject, of workloads: [GatewayWorkload], to objects: ManagedObjects,
      keeping kept: Set<String>
    ) async throws {
      let wanted = workloads.map(part)
      let failures = try await objects.reconcile(wanted) { kept.contains(GatewayWorkload.gatewayKey(of: $0)) }
      for (key, object) in zip(workloads.map(\.gateway.object.key), wanted) where problems[key] == nil {
        problems[key] = failures[object.key]
      }
    }
    let accepted = all.filter { $0.gateway.refusal == nil }
    try await write(\.account, of: accepted, to: watches.accounts, keeping: refused)
    try await write(\.secret, of: all.filter(\.gateway.isRunning), to: watches.secrets, keeping: [])
    try await write(\.deployment, of: accepted, to: watches.deployments, keeping: refused)
    try await write(\.service, of: accepted, to: watches.services, keeping: refused)
    return problems
  }

  private func publish(_ statuses: GatewayStatuses, of plan: GatewayPlan, _ versions: [GatewayCollection: String])
    async throws
  {
    // If the API server rejects one status, the others are still written.
    var failure: (any Error)?
    func publish(_ status: Dynamic?, of object: KubernetesObject, in collection: GatewayCollection) async throws {
      guard let status, !object.status.includes(status) else { return }
      let namespace = object.namespace.isEmpty ? "" : "/namespaces/\(object.namespace)"
      do {
        try await api.publish(
          status, of: object,
          at: "/apis/\(versions[collection] ?? "")\(namespace)/\(collection.rawValue)/\(object.name)")
      } catch ClientError.unexpectedStatus(let code, let reason) where code < 500 {
        failure = ObjectProblem("the status of \(object.key) was refused: \(reason)")
      }
    }
    for own in plan.classes {
      try await publish(statuses.status(of: own.object, accepted: own.accepted), of: own.object, in: .classes)
    }
    for gateway in plan.gateways { try await publish(statuses.status(of: gateway), of: gateway.object, in: .gateways) }
    for route in plan.routes {
      try await publish(statuses.status(of: route), of: route.object, in: route.kind.collection)
    }
    if let failure { throw failure }
  }
}
