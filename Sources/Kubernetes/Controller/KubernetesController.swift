package import ConsulClient
package import Logging
import Model
import NIOPosix
import ProconsulHTTPServer

/// `consul kubernetes controller`: every replica serves the webhook, and the one with the lease writes to the servers.
package struct KubernetesController: Sendable {
  package struct Settings: Sendable {
    /// Of the webhook's Service, Secret and configuration, and of the Lease.
    package var name = ""
    package var podName = ""
    /// Tells this cluster's instances and entries from those of others in the same datacenter.
    package var cluster = ""
    package var port = 8443
    package var certificateLifetime = Duration.seconds(30 * 86400)
    package var injection = InjectionSettings()
    /// Nil if no Services are synced.
    package var sync: SyncSettings?

    package init() {}
  }

  /// How soon a change that somebody else made at the servers is undone.
  private static let resyncInterval = Duration.seconds(30)

  private var mirror: NamespaceMirror? { settings.injection.mirror }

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
      name: settings.name, lifetime: settings.certificateLifetime, api: api, logger: logger)
    let admission = Admission(settings: settings.injection) { [api] namespace in
      var services: [KubernetesObject] = []
      try await api.list("/api/v1/namespaces/\(namespace)/services") { services.append($0) }
      return services
    }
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
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await maintainCatalog() }
      for kind in CustomResourceKind.allCases { tasks.addTask { await maintainEntries(kind) } }
    }
  }

  private func maintainCatalog() async {
    let changes = WakeSignal()
    let ownership = settings.injection.ownership
    let label = "\(SidecarInjection.label.key)=\(SidecarInjection.label.value)"
    let pods = ResourceCache("/api/v1/pods", labels: label, api, changed: changes.raise) {
      MeshPod($0, ownership)
    }
    let services = ResourceCache("/api/v1/services", api, changed: changes.raise) { KubernetesService($0) }
    let slices = ResourceCache("/apis/discovery.k8s.io/v1/endpointslices", api, changed: changes.raise) {
      ServiceEndpoints($0)
    }
    let nodes = ResourceCache("/api/v1/nodes", api, changed: changes.raise) { NodeAddress($0) }
    let departures = WakeSignal()
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await pods.follow(logger: logger) }
      tasks.addTask { await services.follow(logger: logger) }
      if settings.sync != nil {
        tasks.addTask { await slices.follow(logger: logger) }
        tasks.addTask { await nodes.follow(logger: logger) }
      }
      if ownership.usesACLs { tasks.addTask { await collectTokens(pods, wake: departures) } }
      var writer = CatalogWriter(client: client, cluster: settings.cluster, mirror: mirror, logger: logger)
      var known: Set<String>?
      await RetryLoop("update the catalog", logger).run(pause: Self.resyncInterval, wake: changes) {
        // Nothing is written, and above all nothing deleted, before every list is complete.
        guard let pods = pods.values, let services = services.values else { return }
        var sync: ServiceSync?
        if let wanted = settings.sync {
          guard let slices = slices.values, let nodes = nodes.values else { return }
          sync = ServiceSync(wanted, slices: slices, nodes: nodes, mirror: mirror)
        }
        let running = Set(pods.map(\.uid))
        // Pods may also have ended before this term.
        let mayHaveDepartures = known.map { !$0.isSubset(of: running) } ?? true
        if mayHaveDepartures { departures.raise() }
        known = running
        try await writer.reconcile(pods: pods, services: services, sync: sync)
      }
    }
  }

  private func collectTokens(_ pods: ResourceCache<MeshPod>, wake: WakeSignal) async {
    let collector = TokenCollector(
      authMethod: settings.injection.authMethod, mirror: mirror, client: client, api: api, logger: logger)
    await RetryLoop("delete the tokens of pods", logger).run(pause: Self.resyncInterval, wake: wake) {
      guard let running = pods.values else { return }
      try await collector.collect(running: Set(running.map(\.uid)))
      // Each round lists all tokens, so many departures share one.
      try await Task.sleep(for: .seconds(2))
    }
  }

  private func maintainEntries(_ kind: CustomResourceKind) async {
    let changes = WakeSignal()
    let resources = ResourceCache("\(CustomResourceKind.groupPath)/\(kind.plural)", api, changed: changes.raise) {
      [mirror] in
      CustomResource($0, kind, mirror)
    }
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await resources.follow(logger: logger) }
      var writer = EntryWriter(
        kind, cluster: settings.cluster, mirror: mirror, client: client, api: api, logger: logger)
      await RetryLoop("apply \(kind.rawValue)", logger).run(pause: Self.resyncInterval, wake: changes) {
        if let all = resources.values { try await writer.reconcile(all) }
      }
    }
  }
}
