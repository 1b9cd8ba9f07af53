package import Model

/// A service of this agent as `/v1/agent/…` shows it. Types and fields have the names that Consul's client library gives them,
/// which are part of `ContentHash`.
package struct AgentService: Record {
  private var service = NodeService()
  private var weights = AgentWeights()
  /// Set only when a single service is read; clients pass it to blocking queries.
  private var contentHash = ""
  private var proxy: AgentProxy?
  private var connect: AgentConnect?
  private var datacenter = ""

  package init() {}

  package init(_ service: NodeService, datacenter: String = "", contentHash: String = "") {
    self.service = service
    self.service.meta = service.meta.present
    weights.weights = service.weights ?? Weights()
    self.contentHash = contentHash
    if service.kind != ServiceKind.typical { proxy = AgentProxy(service.proxy.value) }
    if service.connect.value.native { connect = AgentConnect(native: true) }
    self.datacenter = datacenter
  }

  package static let schema = Schema<AgentService>("api.AgentService") {
    $0.field("Kind", \.service.kind, .omitEmpty)
    $0.field("ID", \.service.id)
    $0.field("Service", \.service.service)
    $0.field("Tags", \.service.tags)
    $0.field("Meta", \.service.meta)
    $0.field("Port", \.service.port)
    $0.field("Ports", \.service.ports, [.omitEmpty, .omitEmptyOnWire, .notSelectable])
    $0.field("Address", \.service.address)
    $0.field("SocketPath", \.service.socketPath, .omitEmpty)
    $0.field("TaggedAddresses", \.service.taggedAddresses, .omitEmpty)
    $0.field("Weights", \.weights)
    $0.field("EnableTagOverride", \.service.enableTagOverride)
    $0.field("CreateIndex", \.service.createIndex, .omitEmpty)
    $0.field("ModifyIndex", \.service.modifyIndex, .omitEmpty)
    $0.field("ContentHash", \.contentHash, .omitEmpty)
    $0.field("Proxy", \.proxy, .omitEmpty)
    $0.field("Connect", \.connect, .omitEmpty)
    $0.field("PeerName", \.service.peerName, .omitEmpty)
    $0.field("Datacenter", \.datacenter, .omitEmpty)
    $0.field("Locality", \.service.locality, .omitEmpty)
    $0.embed(\.service, except: ["Weights", "Proxy", "Connect", "LocallyRegisteredAsSidecar"])
  }
}

private struct AgentWeights: Record {
  var weights = Weights()

  static let schema = Schema<AgentWeights>("api.AgentWeights") { $0.embed(\.weights) }
}

/// The mesh settings of a local service.
private struct AgentConnect: Record {
  var native = false
  /// Always absent: the sidecar has become a service of its own.
  var sidecarService: Boxed<ServiceDefinition>?

  static let schema = Schema<AgentConnect>("api.AgentServiceConnect") {
    $0.field("Native", \.native, .omitEmpty)
    $0.field("SidecarService", \.sidecarService, .omitEmpty)
  }
}

/// A local proxy: as in the catalog, but without empty fields.
private struct AgentProxy: Record {
  var proxy = ConnectProxyConfig()
  var upstreams: [AgentUpstream] = []
  var expose = AgentExpose()

  init() {}

  init(_ proxy: ConnectProxyConfig) {
    self.proxy = proxy
    upstreams = proxy.upstreams.map { AgentUpstream($0) }
    expose.checks = proxy.expose.checks
    expose.paths = proxy.expose.paths.map { AgentExposePath(path: $0) }
  }

  static let schema = Schema<AgentProxy>("api.AgentServiceConnectProxyConfig") {
    $0.field("EnvoyExtensions", \.proxy.envoyExtensions, .omitEmpty)
    $0.field("DestinationServiceName", \.proxy.destinationServiceName, .omitEmpty)
    $0.field("DestinationServiceID", \.proxy.destinationServiceID, .omitEmpty)
    $0.field("LocalServiceAddress", \.proxy.localServiceAddress, .omitEmpty)
    $0.field("LocalServicePort", \.proxy.localServicePort, .omitEmpty)
    $0.field("LocalServicePorts", \.proxy.localServicePorts, [.omitEmpty, .omitEmptyOnWire, .notSelectable])
    $0.field("LocalServiceSocketPath", \.proxy.localServiceSocketPath, .omitEmpty)
    $0.field("Mode", \.proxy.mode, .omitEmpty)
    $0.field("TransparentProxy", \.proxy.transparentProxy, .omitEmpty)
    $0.field("Config", \.proxy.config, .omitEmpty)
    $0.field("Upstreams", \.upstreams, .omitEmpty)
    $0.field("MeshGateway", \.proxy.meshGateway)
    $0.field("Expose", \.expose)
    $0.field("AccessLogs", \.proxy.accessLogs, .omitEmpty)
  }
}

/// An upstream of a local proxy. Does not show whether it comes from config entries only.
private struct AgentUpstream: Record {
  var upstream = Upstream()

  init() {}

  init(_ upstream: Upstream) {
    self.upstream = upstream
    self.upstream.centrallyConfigured = false
    // Config entries omit what the catalog shows as null.
    for name in ["limits", "passive_health_check"] {
      guard let members = upstream.config[name]?.object, members.contains(where: { $0.value == .null }) else {
        continue
      }
      self.upstream.config[name] = .object(DynamicObject(members.filter { $0.value != .null }))
    }
  }

  static let schema = Schema<AgentUpstream>("api.Upstream") {
    $0.field("DestinationType", \.upstream.destinationType, .omitEmpty)
    $0.field("DestinationPartition", \.upstream.destinationPartition, .omitEmpty)
    $0.field("DestinationNamespace", \.upstream.destinationNamespace, .omitEmpty)
    $0.field("DestinationPeer", \.upstream.destinationPeer, .omitEmpty)
    $0.field("DestinationName", \.upstream.destinationName)
    $0.field("Datacenter", \.upstream.datacenter, .omitEmpty)
    $0.embed(\.upstream, except: ["IngressHosts", "CentrallyConfigured"])
    $0.field("CentrallyConfigured", \.upstream.centrallyConfigured, .omitEmpty)
  }
}

/// The paths that a proxy of this agent serves without mutual TLS.
private struct AgentExpose: Record {
  var checks = false
  var paths: [AgentExposePath] = []

  static let schema = Schema<AgentExpose>("api.ExposeConfig") {
    $0.field("Checks", \.checks, .omitEmpty)
    $0.field("Paths", \.paths, .omitEmpty)
  }
}

/// One such path.
private struct AgentExposePath: Record {
  var path = ExposePath()

  static let schema = Schema<AgentExposePath>("api.ExposePath") {
    $0.embed(\.path, except: ["ParsedFromCheck"])
    $0.field("ParsedFromCheck", \.path.parsedFromCheck)
  }
}
