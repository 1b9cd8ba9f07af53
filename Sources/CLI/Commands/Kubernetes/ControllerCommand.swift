import ConsulClient
import Model
import ProconsulKubernetes

/// `consul kubernetes controller`
enum ControllerCommand {
  private static let name = Flag.string(
    "name", default: "consul-controller",
    "Name of the webhook's Service and Secret, and of the Lease.")
  private static let webhook = Flag.string(
    "webhook-configuration", "Name of the MutatingWebhookConfiguration; by default -name.")
  private static let podName = Flag.string("pod-name", "Name of this pod. It identifies the holder of the Lease.")
  private static let cluster = Flag.string(
    "cluster-name", default: "default",
    "Name that distinguishes this Kubernetes cluster's instances and config entries from those of other clusters.")
  private static let lifetime = Flag.duration(
    "certificate-lifetime", default: .hours(720),
    "Lifetime of the webhook's certificate. It is renewed halfway through.")
  private static let image = Flag.string("sidecar-image", "Image of the sidecars.")
  private static let pullPolicy = Flag.string("sidecar-pull-policy", "imagePullPolicy of the sidecars.")
  private static let resources = Flag.string(
    "sidecar-resources", default: "{}", "Resource requests and limits of the sidecars, as JSON.")
  private static let transparent = Flag.bool(
    "transparent-proxy", default: true, "Use transparent proxy mode for pods that do not choose a mode themselves.")
  private static let defaults = Flag.map(
    "default-annotation", placeholder: "<name>=<value>",
    "Default value of an annotation, for pods that do not set it. Omit the prefix consul.hashicorp.com/ from "
      + "the name. May be repeated.")
  private static let syncs = Flag.bool("sync-services", "Register Kubernetes Services in the catalog.")
  private static let syncsAll = Flag.bool(
    "sync-by-default", default: true, "With -sync-services: also sync Services that have no service-sync annotation.")
  private static let addsNamespace = Flag.bool(
    "sync-namespace-suffix", default: true, "With -sync-services: append a Service's namespace to its name.")
  private static let syncPrefix = Flag.string(
    "sync-prefix", "With -sync-services: prefix for the service names in the catalog.")
  private static let syncTag = Flag.string(
    "sync-tag", default: "k8s", "With -sync-services: tag to add to the synced instances.")
  private static let syncNamespaces = Flag.strings(
    "sync-namespace", placeholder: "name",
    "Kubernetes namespace whose Services can be synced; by default all namespaces. May be repeated.")
  private static let syncDenied = Flag.strings(
    "deny-sync-namespace", placeholder: "name", "Kubernetes namespace whose Services are never synced. May be repeated."
  )
  private static let syncsClusterIPs = Flag.bool(
    "sync-cluster-ip-services", default: true, "With -sync-services: also sync Services of type ClusterIP.")

  private static let exports = Flag.bool(
    "export-services", "Create a Kubernetes Service for each service in the catalog.")
  private static let exportPrefix = Flag.string(
    "export-prefix", "With -export-services: prefix for the names of the created Services.")
  private static let external = Flag.bool(
    "external-servers",
    "Use servers that this installation does not run. Because no server companion sets them up, the "
      + "controller claims -cluster-name on the servers and creates the partition.")
  private static let kubernetesURL = Flag.string(
    "kubernetes-url", placeholder: "url",
    "With -external-servers and ACLs: the URL at which the servers reach the Kubernetes API server. The "
      + "controller then uses its own token to maintain the auth method."
  )
  private static let secondary = Flag.bool("secondary", "Read config entries from the primary datacenter.")
  private static let podsLogIn = Flag.bool(
    "pods-log-in",
    "Make pods log in with the auth method that the server companions create, even though the controller has "
      + "its own token.")
  private static let entries = Flag.bool(
    "custom-resources", default: true, "Write config entries from custom resources.")
  private static let peerings = Flag.bool("peerings", "Create cluster peerings from custom resources.")
  private static let meshGateway = Flag.string(
    "mesh-gateway", placeholder: "name", "Register the pods of this mesh gateway.")
  private static let wanAddress = Flag.string(
    "mesh-gateway-wan-address", placeholder: "host:port",
    "Address at which other networks reach the mesh gateway. Defaults to the address of its Service.")
  private static let exposesServers = Flag.bool(
    "expose-servers", "Let federated datacenters reach the servers through the mesh gateway.")
  private static let ingress = Flag.strings(
    "ingress-gateway", placeholder: "name", "Register the pods of this ingress gateway. May be repeated.")
  private static let terminating = Flag.strings(
    "terminating-gateway", placeholder: "name", "Register the pods of this terminating gateway. May be repeated.")
  private static let gatewayAPI = Flag.bool("gateway-api", "Run the Gateway resources of the Kubernetes Gateway API.")
  private static let gatewayService = Flag.string(
    "gateway-service-type", default: "LoadBalancer", "With -gateway-api: type of each gateway's Service.")
  private static let gatewayReplicas = Flag<Int>.int(
    "gateway-replicas", default: 1, "With -gateway-api: number of pods for each gateway.")
  private static let gatewayResources = Flag.string(
    "gateway-resources", default: "{}", "With -gateway-api: resource requests and limits of the gateway pods, as JSON.")
  private static let plainBackends = Flag.bool(
    "gateway-backends-without-sidecar",
    "With -gateway-api: allow routes to Services that have no sidecar. This traffic does not use mutual TLS.")

  static var command: Command {
    Command(
      usage: "Usage: consul kubernetes controller [options]",
      about: """
        Runs the Kubernetes controller. Every replica serves the webhook that injects a sidecar into annotated pods.
        The replica that holds the Lease also registers these pods in the catalog, deletes their tokens when they
        terminate, and writes config entries from custom resources. The controller also runs gateways.

        Injected sidecars inherit this command's -server, -http-addr, -ca-file, -tls-server-name, -partition and
        -login-method.
        """,
      clientFlags: ClientFlags.connection,
      flags: AgentlessFlags.all + [
        name.any, podName.any, cluster.any, lifetime.any, image.any, pullPolicy.any, resources.any, transparent.any,
        defaults.any, syncPrefix.any, syncTag.any, syncNamespaces.any, syncDenied.any, syncsClusterIPs.any,
        exposesServers.any, ingress.any, podsLogIn.any, secondary.any,
        syncs.any, syncsAll.any, addsNamespace.any, exports.any, exportPrefix.any, external.any, kubernetesURL.any,
        webhook.any, entries.any, peerings.any, meshGateway.any, wanAddress.any, terminating.any, gatewayAPI.any,
        gatewayService.any, gatewayReplicas.any, gatewayResources.any, plainBackends.any, ClientFlags.partition.any,
      ] + KubernetesCommands.common
    ) { invocation in
      let logger = try KubernetesCommands.logger(invocation)
      let connection = try AgentlessFlags.client(invocation)
      let api = try KubernetesAPI(environment: invocation.environment.all)
      let settings = try settings(invocation, connection.client.configuration, installation: api.namespace)
      let controller = KubernetesController(settings, api: api, client: connection.client, logger: logger)
      try await connection.loggingOutAfter { try await Interrupts.cancelling { try await controller.run() } }
      return 0
    }
  }

  private static func settings(
    _ invocation: Invocation, _ connection: ClientConfiguration, installation: String
  ) throws -> KubernetesController.Settings {
    var settings = KubernetesController.Settings()
    settings.name = try KubernetesCommands.required(name, invocation)
    settings.podName = try KubernetesCommands.required(podName, invocation)
    settings.cluster = try KubernetesCommands.required(cluster, invocation)
    settings.certificateLifetime = try KubernetesCommands.lifetime(lifetime, invocation)
    settings.injection = try injection(invocation, connection, installation: installation)
    settings.webhookConfiguration = invocation[webhook].isEmpty ? settings.name : invocation[webhook]
    settings.hasExternalServers = invocation[external]
    settings.kubernetesURL = invocation[kubernetesURL]
    settings.exportPrefix = invocation[exports] ? invocation[exportPrefix] : nil
    settings.writesEntries = invocation[entries]
    settings.makesPeerings = invocation[peerings]
    settings.gateways = invocation[terminating].map {
      GatewayDefinition(kind: ServiceKind.terminatingGateway, name: $0, namespace: installation)
    }
    settings.gateways += invocation[ingress].map {
      GatewayDefinition(kind: ServiceKind.ingressGateway, name: $0, namespace: installation)
    }
    if !invocation[meshGateway].isEmpty {
      var gateway = GatewayDefinition(
        kind: ServiceKind.meshGateway, name: invocation[meshGateway], namespace: installation,
        wanAddress: invocation[wanAddress])
      gateway.exposesServers = invocation[exposesServers]
      settings.gateways.append(gateway)
    }
    if invocation[gatewayAPI] {
      settings.gatewayAPI = GatewayWorkloadSettings()
      settings.gatewayAPI?.serviceType = invocation[gatewayService]
      settings.gatewayAPI?.replicas = invocation[gatewayReplicas]
      settings.gatewayAPI?.resources = try object(gatewayResources, invocation)
      settings.gatewayAPI?.allowsPlainBackends = invocation[plainBackends]
    }
    if invocation[syncs] {
      settings.sync = SyncSettings()
      settings.sync?.isDefault = invocation[syncsAll]
      settings.sync?.addsNamespace = invocation[addsNamespace]
      settings.sync?.prefix = invocation[syncPrefix]
      settings.sync?.tag = invocation[syncTag]
      settings.sync?.namespaces = invocation[syncNamespaces]
      settings.sync?.deniedNamespaces = invocation[syncDenied]
      settings.sync?.includesClusterIPs = invocation[syncsClusterIPs]
    }
    return settings
  }

  private static func object(_ flag: Flag<String>, _ invocation: Invocation) throws(CommandFailure) -> Dynamic {
    guard let value = try? Dynamic(json: Array(invocation[flag].utf8)), value.object != nil else {
      throw CommandFailure("-\(flag.name) is not a JSON object")
    }
    return value
  }

  private static func injection(_ invocation: Invocation, _ connection: ClientConfiguration, installation: String)
    throws -> InjectionSettings
  {
    var settings = InjectionSettings()
    settings.image = try KubernetesCommands.required(image, invocation)
    settings.namespaces = invocation[KubernetesCommands.namespaces]
    settings.pullPolicy = invocation[pullPolicy]
    settings.isTransparentByDefault = invocation[transparent]
    settings.defaultAnnotations = invocation[defaults]
    settings.resources = try object(resources, invocation)
    settings.servers = invocation[AgentlessFlags.servers]
    if settings.servers.isEmpty { throw CommandFailure("-server is required") }
    settings.apiAddress = connection.address.origin
    let usesOwnMethod = !invocation[kubernetesURL].isEmpty || invocation[podsLogIn]
    settings.placement = try KubernetesCommands.placement(
      invocation, installation: installation, usesACLs: usesOwnMethod || !invocation[AgentlessFlags.method].isEmpty)
    settings.placement.partition = connection.partition
    settings.placement.terminatingGateways = invocation[terminating]
    settings.placement.ingressGateways = invocation[ingress]
    settings.placement.hasEntriesInPrimary = invocation[secondary]
    settings.authMethod = usesOwnMethod ? settings.placement.authMethod : invocation[AgentlessFlags.method]
    settings.authorityFile = connection.tls.authorityFile
    settings.serverName = connection.tls.serverName ?? ""
    return settings
  }
}
