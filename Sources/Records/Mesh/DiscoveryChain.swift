/// The routes, splits and resolvers that lead from a service name to instances, compiled from config entries.
public struct CompiledDiscoveryChain: Record {
  public var serviceName = ""
  public var namespace = "default"
  public var partition = "default"
  /// The datacenter in which the chain is evaluated, and the default for its targets.
  public var datacenter = ""
  /// Distinguishes chains of one service compiled with different overrides; empty if the overrides had no effect.
  public var customizationHash = ""
  /// Whether this is the chain of a service without config entries.
  public var isDefault = false
  public var `protocol` = ""
  public var serviceMeta = StringMap()
  public var envoyExtensions: [EnvoyExtension] = []
  /// A key of `nodes`.
  public var startNode = ""
  public var nodes: [String: DiscoveryGraphNode] = [:]
  /// By target id.
  public var targets: [String: DiscoveryTarget] = [:]
  public var autoVirtualIPs = DiscoveryVirtualIPs()
  public var manualVirtualIPs = DiscoveryVirtualIPs()
  /// The virtual IPs of the service's named ports, by name in lower case.
  public var portVirtualIPs: [String: [String]] = [:]
  /// Whether the chain involves anything outside the default namespace. Agents without namespace support would look for
  /// those services in the default namespace.
  package var namesNamespaces = false

  public init() {}

  package var service: ServiceName { ServiceName(serviceName, in: Scope(namespace: namespace, partition: partition)) }

  public static let schema = Schema<CompiledDiscoveryChain>("structs.CompiledDiscoveryChain") {
    $0.field("ServiceName", \.serviceName)
    $0.field("Namespace", \.namespace)
    $0.field("Partition", \.partition)
    $0.field("Datacenter", \.datacenter)
    $0.field("CustomizationHash", \.customizationHash, .omitEmpty)
    $0.field("Default", \.isDefault, .omitEmpty)
    $0.field("Protocol", \.protocol)
    $0.field("ServiceMeta", \.serviceMeta, .omitEmpty)
    $0.field("EnvoyExtensions", \.envoyExtensions, .omitEmpty)
    $0.field("NamesNamespaces", \.namesNamespaces, [.onlyOnWire, .optIn])
    $0.field("StartNode", \.startNode, .omitEmpty)
    $0.field("Nodes", \.nodes, .omitEmpty)
    $0.field("Targets", \.targets, .omitEmpty)
    $0.field("AutoVirtualIPs", \.autoVirtualIPs)
    $0.field("ManualVirtualIPs", \.manualVirtualIPs)
    $0.field("PortVirtualIPs", \.portVirtualIPs, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// The virtual IPs of a service. An empty list differs from nil: the service has addresses, but none of this type.
public struct DiscoveryVirtualIPs: Sendable, Equatable, FieldValue {
  /// Nil for a service without virtual addresses.
  public var addresses: [String]?

  public init(_ addresses: [String]? = nil) { self.addresses = addresses }

  public var isEmptyValue: Bool { addresses == nil }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) {
    guard let addresses else { return writer.null() }
    addresses.encodeJSON(&writer, [])
  }
  public func encode(_ writer: inout MessagePackWriter) {
    guard let addresses else { return writer.null() }
    writer.arrayHeader(addresses.count)
    for address in addresses { address.encode(&writer) }
  }
  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    addresses = try reader.skipNull() ? nil : [String](from: &reader)
  }
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    if case .null = value { addresses = nil } else { addresses = try [String](from: value, context) }
  }
  public var selected: Selected { .strings(addresses ?? []) }
  public static var shape: Shape { .strings }
}

/// A node of a discovery chain. `type` selects one of `routes`, `splits` and `resolver`.
public struct DiscoveryGraphNode: Record {
  public static let router = "router"
  public static let splitter = "splitter"
  public static let resolver = "resolver"

  public var type = ""
  public var name = ""
  /// The first match wins; the last route matches everything.
  public var routes: [DiscoveryRoute] = []
  public var splits: [DiscoverySplit] = []
  public var resolver: DiscoveryResolver?
  /// How one of the instances is chosen.
  public var loadBalancer: LoadBalancer?

  public init() {}

  /// The key of the node in its chain.
  public var key: String { "\(type):\(name)" }

  public static let schema = Schema<DiscoveryGraphNode>("structs.DiscoveryGraphNode") {
    $0.field("Type", \.type)
    $0.field("Name", \.name)
    $0.field("Routes", \.routes, .omitEmpty)
    $0.field("Splits", \.splits, .omitEmpty)
    $0.field("Resolver", \.resolver, .omitEmpty)
    $0.field("LoadBalancer", \.loadBalancer, .omitEmpty)
  }
}

/// Sends matching requests to another node.
public struct DiscoveryRoute: Record {
  public var definition: ServiceRoute?
  public var nextNode = ""

  public init() {}

  public static let schema = Schema<DiscoveryRoute>("structs.DiscoveryRoute") {
    $0.field("Definition", \.definition, .omitEmpty)
    $0.field("NextNode", \.nextNode, .omitEmpty)
  }
}

/// Sends a share of the requests to another node.
public struct DiscoverySplit: Record {
  public var definition: ServiceSplit?
  /// Percent. Less than in `definition` where splits were nested.
  public var weight: Float = 0
  public var nextNode = ""

  public init() {}

  public static let schema = Schema<DiscoverySplit>("structs.DiscoverySplit") {
    $0.field("Definition", \.definition, .omitEmpty)
    $0.field("Weight", \.weight, .omitEmpty)
    $0.field("NextNode", \.nextNode, .omitEmpty)
  }
}

/// Sends requests to a target, or to its failover targets if none of its instances is healthy.
public struct DiscoveryResolver: Record {
  public var connectTimeout = GoDuration.zero
  /// 0 keeps the proxy's default.
  public var requestTimeout = GoDuration.zero
  /// Whether no resolver entry customizes the service.
  public var isDefault = false
  /// The id of a target.
  public var target = ""
  public var failover: DiscoveryFailover?

  public init() {}

  public static let schema = Schema<DiscoveryResolver>("structs.DiscoveryResolver") {
    $0.field("ConnectTimeout", \.connectTimeout, .durationText)
    $0.field("RequestTimeout", \.requestTimeout, .omitEmpty)
    $0.field("Default", \.isDefault, .omitEmpty)
    $0.field("Target", \.target)
    $0.field("Failover", \.failover, .omitEmpty)
  }
}

/// Where traffic goes when a target has no healthy instance.
public struct DiscoveryFailover: Record {
  /// Ids of targets, in the order in which they are tried.
  public var targets: [String] = []
  public var policy: FailoverPolicy?
  public var regions: [String] = []

  public init() {}

  public static let schema = Schema<DiscoveryFailover>("structs.DiscoveryFailover") {
    $0.field("Targets", \.targets, .nullWhenEmpty)
    $0.field("Policy", \.policy, .omitEmpty)
    $0.field("Regions", \.regions, .omitEmpty)
  }
}

/// The instances of a service or subset in one datacenter or peer.
public struct DiscoveryTarget: Record {
  public var connectTimeout = GoDuration.zero
  public var id = ""
  public var service = ""
  public var serviceSubset = ""
  public var namespace = "default"
  public var partition = "default"
  /// Empty for targets of a peer.
  public var datacenter = ""
  public var peer = ""
  public var locality: Locality?
  public var meshGateway = MeshGatewayConfig()
  public var subset = ServiceResolverSubset()
  public var transparentProxy = TransparentProxyConfig()
  /// Whether the service is outside the mesh.
  public var external = false
  /// The SNI that callers send.
  public var sni = ""
  /// The name of the target's cluster in proxies.
  public var name = ""
  public var prioritizeByLocality: LocalityPreference?

  public init() {}

  package var serviceName: ServiceName { ServiceName(service, in: Scope(namespace: namespace, partition: partition)) }

  public static let schema = Schema<DiscoveryTarget>("structs.DiscoveryTarget") {
    $0.field("ConnectTimeout", \.connectTimeout, .durationText)
    $0.field("ID", \.id, .omitEmpty)
    $0.field("Service", \.service, .omitEmpty)
    $0.field("ServiceSubset", \.serviceSubset, .omitEmpty)
    $0.field("Namespace", \.namespace, .omitEmpty)
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("Datacenter", \.datacenter, .omitEmpty)
    $0.field("Peer", \.peer, .omitEmpty)
    $0.field("Locality", \.locality, .omitEmpty)
    $0.field("MeshGateway", \.meshGateway)
    $0.field("Subset", \.subset)
    $0.field("TransparentProxy", \.transparentProxy)
    $0.field("External", \.external, .omitEmpty)
    $0.field("SNI", \.sni, .omitEmpty)
    $0.field("Name", \.name, .omitEmpty)
    $0.field("PrioritizeByLocality", \.prioritizeByLocality, .omitEmpty)
  }
}

/// A caller's overrides for a discovery chain.
public struct DiscoveryChainOverrides: Record {
  /// With the mode "" each target keeps its own.
  public var meshGateway = MeshGatewayConfig()
  /// "" keeps the service's protocol.
  public var `protocol` = ""
  /// Zero keeps the resolvers' timeouts.
  public var connectTimeout = GoDuration.zero

  public init() {}

  public init(
    protocol: String = "", connectTimeout: GoDuration = .zero, meshGateway: MeshGatewayConfig = MeshGatewayConfig()
  ) {
    self.protocol = `protocol`
    self.connectTimeout = connectTimeout
    self.meshGateway = meshGateway
  }

  public static let schema = Schema<DiscoveryChainOverrides>("api.DiscoveryChainOptions") {
    $0.field("OverrideMeshGateway", \.meshGateway)
    $0.field("OverrideProtocol", \.protocol)
    $0.field("OverrideConnectTimeout", \.connectTimeout, .durationText)
  }
}
