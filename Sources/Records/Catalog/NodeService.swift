/// The kinds of service instances.
public enum ServiceKind {
  public static let typical = ""
  public static let connectProxy = "connect-proxy"
  public static let meshGateway = "mesh-gateway"
  public static let terminatingGateway = "terminating-gateway"
  public static let ingressGateway = "ingress-gateway"
  public static let apiGateway = "api-gateway"

  /// Sidecars and gateways.
  public static let proxies = [connectProxy, meshGateway, terminatingGateway, ingressGateway, apiGateway]
}

/// One instance of a service on a node.
public struct NodeService: Record {
  public var kind = ServiceKind.typical
  public var id = ""
  public var service = ""
  public var tags: [String] = []
  public var address = ""
  public var taggedAddresses: [String: ServiceAddress] = [:]
  public var meta = StringMap()
  /// 0 for a service with `ports`. To connect to a service, use `defaultPort`.
  public var port = 0
  /// Named ports, instead of `port`.
  public var ports: [ServicePort] = []
  public var socketPath = ""
  public var weights: Weights?
  public var enableTagOverride = false
  public var proxy = Boxed<ConnectProxyConfig>()
  public var connect = Boxed<ServiceConnect>()
  public var locality: Locality?
  /// Whether the agent generated this instance from a `sidecar_service` block.
  public var locallyRegisteredAsSidecar = false
  public var peerName = ""
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<NodeService>("structs.NodeService") {
    $0.field("Kind", \.kind, .omitEmpty, number: 1)
    $0.field("ID", \.id, number: 2)
    $0.field("Service", \.service, number: 3)
    $0.field("Tags", \.tags, number: 4)
    $0.field("Address", \.address, number: 5)
    $0.field("TaggedAddresses", \.taggedAddresses, .omitEmpty, number: 15)
    $0.field("Meta", \.meta, number: 6)
    $0.field("Port", \.port, .omitEmpty, number: 7)
    $0.field("Ports", \.ports, [.omitEmpty, .omitEmptyOnWire, .notSelectable], number: 20)
    $0.field("SocketPath", \.socketPath, .omitEmpty, number: 17)
    $0.field("Weights", \.weights, number: 8)
    $0.field("EnableTagOverride", \.enableTagOverride, number: 9)
    $0.field("Proxy", \.proxy, number: 11)
    $0.field("Connect", \.connect, .skipsUnknown, number: 12)
    $0.field("Locality", \.locality, [.omitEmpty, .notSelectable], number: 19)
    $0.field("LocallyRegisteredAsSidecar", \.locallyRegisteredAsSidecar, [.hiddenInJSON, .notSelectable], number: 13)
    $0.field("PeerName", \.peerName, number: 18)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
    $0.message.indexes(14, \.createIndex, \.modifyIndex)
    $0.message.emptyMessage(16)
  }

  /// The weight in effect for a status.
  public func weight(for status: CheckStatus) -> Int {
    let weights = weights?.orDefault ?? Weights()
    return switch status {
    case .passing: weights.passing
    case .warning: weights.warning
    case .critical, .maintenance: 0
    }
  }
}

/// How a service takes part in the mesh.
public struct ServiceConnect: Record {
  public var native = false
  /// A sidecar proxy to be registered along with the service.
  public var sidecarService: Boxed<ServiceDefinition>?
  /// A proxy for the agent to launch. Only definitions have it; it never reaches the catalog.
  public var proxy: Boxed<ManagedProxy>?
  /// Set on services imported from a peer.
  public var peerMeta: Boxed<PeeringServiceMeta>?

  public init() {}

  public static let schema = Schema<ServiceConnect>("structs.ServiceConnect") {
    $0.field("Native", \.native, .omitEmpty, number: 1)
    $0.field("SidecarService", \.sidecarService, [.omitEmpty, .notSelectable], number: 3)
    $0.field("Proxy", \.proxy, [.hiddenInJSON, .notOnWire, .notSelectable])
    $0.field("PeerMeta", \.peerMeta, [.omitEmpty, .readOnly, .notSelectable], number: 4)
  }
}

/// The SNIs and SPIFFE ids of the proxies of a service imported from a peer.
public struct PeeringServiceMeta: Record {
  public var sni: [String] = []
  public var spiffeID: [String] = []
  /// "http", "tcp", …
  public var `protocol` = ""

  public init() {}

  public static let schema = Schema<PeeringServiceMeta>("structs.PeeringServiceMeta") {
    $0.field("SNI", \.sni, number: 1)
    $0.field("SpiffeID", \.spiffeID, number: 2)
    $0.field("Protocol", \.protocol, number: 3)
  }
}

/// The configuration of a mesh proxy, including the service that it represents.
public struct ConnectProxyConfig: Record {
  public var destinationServiceName = ""
  public var destinationServiceID = ""
  public var localServiceAddress = ""
  public var localServicePort = 0
  /// The named ports of the service that callers can reach through the proxy.
  public var localServicePorts: [ServicePort] = []
  public var localServiceSocketPath = ""
  public var mode = ""
  public var config = DynamicMap()
  public var upstreams: [Upstream] = []
  public var meshGateway = MeshGatewayConfig()
  public var expose = ExposeConfig()
  public var transparentProxy = TransparentProxyConfig()
  public var mutualTLSMode = ""
  public var accessLogs = AccessLogsConfig()
  public var envoyExtensions: [EnvoyExtension] = []

  public init() {}

  public static let schema = Schema<ConnectProxyConfig>("structs.ConnectProxyConfig") {
    $0.field("EnvoyExtensions", \.envoyExtensions, [.omitEmpty, .notSelectable], number: 12)
    $0.field("DestinationServiceName", \.destinationServiceName, .omitEmpty, number: 1)
    $0.field("DestinationServiceID", \.destinationServiceID, .omitEmpty, number: 2)
    $0.field("LocalServiceAddress", \.localServiceAddress, .omitEmpty, number: 3)
    $0.field("LocalServicePort", \.localServicePort, .omitEmpty, number: 4)
    $0.field("LocalServicePorts", \.localServicePorts, [.omitEmpty, .omitEmptyOnWire, .notSelectable], number: 14)
    $0.field("LocalServiceSocketPath", \.localServiceSocketPath, .omitEmpty, number: 11)
    $0.field("Mode", \.mode, number: 9)
    $0.field("Config", \.config, [.omitEmpty, .notSelectable], number: 5)
    $0.field("Upstreams", \.upstreams, .omitEmpty, number: 6)
    $0.field("MeshGateway", \.meshGateway, number: 7)
    $0.field("Expose", \.expose, number: 8)
    $0.field("TransparentProxy", \.transparentProxy, .omitEmpty, number: 10)
    $0.field("MutualTLSMode", \.mutualTLSMode, .omitEmpty)
    $0.field("AccessLogs", \.accessLogs, [.omitEmpty, .notSelectable], number: 13)
  }
}

/// A service that a proxy makes reachable at a local port.
public struct Upstream: Record {
  public var destinationType = ""
  public var destinationNamespace = ""
  public var destinationPartition = ""
  public var destinationPeer = ""
  public var destinationName = ""
  /// The name of a port of the service; "" for its default port.
  public var destinationPort = ""
  public var datacenter = ""
  public var localBindAddress = ""
  public var localBindPort = 0
  public var localBindSocketPath = ""
  public var localBindSocketMode = ""
  public var config = DynamicMap()
  public var meshGateway = MeshGatewayConfig()
  public var ingressHosts: [String] = []
  /// Whether this upstream comes only from config entries. Such an upstream has no listener.
  public var centrallyConfigured = false

  public init() {}

  public static let schema = Schema<Upstream>("structs.Upstream") {
    $0.field("DestinationType", \.destinationType, number: 1)
    $0.field("DestinationNamespace", \.destinationNamespace, .omitEmpty, number: 2)
    $0.field("DestinationPartition", \.destinationPartition, .omitEmpty, number: 12)
    $0.field("DestinationPeer", \.destinationPeer, .omitEmpty, number: 13)
    $0.field("DestinationName", \.destinationName, number: 3)
    $0.field("DestinationPort", \.destinationPort, [.omitEmpty, .omitEmptyOnWire, .notSelectable], number: 14)
    $0.field("Datacenter", \.datacenter, number: 4)
    $0.field("LocalBindAddress", \.localBindAddress, .omitEmpty, number: 5)
    $0.field("LocalBindPort", \.localBindPort, .omitEmpty, number: 6)
    $0.field("LocalBindSocketPath", \.localBindSocketPath, .omitEmpty, number: 10)
    $0.field("LocalBindSocketMode", \.localBindSocketMode, .omitEmpty, number: 11)
    $0.field("Config", \.config, [.omitEmpty, .notSelectable], number: 7)
    $0.field("MeshGateway", \.meshGateway, number: 8)
    $0.field("IngressHosts", \.ingressHosts, [.hiddenInJSON, .notSelectable])
    $0.field("CentrallyConfigured", \.centrallyConfigured, [.omitEmpty, .notSelectable], number: 9)
  }
}

/// Which mesh gateways carry traffic to other datacenters: `""`, `none`, `local` or `remote`.
public struct MeshGatewayConfig: Record {
  public var mode = ""

  public init() {}

  public static let schema = Schema<MeshGatewayConfig>("structs.MeshGatewayConfig") {
    $0.field("Mode", \.mode, .omitEmpty, number: 1)
  }
}

/// Paths that a proxy serves without mutual TLS.
public struct ExposeConfig: Record {
  public var checks = false
  public var paths: [ExposePath] = []

  public init() {}

  public static let schema = Schema<ExposeConfig>("structs.ExposeConfig") {
    $0.field("Checks", \.checks, .omitEmpty, number: 1)
    $0.field("Paths", \.paths, .omitEmpty, number: 2)
  }
}

/// One path that a proxy serves without mutual TLS.
public struct ExposePath: Record {
  public var listenerPort = 0
  public var path = ""
  public var localPathPort = 0
  public var `protocol` = ""
  public var parsedFromCheck = false

  public init() {}

  public static let schema = Schema<ExposePath>("structs.ExposePath") {
    $0.field("ListenerPort", \.listenerPort, .omitEmpty, number: 1)
    $0.field("Path", \.path, .omitEmpty, number: 2)
    $0.field("LocalPathPort", \.localPathPort, .omitEmpty, number: 3)
    $0.field("Protocol", \.protocol, .omitEmpty, number: 4)
    $0.field("ParsedFromCheck", \.parsedFromCheck, .omitEmpty, number: 5)
  }
}

/// Settings of proxies that redirect all traffic of their host.
public struct TransparentProxyConfig: Record {
  public var outboundListenerPort = 0
  public var dialedDirectly = false

  public init() {}

  public static let schema = Schema<TransparentProxyConfig>("structs.TransparentProxyConfig") {
    $0.field("OutboundListenerPort", \.outboundListenerPort, .omitEmpty, number: 1)
    $0.field("DialedDirectly", \.dialedDirectly, .omitEmpty, number: 2)
  }
}

/// Which access logs a proxy writes, and how.
public struct AccessLogsConfig: Record {
  public var enabled = false
  public var disableListenerLogs = false
  public var type = ""
  public var path = ""
  public var jsonFormat = ""
  public var textFormat = ""

  public init() {}

  public static let schema = Schema<AccessLogsConfig>("structs.AccessLogsConfig") {
    $0.field("Enabled", \.enabled, .omitEmpty, number: 1)
    $0.field("DisableListenerLogs", \.disableListenerLogs, .omitEmpty, number: 2)
    $0.field("Type", \.type, .omitEmpty, number: 3)
    $0.field("Path", \.path, .omitEmpty, number: 4)
    $0.field("JSONFormat", \.jsonFormat, .omitEmpty, number: 5)
    $0.field("TextFormat", \.textFormat, .omitEmpty, number: 6)
  }
}

/// An extension that modifies a proxy's Envoy configuration.
public struct EnvoyExtension: Record {
  public var name = ""
  public var required = false
  public var arguments = DynamicMap()
  public var consulVersion = ""
  public var envoyVersion = ""

  public init() {}

  public static let schema = Schema<EnvoyExtension>("structs.EnvoyExtension") {
    $0.field("Name", \.name, number: 1)
    $0.field("Required", \.required, number: 2)
    $0.field("Arguments", \.arguments, .nullWhenEmpty, number: 3)
    $0.field("ConsulVersion", \.consulVersion, number: 4)
    $0.field("EnvoyVersion", \.envoyVersion, number: 5)
  }
}

extension NodeService {
  /// The service whose identity a proxy presents and whose permissions it needs: a sidecar's destination, or a gateway
  /// itself. Nil if this is not a proxy.
  package var representedService: String? {
    switch kind {
    case ServiceKind.typical: nil
    case ServiceKind.connectProxy: proxy.value.destinationServiceName
    default: service
    }
  }
}
