import Model

/// Instances that are interchangeable, and how a proxy connects to them.
public struct ProxyCluster: Record {
  public var name = ""
  public var role = ClusterRole.upstream
  public var discovery = ClusterDiscovery.followed
  /// Whose instances these are, for `.followed`.
  public var source: EndpointSource?
  /// For `.fixed` and `.dns`; for `.followed` after `ProxySnapshot.addEndpoints`.
  public var endpoints: [ProxyEndpoint] = []
  /// For `.dns`: whether every address that DNS knows is an instance of its own, instead of one after the other being used.
  public var usesEveryAddress = false
  /// For `.failover`: the names of other clusters, in the order in which they are tried.
  public var clusters: [String] = []
  /// The service behind it, as its discovery chain has it; "" where there is none.
  public var service = ""
  /// `http2` and `grpc` need HTTP/2.
  public var `protocol` = ""
  /// Zero leaves it to the proxy.
  public var connectTimeout = GoDuration.zero
  /// Nil leaves it to the operating system.
  public var keepAlive: TCPKeepAlive?
  public var limits: UpstreamLimits?
  public var passiveHealthCheck: PassiveHealthCheck?
  public var loadBalancer: LoadBalancer?
  /// Nil for connections without TLS.
  public var tls: ClusterTLS?
  /// What Envoy gets in place of this cluster, as JSON. `tls` still applies.
  public var envoyJSON = ""

  public init() {}

  public static let schema = Schema<ProxyCluster>("ProxyCluster") {
    $0.field("Name", \.name)
    $0.field("Role", \.role)
    $0.field("Discovery", \.discovery)
    $0.field("Source", \.source, .omitEmpty)
    $0.field("Endpoints", \.endpoints, .omitEmpty)
    $0.field("UsesEveryAddress", \.usesEveryAddress, .omitEmpty)
    $0.field("Clusters", \.clusters, .omitEmpty)
    $0.field("Service", \.service, .omitEmpty)
    $0.field("Protocol", \.protocol, .omitEmpty)
    $0.field("ConnectTimeout", \.connectTimeout, [.omitEmpty, .durationText])
    $0.field("KeepAlive", \.keepAlive, .omitEmpty)
    $0.field("Limits", \.limits, .omitEmpty)
    $0.field("PassiveHealthCheck", \.passiveHealthCheck, .omitEmpty)
    $0.field("LoadBalancer", \.loadBalancer, .omitEmpty)
    $0.field("TLS", \.tls, .omitEmpty)
    $0.field("EnvoyJSON", \.envoyJSON, .omitEmpty)
  }
}

/// TCP keepalive. Zero leaves a value to the operating system.
public struct TCPKeepAlive: Record {
  /// Seconds until the first probe.
  public var time = 0
  /// Seconds between probes.
  public var interval = 0
  /// How many may go unanswered.
  public var probes = 0

  public init() {}

  public static let schema = Schema<TCPKeepAlive>("TCPKeepAlive") {
    $0.field("Time", \.time)
    $0.field("Interval", \.interval)
    $0.field("Probes", \.probes)
  }
}

/// What a cluster leads to.
public enum ClusterRole: String, FieldChoice {
  /// Another service of the mesh.
  case upstream
  /// The service behind a sidecar.
  case local
  /// What a mesh or terminating gateway passes connections on to.
  case forwarded
}

/// How a proxy learns the addresses of a cluster.
public enum ClusterDiscovery: String, FieldChoice {
  /// From the catalog, and again whenever they change.
  case followed
  /// They stand in the cluster.
  case fixed
  /// The cluster names a host, whose addresses DNS knows; with `usesEveryAddress` also several.
  case dns
  /// Each connection goes to the address that it had before it was redirected.
  case original
  /// From other clusters: the first that has a healthy instance.
  case failover
}

/// How a proxy speaks TLS with the instances of a cluster.
public struct ClusterTLS: Record {
  public var versions = MeshDirectionalTLSConfig()
  /// The SNI.
  public var serverName = ""
  /// The names of which the server's certificate must have one: SPIFFE URIs in the mesh, host names outside.
  public var identities: [String] = []
  /// Files instead of the identity and roots of the mesh, for services outside.
  public var files: TLSFiles?

  public init() {}

  public static let schema = Schema<ClusterTLS>("ClusterTLS") {
    $0.field("Versions", \.versions, .omitEmpty)
    $0.field("ServerName", \.serverName, .omitEmpty)
    $0.field("Identities", \.identities, .omitEmpty)
    $0.field("Files", \.files, .omitEmpty)
  }
}

/// Paths on the machine of the proxy.
public struct TLSFiles: Record {
  public var authorities = ""
  public var certificate = ""
  public var privateKey = ""

  public init() {}

  public static let schema = Schema<TLSFiles>("TLSFiles") {
    $0.field("Authorities", \.authorities, .omitEmpty)
    $0.field("Certificate", \.certificate, .omitEmpty)
    $0.field("PrivateKey", \.privateKey, .omitEmpty)
  }
}

/// One address of a cluster.
public struct ProxyEndpoint: Record {
  /// An IP address or, for `.dns`, a host name.
  public var address = ""
  public var port = 0
  /// A Unix socket instead.
  public var socketPath = ""
  public var isHealthy = true
  /// Relative to the other endpoints; 0 if not set.
  public var weight = 0
  public var locality: Locality?

  public init() {}

  public init(_ address: String, _ port: Int, isHealthy: Bool = true, weight: Int = 0) {
    self.address = address
    self.port = port
    self.isHealthy = isHealthy
    self.weight = weight
  }

  public static let schema = Schema<ProxyEndpoint>("ProxyEndpoint") {
    $0.field("Address", \.address)
    $0.field("Port", \.port)
    $0.field("SocketPath", \.socketPath, .omitEmpty)
    $0.field("IsHealthy", \.isHealthy)
    $0.field("Weight", \.weight, .omitEmpty)
    $0.field("Locality", \.locality, .omitEmpty)
  }
}

/// Whose instances a cluster consists of. Clusters with equal sources have equal endpoints, whoever asks.
public struct EndpointSource: Record, Hashable {
  /// "" for the gateways themselves, where `gateways` names some.
  public var service = ""
  /// The name or id of a prepared query that finds the instances, instead of a service.
  public var query = ""
  /// Where the instances are; "" is the datacenter of the proxy.
  public var datacenter = ""
  /// Another cluster that shares the service.
  public var peer = ""
  /// Whether the service itself is reached, and not the proxies that speak for it.
  public var isOutsideMesh = false
  /// Which instances belong to the subset; "" for all.
  public var filter = ""
  /// Whether an instance with a warning counts as unhealthy.
  public var onlyPassing = false
  /// Through which gateways the way leads: those of the proxy's datacenter or of the other one.
  public var gateways = GatewaySide.none

  public init() {}

  public static let schema = Schema<EndpointSource>("EndpointSource") {
    $0.field("Service", \.service)
    $0.field("Query", \.query, .omitEmpty)
    $0.field("Datacenter", \.datacenter, .omitEmpty)
    $0.field("Peer", \.peer, .omitEmpty)
    $0.field("IsOutsideMesh", \.isOutsideMesh, .omitEmpty)
    $0.field("Filter", \.filter, .omitEmpty)
    $0.field("OnlyPassing", \.onlyPassing, .omitEmpty)
    $0.field("Gateways", \.gateways, .omitEmpty)
  }
}

/// The side on which mesh gateways take traffic to another datacenter.
public enum GatewaySide: String, FieldChoice {
  case none = ""
  case local, remote
}
