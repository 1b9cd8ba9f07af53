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
  let reconciler: Reconciler

  private var api: KubernetesAPI { reconciler.api }
  private var logger: Logger { reconciler.logger }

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
      var entries = GatewayEntries(cluster: settings.cluster, versions: versions, client: client, logger: logger)
      var secrets = GatewaySecrets()
      var meshPorts: MeshPorts?
      await reconciler.run("apply the Gateway API", pause: Self.interval, wake: changes) { round in
        guard var inputs = inputs(from: watches) else { return }
        inputs.secrets = try await secrets.read(GatewayPlan.secretKeys(inputs, ownership), round)
        let plan = try await plan(inputs, &meshPorts)
        let running = plan.gateways.filter(\.isRunning)
        catalog.value = GatewayCatalog(gateways: running.map(\.definition), backends: plan.plainBackends)
        if ownership.usesACLs {
          try await access.reconcile(
            running.map { ($0.definition, versions.reference(to: $0.object, in: .gateways)) }, round)
        }
        // The plan treats a Secret that could not be read as missing, and would take its listener down.
        var unread: Set<String> = []
        for gateway in running {
          guard let secret = secrets.unread(of: gateway) else { continue }
          unread.insert(gateway.object.key)
          let object = versions.reference(to: gateway.object, in: .gateways)
          round.report("update the Gateway", for: object, "the Secret \(secret) cannot be read")
        }
        let workloads = try await run(plan.gateways, watches, unread: unread, versions[.gateways] ?? "", round)
        var held = workloads.secrets.mapValues { _ in GatewayEntries.listenerKinds }
        for key in unread { held[key] = GatewayEntries.kinds }
        let statuses = GatewayStatuses(
          entryProblems: try await entries.reconcile(running, holding: held, round), workloadProblems: workloads.all,
          services: (watches.services.cache.values ?? []).map { KubernetesService($0) }, pods: inputs.meshPods,
          now: WallClock.now())
        try await publish(statuses, of: plan, except: unread, versions, round)
        try await secrets.announce(watches.secrets.cache.values ?? [], to: inputs.meshPods, round)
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

  /// - Parameter unread: the keys of the Gateways whose certificates are not known.
  /// - Returns: the failures for Secrets, and for objects of any kind, by the key of the Gateway.
  private func run(
    _ gateways: [PlannedGateway], _ watches: GatewayWatches, unread: Set<String>, _ apiVersion: String, _ round: Round
  ) async throws -> (secrets: [String: StepFailure], all: [String: StepFailure]) {
    let all = gateways.map { GatewayWorkload(gateway: $0, injection: settings.injection, apiVersion: apiVersion) }
    let refused = Set(gateways.filter { $0.refusal != nil }.map(\.object.key))
    var failures: [String: StepFailure] = [:]
    @discardableResult
    func write(_ wanted: [KubernetesObject], to objects: ManagedObjects, keeping kept: Set<String>) async throws
      -> [String: StepFailure]
    {
      let own = try await objects.reconcile(wanted, round) { kept.contains(GatewayWorkload.gatewayKey(of: $0)) }
      failures.merge(own) { first, next in first.cause == .temporary ? next : first }
      return own
    }
    let accepted = all.filter { $0.gateway.refusal == nil }
    let known = all.filter { $0.gateway.isRunning && !unread.contains($0.gateway.object.key) }
    try await write(accepted.map(\.account), to: watches.accounts, keeping: refused)
    let secrets = try await write(known.map(\.secret), to: watches.secrets, keeping: unread)
    try await write(accepted.map(\.deployment), to: watches.deployments, keeping: refused)
    try await write(accepted.map(\.service), to: watches.services, keeping: refused)
    return (secrets, failures)
  }

  private func publish(
    _ statuses: GatewayStatuses, of plan: GatewayPlan, except unread: Set<String>,
    _ versions: [GatewayCollection: String], _ round: Round
  ) async throws {
    func publish(_ status: Dynamic?, of object: KubernetesObject, in collection: GatewayCollection) async throws {
      guard let status, !object.status.includes(status) else { return }
      try await round.publish(status, of: versions.reference(to: object, in: collection), ifVersion: object.version)
    }
    for own in plan.classes {
      try await publish(statuses.status(of: own.object, accepted: own.accepted), of: own.object, in: .classes)
    }
    for gateway in plan.gateways where !unread.contains(gateway.object.key) {
      try await publish(statuses.status(of: gateway), of: gateway.object, in: .gateways)
    }
    for route in plan.routes {
      try await publish(statuses.status(of: route), of: route.object, in: route.kind.collection)
    }
  }
}
