package import Model

/// A socket on which a proxy accepts connections.
package struct ProxyListener: Record {
  package var name = ""
  /// An IP address; with `port`.
  package var address = ""
  package var port = 0
  /// A Unix socket instead.
  package var socketPath = ""
  /// The permissions of the socket, as an octal number; "" for the default.
  package var socketMode = ""
  package var direction = TrafficDirection.unspecified
  /// The first matching chain handles the connection.
  package var chains: [ListenerChain] = []
  /// Handles connections that match no other chain; nil closes them.
  package var defaultChain: ListenerChain?
  /// Whether connections are redirected here, and chains match their original destination.
  package var isRedirected = false
  /// Whether chains match the SNI.
  package var readsServerName = false
  /// Whether connections are balanced evenly across the proxy's threads.
  package var balancesConnections = false
  /// JSON that replaces this listener in Envoy. The chains' security settings still apply.
  package var envoyJSON = ""

  package init() {}

  package static let schema = Schema<ProxyListener>("ProxyListener") {
    $0.field("Name", \.name)
    $0.field("Address", \.address, .omitEmpty)
    $0.field("Port", \.port, .omitEmpty)
    $0.field("SocketPath", \.socketPath, .omitEmpty)
    $0.field("SocketMode", \.socketMode, .omitEmpty)
    $0.field("Direction", \.direction, .omitEmpty)
    $0.field("Chains", \.chains)
    $0.field("DefaultChain", \.defaultChain, .omitEmpty)
    $0.field("IsRedirected", \.isRedirected, .omitEmpty)
    $0.field("ReadsServerName", \.readsServerName, .omitEmpty)
    $0.field("BalancesConnections", \.balancesConnections, .omitEmpty)
    $0.field("EnvoyJSON", \.envoyJSON, .omitEmpty)
  }
}

/// Whether connections are to or from the local service.
package enum TrafficDirection: String, FieldChoice {
  case unspecified = ""
  case inbound, outbound
}

/// A filter chain: how a listener handles matching connections.
package struct ListenerChain: Record {
  package var match = ChainMatch()
  /// Nil for connections without TLS.
  package var tls: ListenerTLS?
  /// The intentions to enforce; nil if the chain does not authorize callers.
  package var callers: CallerPolicy?
  /// The limit on concurrent connections; 0 for none.
  package var connectionsMax = 0
  /// The prefix of the chain's statistics.
  package var label = ""
  /// The cluster for TCP traffic; nil for HTTP.
  package var cluster: String?
  /// Whether the SNI names the cluster.
  package var goesByServerName = false
  /// Nil for TCP.
  package var http: HTTPHandling?

  package init() {}

  package static let schema = Schema<ListenerChain>("ListenerChain") {
    $0.field("Match", \.match, .omitEmpty)
    $0.field("TLS", \.tls, .omitEmpty)
    $0.field("Callers", \.callers, .omitEmpty)
    $0.field("ConnectionsMax", \.connectionsMax, .omitEmpty)
    $0.field("Label", \.label)
    $0.field("Cluster", \.cluster, .omitEmpty)
    $0.field("GoesByServerName", \.goesByServerName, .omitEmpty)
    $0.field("HTTP", \.http, .omitEmpty)
  }
}

/// The connections that a chain handles. All conditions that are set must match.
package struct ChainMatch: Record {
  package var serverNames: [String] = []
  /// The original destination, as `address/bits`.
  package var destinations: [String] = []
  package var destinationPort = 0
  /// The source, as `address/bits`.
  package var sources: [String] = []

  package init() {}

  package static let schema = Schema<ChainMatch>("ChainMatch") {
    $0.field("ServerNames", \.serverNames, .omitEmpty)
    $0.field("Destinations", \.destinations, .omitEmpty)
    $0.field("DestinationPort", \.destinationPort, .omitEmpty)
    $0.field("Sources", \.sources, .omitEmpty)
  }
}

/// The TLS settings of a listener. Without certificates of its own, it presents the proxy's mesh certificate.
package struct ListenerTLS: Record {
  package var versions = MeshDirectionalTLSConfig()
  /// Whether callers must present a mesh certificate.
  package var requiresCaller = false
  /// The roots of peers in PEM, by trust domain. Each is trusted only for identities in its own domain.
  package var peerRoots: [String: [String]] = [:]
  /// Names of `ProxySnapshot.certificates`.
  package var certificates: [String] = []
  /// Whether the files of those certificates may appear later. The proxy stays ready meanwhile, and uses the files that exist.
  package var filesMayBeLate = false
  /// Where Envoy gets the certificate from.
  package var secret: GatewayTLSSDSConfig?

  package init() {}

  package static let schema = Schema<ListenerTLS>("ListenerTLS") {
    $0.field("Versions", \.versions, .omitEmpty)
    $0.field("RequiresCaller", \.requiresCaller, .omitEmpty)
    $0.field("PeerRoots", \.peerRoots, .omitEmpty)
    $0.field("Certificates", \.certificates, .omitEmpty)
    $0.field("FilesMayBeLate", \.filesMayBeLate, .omitEmpty)
    $0.field("Secret", \.secret, .omitEmpty)
  }
}

/// Which services may connect.
package struct CallerPolicy: Record {
  /// The decision if no intention matches.
  package var allowsByDefault = false
  /// In order of precedence; the first match decides.
  package var intentions: [Intention] = []
  /// The trust domains of the peers that may call, by peer.
  package var peers = StringMap()
  /// The partition of each peer that is not in its default partition, by peer name.
  package var peerPartitions = StringMap()
  /// The service's partition, followed by the partitions to which it is exported. Empty on an agent without tenancy.
  package var partitions: [String] = []
  /// Whether default deny is in audit mode.
  package var auditsDefaultDeny = false
  /// The destination, if any denial is in audit mode.
  package var auditedService: ServiceName?

  package init() {}

  package static let schema = Schema<CallerPolicy>("CallerPolicy") {
    $0.field("AllowsByDefault", \.allowsByDefault)
    $0.field("Intentions", \.intentions)
    $0.field("Peers", \.peers, .omitEmpty)
    $0.field("PeerPartitions", \.peerPartitions, .omitEmpty)
    $0.field("Partitions", \.partitions, .omitEmpty)
    $0.field("AuditsDefaultDeny", \.auditsDefaultDeny, .omitEmpty)
    $0.field("AuditedService", \.auditedService, .omitEmpty)
  }
}

extension CallerPolicy {
  /// The partition of the service.
  package var partition: String { partitions.first ?? Scope.defaultName }

  /// The source service of an intention, named as in that service's certificate.
  package func source(of intention: Intention) -> ServiceName {
    if intention.sourcePeer.isEmpty { return intention.source }
    return ServiceName(
      intention.sourceName, in: intention.source.scope.with(partition: peerPartitions[intention.sourcePeer] ?? ""))
  }

  /// The distinct JWT providers that the intentions require.
  package var tokenProviderNames: [String] {
    var names: [String] = []
    for requirement in intentions.flatMap({ $0.permissions.map(\.jwt) + [$0.jwt] }) {
      for provider in requirement?.providers ?? [] where !names.contains(provider.name) { names.append(provider.name) }
    }
    return names
  }
}

/// How a proxy handles HTTP requests.
package struct HTTPHandling: Record {
  /// `http`, `http2` or `grpc`.
  package var `protocol` = ""
  /// The routes, unless `routeTable` names them.
  package var routes: RouteTable?
  /// One of `ProxySnapshot.routeTables`, which can change without closing connections.
  package var routeTable = ""
  /// Whether to pass the caller's identity to the service in `x-forwarded-client-cert`.
  package var tellsCaller = false
  package var forwardedCaller = ForwardedCaller.removed
  /// How paths are normalized before intentions and routes are applied; nil leaves them as they are.
  package var normalization: RequestNormalization?
  /// The limit on a request's headers in KiB; 0 keeps the proxy's default of 60.
  package var maxRequestHeadersKB = 0
  /// The `server` header of responses; "" keeps the proxy's default.
  package var serverName = ""
  /// Whether the proxy adds neither `server` nor `x-envoy-…` headers.
  package var suppressesProxyHeaders = false
  /// Envoy's tracing configuration, as JSON.
  package var envoyTracingJSON = ""
  package var builtIn = BuiltInRequestOptions()

  package init() {}

  package static let schema = Schema<HTTPHandling>("HTTPHandling") {
    $0.field("Protocol", \.protocol)
    $0.field("Routes", \.routes, .omitEmpty)
    $0.field("RouteTable", \.routeTable, .omitEmpty)
    $0.field("TellsCaller", \.tellsCaller, .omitEmpty)
    $0.field("ForwardedCaller", \.forwardedCaller, .omitEmpty)
    $0.field("Normalization", \.normalization, .omitEmpty)
    $0.field("MaxRequestHeadersKB", \.maxRequestHeadersKB, .omitEmpty)
    $0.field("ServerName", \.serverName, .omitEmpty)
    $0.field("SuppressesProxyHeaders", \.suppressesProxyHeaders, .omitEmpty)
    $0.field("EnvoyTracingJSON", \.envoyTracingJSON, .omitEmpty)
    $0.field("BuiltIn", \.builtIn, .omitEmpty)
  }
}

/// What becomes of the `x-forwarded-client-cert` header that a request arrives with.
package enum ForwardedCaller: String, FieldChoice {
  case removed = ""
  /// At a mesh gateway, by the certificate of the caller from a peer.
  case replaced
  /// Behind a mesh gateway, so that intentions see that certificate. The direct caller is appended.
  case kept
}
