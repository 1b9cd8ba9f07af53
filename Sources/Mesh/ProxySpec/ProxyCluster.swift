package import Model

/// A group of interchangeable endpoints, and how a proxy connects to them.
package struct ProxyCluster: Record {
  package var name = ""
  package var role = ClusterRole.upstream
  package var discovery = ClusterDiscovery.followed
  /// For `.followed`: where the endpoints come from.
  package var source: EndpointSource?
  /// For `.fixed` and `.dns`; for `.followed` in the snapshot of a built-in proxy.
  package var endpoints: [ProxyEndpoint] = []
  /// For `.dns`: whether each resolved address is a separate endpoint (Envoy's `STRICT_DNS`), rather than one at a
  /// time.
  package var usesEveryAddress = false
  /// For `.fixed` without endpoints: whether the built-in proxy answers its requests with 500 instead of 503.
  package var isInvalidBackend = false
  /// For `.failover`: the names of other clusters, in the order in which they are tried.
  package var clusters: [String] = []
  /// The label of the service of the discovery chain's target (`ServiceName.label`); "" if there is none.
  package var service = ""
  /// `http2` and `grpc` need HTTP/2.
  package var `protocol` = ""
  /// Zero keeps the proxy's default.
  package var connectTimeout = GoDuration.zero
  /// Nil keeps the operating system's default.
  package var keepAlive: TCPKeepAlive?
  package var limits: UpstreamLimits?
  package var passiveHealthCheck: PassiveHealthCheck?
  package var loadBalancer: LoadBalancer?
  /// Nil for connections without TLS.
  package var tls: ClusterTLS?
  /// JSON that replaces this cluster in Envoy. `tls` still applies.
  package var envoyJSON = ""

  /// Begins the names of the clusters that a `.failover` cluster lists.
  package static let failoverPrefix = "failover-target~"

  package init() {}

  package static let schema = Schema<ProxyCluster>("ProxyCluster") {
    $0.field("Name", \.name)
    $0.field("Role", \.role)
    $0.field("Discovery", \.discovery)
    $0.field("Source", \.source, .omitEmpty)
    $0.field("Endpoints", \.endpoints, .omitEmpty)
    $0.field("UsesEveryAddress", \.usesEveryAddress, .omitEmpty)
    $0.field("IsInvalidBackend", \.isInvalidBackend, .omitEmpty)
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

/// TCP keepalive settings. Zero keeps the proxy's default.
package struct TCPKeepAlive: Record {
  /// Seconds until the first probe.
  package var time = 0
  /// Seconds between probes.
  package var interval = 0
  /// The number of unanswered probes after which the connection is dropped.
  package var probes = 0

  package init() {}

  package static let schema = Schema<TCPKeepAlive>("TCPKeepAlive") {
    $0.field("Time", \.time)
    $0.field("Interval", \.interval)
    $0.field("Probes", \.probes)
  }
}

/// What a cluster leads to.
package enum ClusterRole: String, FieldChoice {
  /// Another service of the mesh.
  case upstream
  /// The service behind a sidecar.
  case local
  /// A destination to which a mesh or terminating gateway forwards connections.
  case forwarded
}

/// How a proxy learns the addresses of a cluster.
package enum ClusterDiscovery: String, FieldChoice {
  /// From the catalog, updated on every change.
  case followed
  /// Listed in the cluster.
  case fixed
  /// By resolving the cluster's host name, or several with `usesEveryAddress`.
  case dns
  /// Each connection goes to its original destination.
  case original
  /// From other clusters: the first that has a healthy instance.
  case failover
}

/// The TLS settings for connections to a cluster.
package struct ClusterTLS: Record {
  package var versions = MeshDirectionalTLSConfig()
  /// The SNI.
  package var serverName = ""
  /// The server's certificate must have one of these names: SPIFFE ids in the mesh, host names outside.
  package var identities: [String] = []
  /// For a service of a peer: the roots in PEM that replace the mesh's.
  package var roots: [String] = []
  /// For external services: files that replace the mesh's certificate and roots.
  package var files: TLSFiles?

  package init() {}

  package static let schema = Schema<ClusterTLS>("ClusterTLS") {
    $0.field("Versions", \.versions, .omitEmpty)
    $0.field("ServerName", \.serverName, .omitEmpty)
    $0.field("Identities", \.identities, .omitEmpty)
    $0.field("Roots", \.roots, .omitEmpty)
    $0.field("Files", \.files, .omitEmpty)
  }
}

/// Paths on the proxy's host.
package struct TLSFiles: Record {
  package var authorities = ""
  package var certificate = ""
  package var privateKey = ""

  package init() {}

  package static let schema = Schema<TLSFiles>("TLSFiles") {
    $0.field("Authorities", \.authorities, .omitEmpty)
    $0.field("Certificate", \.certificate, .omitEmpty)
    $0.field("PrivateKey", \.privateKey, .omitEmpty)
  }
}

/// One address of a cluster.
package struct ProxyEndpoint: Record {
  /// An IP address or, for `.dns`, a host name.
  package var address = ""
  package var port = 0
  /// An IP address to try, with the same port, if `address` accepts no connection; "" for none.
  package var fallbackAddress = ""
  /// A Unix socket instead.
  package var socketPath = ""
  package var isHealthy = true
  /// Relative to the other endpoints; 0 if not set.
  package var weight = 0
  /// Only the available endpoints with the lowest number get traffic.
  package var priority = 0

  package init() {}

  package init(_ address: String, _ port: Int, isHealthy: Bool = true, weight: Int = 0) {
    self.address = address
    self.port = port
    self.isHealthy = isHealthy
    self.weight = weight
  }

  package static let schema = Schema<ProxyEndpoint>("ProxyEndpoint") {
    $0.field("Address", \.address)
    $0.field("Port", \.port)
    $0.field("FallbackAddress", \.fallbackAddress, .omitEmpty)
    $0.field("SocketPath", \.socketPath, .omitEmpty)
    $0.field("IsHealthy", \.isHealthy)
    $0.field("Weight", \.weight, .omitEmpty)
    $0.field("Priority", \.priority, .omitEmpty)
  }
}

/// Identifies the endpoints of a cluster. Equal sources yield equal endpoints for all proxies.
package struct EndpointSource: Record, Hashable {
  /// "" selects the gateways themselves; see `gateways`.
  package var service = ""
  package var scope = Scope.default
  /// Selects the instances that offer a port of this name in the mesh; "" for all.
  package var portName = ""
  /// The name or id of a prepared query that finds the instances, instead of a service.
  package var query = ""
  /// Where the instances are; "" is the datacenter of the proxy.
  package var datacenter = ""
  /// The peer from which the service is imported.
  package var peer = ""
  /// The proxy's partition, if the instances are in another partition. They are then used only while they are exported
  /// to it.
  package var importer = ""
  /// Whether to connect to the service itself rather than to its proxies.
  package var isOutsideMesh = false
  /// Which instances belong to the subset; "" for all.
  package var filter = ""
  /// Whether an instance with a warning counts as unhealthy.
  package var onlyPassing = false
  /// Which mesh gateways to go through: those of the local or the remote datacenter.
  package var gateways = GatewaySide.none
  /// The caller's locality, if instances in its zone and then in its region have priority.
  package var nearest: Locality?

  package init() {}

  package var serviceName: ServiceName {
    get { ServiceName(service, in: scope) }
    set {
      service = newValue.name
      scope = newValue.scope
    }
  }

  package static let schema = Schema<EndpointSource>("EndpointSource") {
    $0.field("Service", \.service)
    $0.scope(\.scope, .omitEmpty)
    $0.field("PortName", \.portName, .omitEmpty)
    $0.field("Query", \.query, .omitEmpty)
    $0.field("Datacenter", \.datacenter, .omitEmpty)
    $0.field("Peer", \.peer, .omitEmpty)
    $0.field("Importer", \.importer, .omitEmpty)
    $0.field("IsOutsideMesh", \.isOutsideMesh, .omitEmpty)
    $0.field("Filter", \.filter, .omitEmpty)
    $0.field("OnlyPassing", \.onlyPassing, .omitEmpty)
    $0.field("Gateways", \.gateways, .omitEmpty)
    $0.field("Nearest", \.nearest, .omitEmpty)
  }
}

/// Which datacenter's mesh gateways a proxy connects to.
package enum GatewaySide: String, FieldChoice {
  case none = ""
  case local, remote
  /// Those in the target's datacenter that lead to its servers.
  case exposingServers
}
