package import ConsulClient
package import Logging
import Model
import NIOPosix
import ProconsulHTTPServer

/// `consul kubernetes controller`: every replica serves the webhook, and the one with the lease writes to the servers.
package struct KubernetesController: Sendable {
  package struct Settings: Sendable {
    /// The name of the MutatingWebhookConfiguration.
    package var webhookConfiguration = ""
    /// The name of the webhook's Service and Secret, and of the Lease.
    package var name = ""
    package var podName = ""
    /// Tells this cluster's instances and entries from those of others in the same datacenter.
    package var cluster = ""
    package var port = 8443
    package var certificateLifetime = Duration.seconds(30 * 86400)
    package var injection = InjectionSettings()
    /// Nil if no Services are synced.
    package var sync: SyncSettings?
    /// The name prefix of the Services that represent catalog services; nil if none are created.
    package var exportPrefix: String?
    /// Whether the servers run outside this installation, so that no companion sets anything up for this cluster.
    package var hasExternalServers = false
    /// The URL at which external servers reach the API server.
    package var kubernetesURL = ""
    package var writesEntries = true
    package var makesPeerings = false
    /// The gateways that the chart defines.
    package var gateways: [GatewayDefinition] = []
    /// The settings for the workloads of Gateways; nil if the Gateway API is disabled.
    package var gatewayAPI: GatewayWorkloadSettings?

    package init() {}
  }

  /// How soon a change that somebody else made at the servers is undone.
  private static let resyncInterval = Duration.seconds(30)

  private var placement: Placement { settings.injection.placement }
  private var reconciler: Reconciler { Reconciler(api: api, podName: settings.podName, logger: logger) }

  private let settings: Settings
  private let api: KubernetesAPI
  private let client: ConsulClient
  private let logger: Logger

  package init(_ settings: Settings, api: KubernetesAPI, client: ConsulClient, logger: Logger) {
    self.settings = settings
    self.api = api
    self.client = client
    self.logger = logger
  }

  /// Runs until the task is cancelled.
  package func run() async throws {
    let certificate = WebhookCertificate(
      name: settings.name, configuration: settings.webhookConfiguration, lifetime: settings.certificateLifetime,
      api: api, logger: logger)
    let admission = Admission(settings: settings.injection, api: api)
    let server = HTTPServer(group: MultiThreadedEventLoopGroup.singleton) { _ in WebhookHandler(admission: admission) }
    let listening = try await server.startOnAllAddresses(port: settings.port) { certificate.context }
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await certificate.maintain() }
      await ControllerLease(name: settings.name, holder: settings.podName, api: api, logger: logger).run(lead)
    }
    await listening.stop()
  }

  /// Each term begins with empty caches, so that nothing is done on an old view.
  @Sendable private func lead() async {
    if settings.hasExternalServers { await RetryLoop("join the datacenter", logger).untilSuccess(join) }
    let (catalog, routes, podChanges) = (WakeSignal(), WakeSignal(), WakeSignal())
    let ownership = settings.injection.ownership
    let label = "\(placement.podLabel.key)=\(placement.podLabel.value)"
    let pods = ResourceCache(
      "/api/v1/pods", labels: label, api, changed: { for signal in [catalog, routes, podChanges] { signal.raise() } },
      parse: { MeshPod($0, ownership) })
    let services = ResourceCache(
      "/api/v1/services", api, changed: { for signal in [catalog, routes] { signal.raise() } },
      parse: { KubernetesService($0) })
    let gateways = LatestValue<GatewayCatalog>(changed: catalog.raise)
    if settings.gatewayAPI == nil { gateways.value = GatewayCatalog() }
    let virtual = CustomResourceKind.allCases.map { _ in LatestValue<Set<VirtualService>>(changed: catalog.raise) }
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask {
        await ControllerPresence(cluster: settings.cluster, placement, client: client).maintain(logger: logger)
      }
      tasks.addTask { await pods.follow(logger: logger) }
      tasks.addTask { await services.follow(logger: logger) }
      tasks.addTask { await maintainCatalog(pods, services, gateways, virtual, catalog) }
      tasks.addTask { await publishAuthorities(to: pods, wake: podChanges) }
      if ownership.usesACLs { tasks.addTask { await maintainAccess() } }
      if settings.writesEntries {
        for (kind, virtual) in zip(CustomResourceKind.allCases, virtual) {
          tasks.addTask { await maintainEntries(kind, virtual: virtual) }
        }
      }
      if settings.makesPeerings { tasks.addTask { await maintainPeerings() } }
      if let prefix = settings.exportPrefix {
        tasks.addTask {
          await CatalogExporter(prefix: prefix, cluster: settings.cluster, client: client, reconciler: reconciler).run()
        }
      }
      if let workload = settings.gatewayAPI {
        let controller = GatewayController(
          workload: workload, settings: settings, pods: pods, services: services, changes: routes,
          catalog: gateways, client: client, reconciler: reconciler)
        tasks.addTask { await controller.run() }
      }
      // The default name needs no claim, because a cluster with external servers cannot use it.
      if !settings.hasExternalServers, settings.cluster != "default" {
        await RetryLoop("claim the cluster's name", logger).untilSuccess { try await claim.make(overrides: true) }
      }
    }
  }

  private var claim: ClusterClaim { ClusterClaim(name: settings.cluster, client: client, api: api) }

  /// Joins the datacenter. The controller writes nothing else until this has succeeded.
  private func join() async throws {
    let partitions = client.inPartition("").partitions
    if !placement.home.isDefault, try await partitions.read(placement.home.partition) == nil {
      var partition = Partition(name: placement.home.partition)
      partition.description = "Made for the Kubernetes cluster \(settings.cluster)"
      try await partitions.write(partition)
    }
    try await claim.make(overrides: false)
    if let build = try? await client.inPartition("").agent.describe().member("Member").texts("Tags")["build"],
      !build.contains(":proconsul")
    {
      logger.error("Consul's servers cannot configure sidecars and gateways; set externalServers.agents.enabled")
    }
  }

  private func maintainAccess() async {
    let writer = AccessWriter(placement: placement, client: client, logger: logger)
    let method = AuthMethodSetup(
      writer: writer, chartPrefix: "consul", namespaces: settings.injection.namespaces, host: settings.kubernetesURL,
      api: api)
    var gateways = GatewayAccess(group: "The chart's gateway", writer)
    // A terminating gateway's config entry determines its policy, so check more often if there is such a gateway.
    let pause = placement.terminatingGateways.isEmpty ? Self.resyncInterval : .seconds(3)
    var setUpAt: ContinuousClock.Instant?
    await reconciler.run("set up access control", pause: pause, wake: WakeSignal()) { round in
      if settings.hasExternalServers, setUpAt.map({ $0.duration(to: .now) >= Self.resyncInterval }) ?? true {
        try await round.attempt("write the auth method", for: nil) {
          try await method.apply(controllerPolicy: nil)
          setUpAt = .now
        }
      }
      try await gateways.reconcile(settings.gateways.map { ($0, nil) }, round)
    }
  }

  private func maintainCatalog(
    _ pods: ResourceCache<MeshPod>, _ services: ResourceCache<KubernetesService>,
    _ gateways: LatestValue<GatewayCatalog>, _ virtual: [LatestValue<Set<VirtualService>>], _ changes: WakeSignal
  ) async {
    let slices = ResourceCache("/apis/discovery.k8s.io/v1/endpointslices", api, changed: changes.raise) {
      ServiceEndpoints($0)
    }
    let nodes = ResourceCache("/api/v1/nodes", api, changed: changes.raise) { NodeAddress($0) }
    let departures = WakeSignal()
    await withTaskGroup(of: Void.self) { tasks in
      if settings.sync != nil {
        tasks.addTask { await slices.follow(logger: logger) }
        tasks.addTask { await nodes.follow(logger: logger) }
      }
      if settings.injection.ownership.usesACLs { tasks.addTask { await collectTokens(pods, wake: departures) } }
      var writer = CatalogWriter(
        client: client, cluster: settings.cluster, placement: placement,
        hasOwnServers: !settings.hasExternalServers, logger: logger)
      var known: Set<String>?
      await reconciler.run("update the catalog", pause: Self.resyncInterval, wake: changes) { round in
        // Nothing is written, and above all nothing deleted, before every list is complete.
        guard let pods = pods.values, let services = services.values else { return }
        var sync: ServiceSync?
        if let wanted = settings.sync {
          guard let slices = slices.values, let nodes = nodes.values else { return }
          sync = ServiceSync(wanted, slices: slices, nodes: nodes, placement: placement)
        }
        let running = Set(pods.map(\.uid))
        // Pods may also have ended before this replica became the leader.
        let mayHaveDepartures = known.map { !$0.isSubset(of: running) } ?? true
        if mayHaveDepartures { departures.raise() }
        known = running
        try await writer.reconcile(
          pods: pods, services: services, gateways: settings.gateways + (gateways.value?.gateways ?? []),
          backends: gateways.value?.backends, virtual: Set(virtual.flatMap { $0.value ?? [] }), sync: sync, round)
      }
    }
  }

  /// Pods read the servers' CAs from an annotation, so that they pick up a renewed CA without a restart.
  private func publishAuthorities(to pods: ResourceCache<MeshPod>, wake: WakeSignal) async {
    await reconciler.run("publish the servers' CA to pods", pause: Self.resyncInterval, wake: wake) { round in
      let authorities = try settings.injection.current().authorities
      for pod in pods.values ?? [] where !authorities.isEmpty && !["", authorities].contains(pod.authorities) {
        try await round.annotate("publish the servers' CA", pod, [ProxyContainer.authorityAnnotation: authorities])
      }
    }
  }

  private func maintainPeerings() async {
    let changes = WakeSignal()
    let caches = PeeringWriter.Role.allCases.map { role in
      (
        role: role,
        cache: ResourceCache(role.kind.path(in: nil), api, changed: changes.raise) { $0 }
      )
    }
    let writer = PeeringWriter(cluster: settings.cluster, client: client, api: api, logger: logger)
    await withTaskGroup(of: Void.self) { tasks in
      for (_, cache) in caches { tasks.addTask { await cache.follow(logger: logger) } }
      // Poll, because neither Secrets nor the states of peerings are watched.
      await reconciler.run("make peerings", pause: .seconds(5), wake: changes) { round in
        guard caches.allSatisfy({ $0.cache.values != nil }) else { return }
        try await writer.reconcile(caches.flatMap { role, cache in (cache.values ?? []).map { (role, $0) } }, round)
      }
    }
  }

  private func collectTokens(_ pods: ResourceCache<MeshPod>, wake: WakeSignal) async {
    let collector = TokenCollector(
      authMethod: settings.injection.authMethod, placement: placement, client: client, logger: logger)
    await reconciler.run("delete the tokens of pods", pause: Self.resyncInterval, wake: wake) { round in
      guard let running = pods.values else { return }
      try await collector.collect(running: Set(running.map(\.uid)), round)
      // Each round lists all tokens, so many departures share one.
      try await Task.sleep(for: .seconds(2))
    }
  }

  /// - Parameter virtual: receives the virtual services that the resources of this kind define.
  private func maintainEntries(_ kind: CustomResourceKind, virtual: LatestValue<Set<VirtualService>>) async {
    let changes = WakeSignal()
    let resources = ResourceCache(kind.objectKind.path(in: nil), api, changed: changes.raise) {
      [placement] in
      CustomResource($0, kind, placement)
    }
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await resources.follow(logger: logger) }
      var writer = EntryWriter(
        kind, cluster: settings.cluster, placement: placement, client: client, logger: logger)
      await reconciler.run("apply \(kind.rawValue)", pause: Self.resyncInterval, wake: changes) { round in
        guard let all = resources.values else { return }
        try await writer.reconcile(all, round)
        // Afterwards, because a service can get addresses only once it has an entry.
        virtual.value = Set(all.compactMap(VirtualService.init))
      }
    }
  }
}
