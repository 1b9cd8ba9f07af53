import ConsulClient
import Model
import ProconsulKubernetes

/// `consul kubernetes controller`
enum ControllerCommand {
  private static let name = Flag.string(
    "name", default: "consul-controller",
    "Name of the webhook's Service, Secret and MutatingWebhookConfiguration, and of the Lease.")
  private static let podName = Flag.string("pod-name", "Name of this pod, as the holder of the Lease.")
  private static let cluster = Flag.string(
    "cluster-name", default: "default", "Tells this cluster's instances and config entries from those of others.")
  private static let lifetime = Flag.duration(
    "certificate-lifetime", default: .hours(720), "Lifetime of the webhook's certificate, which is renewed after half.")
  private static let image = Flag.string("sidecar-image", "Image of the sidecars.")
  private static let pullPolicy = Flag.string("sidecar-pull-policy", "imagePullPolicy of the sidecars.")
  private static let resources = Flag.string("sidecar-resources", default: "{}", "resources of the sidecars, as JSON.")
  private static let transparent = Flag.bool(
    "transparent-proxy", default: true, "Redirect the traffic of pods that do not say otherwise.")
  private static let syncs = Flag.bool("sync-services", "Register Services in the catalog.")
  private static let syncsAll = Flag.bool(
    "sync-by-default", default: true, "With -sync-services: also those without the annotation service-sync.")
  private static let addsNamespace = Flag.bool(
    "sync-namespace-suffix", default: true, "With -sync-services: append a Service's namespace to its name.")

  static var command: Command {
    Command(
      usage: "Usage: consul kubernetes controller [options]",
      about: """
        Serves the webhook that gives annotated pods a sidecar. The replica that holds the Lease also registers those
        pods, deletes their tokens when they end, and writes config entries from custom resources.

        Sidecars get this command's -server, -http-addr, -ca-file, -tls-server-name and -login-method.
        """,
      clientFlags: ClientFlags.connection,
      flags: AgentlessFlags.all + [
        name.any, podName.any, cluster.any, lifetime.any, image.any, pullPolicy.any, resources.any, transparent.any,
        syncs.any, syncsAll.any, addsNamespace.any, KubernetesCommands.namespaces.any, KubernetesCommands.mirrors.any,
        KubernetesCommands.mirrorPrefix.any, KubernetesCommands.level.any,
        KubernetesCommands.json.any,
      ]
    ) { invocation in
      let logger = try KubernetesCommands.logger(invocation)
      let connection = try AgentlessFlags.client(invocation)
      let api = try KubernetesAPI(environment: invocation.environment.all)
      var settings = try settings(invocation, connection.client.configuration)
      settings.injection.mirror = try KubernetesCommands.prefixOfMirror(invocation).map {
        NamespaceMirror(prefix: $0, installation: api.namespace, authMethod: invocation[AgentlessFlags.method])
      }
      let controller = KubernetesController(settings, api: api, client: connection.client, logger: logger)
      try await connection.loggingOutAfter { try await Interrupts.cancelling { try await controller.run() } }
      return 0
    }
  }

  private static func settings(
    _ invocation: Invocation, _ connection: ClientConfiguration
  ) throws -> KubernetesController.Settings {
    var settings = KubernetesController.Settings()
    settings.name = try KubernetesCommands.required(name, invocation)
    settings.podName = try KubernetesCommands.required(podName, invocation)
    settings.cluster = try KubernetesCommands.required(cluster, invocation)
    settings.certificateLifetime = try KubernetesCommands.lifetime(lifetime, invocation)
    settings.injection = try injection(invocation, connection)
    if invocation[syncs] {
      settings.sync = SyncSettings()
      settings.sync?.isDefault = invocation[syncsAll]
      settings.sync?.addsNamespace = invocation[addsNamespace]
    }
    return settings
  }

  private static func injection(_ invocation: Invocation, _ connection: ClientConfiguration) throws -> InjectionSettings
  {
    var settings = InjectionSettings()
    settings.image = try KubernetesCommands.required(image, invocation)
    settings.namespaces = invocation[KubernetesCommands.namespaces]
    settings.pullPolicy = invocation[pullPolicy]
    settings.isTransparentByDefault = invocation[transparent]
    guard let amounts = try? Dynamic(json: Array(invocation[resources].utf8)), amounts.object != nil else {
      throw CommandFailure("-sidecar-resources is not a JSON object")
    }
    settings.resources = amounts
    settings.servers = invocation[AgentlessFlags.servers]
    if settings.servers.isEmpty { throw CommandFailure("-server is required") }
    settings.apiAddress = connection.address.origin
    settings.authMethod = invocation[AgentlessFlags.method]
    if let file = connection.tls.authorityFile { settings.authorities = try FileReader.readTrimmed(file) + "\n" }
    settings.serverName = connection.tls.serverName ?? ""
    return settings
  }
}
