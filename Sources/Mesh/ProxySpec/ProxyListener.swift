import Model

/// A socket on which a proxy takes connections.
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
  /// The first whose match fits takes the connection.
  package var chains: [ListenerChain] = []
  /// Takes what fits no other; nil closes such connections.
  package var defaultChain: ListenerChain?
  /// Whether connections are redirected here, and chains match their original destination.
  package var isRedirected = false
  /// Whether chains match the SNI.
  package var readsServerName = false
  /// Whether the threads of the proxy share connections evenly.
  package var balancesConnections = false
  /// What Envoy gets in place of this listener, as JSON. Security settings of the chains still apply.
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

/// Whether connections come from others to the service, or from the service to others.
package enum TrafficDirection: String, FieldChoice {
  case unspecified = ""
  case inbound, outbound
}

/// What happens to the connections that match.
package struct ListenerChain: Record {
  package var match = ChainMatch()
  /// Nil for connections without TLS.
  package var tls: ListenerTLS?
  /// Which callers are let in; nil does not ask.
  package var callers: CallerPolicy?
  /// How many connections there may be at a time; 0 for any number.
  package var connectionsMax = 0
  /// Names the traffic in statistics.
  package var label = ""
  /// Where bytes go: the name of a cluster; nil for HTTP.
  package var cluster: String?
  /// Whether bytes go to the cluster that the SNI names.
  package var goesByServerName = false
  /// Requests instead of bytes.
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

/// Which connections a chain takes: all conditions that are given must match.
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

/// How a listener speaks TLS. Without a certificate of its own it shows the identity of the proxy.
package struct ListenerTLS: Record {
  package var versions = MeshDirectionalTLSConfig()
  /// Whether callers must show a certificate of the mesh.
  package var requiresCaller = false
  /// Names of `ProxySnapshot.certificates`.
  package var certificates: [String] = []
  /// Where Envoy gets the certificate from.
  package var secret: GatewayTLSSDSConfig?

  package init() {}

  package static let schema = Schema<ListenerTLS>("ListenerTLS") {
    $0.field("Versions", \.versions, .omitEmpty)
    $0.field("RequiresCaller", \.requiresCaller, .omitEmpty)
    $0.field("Certificates", \.certificates, .omitEmpty)
    $0.field("Secret", \.secret, .omitEmpty)
  }
}

/// Which services may connect.
package struct CallerPolicy: Record {
  /// What holds where no intention fits.
  package var allowsByDefault = false
  /// In the order in which they are asked: the first that fits decides.
  package var intentions: [Intention] = []
  /// The trust domains of other clusters that intentions name, by peer.
  package var peers = StringMap()

  package init() {}

  package static let schema = Schema<CallerPolicy>("CallerPolicy") {
    $0.field("AllowsByDefault", \.allowsByDefault)
    $0.field("Intentions", \.intentions)
    $0.field("Peers", \.peers, .omitEmpty)
  }
}

extension CallerPolicy {
  /// Whose tokens intentions ask for, each once.
  package var tokenProviderNames: [String] {
    var names: [String] = []
    for requirement in intentions.flatMap({ $0.permissions.map(\.jwt) + [$0.jwt] }) {
      for provider in requirement?.providers ?? [] where !names.contains(provider.name) { names.append(provider.name) }
    }
    return names
  }
}

/// What a proxy does with requests.
package struct HTTPHandling: Record {
  /// `http`, `http2` or `grpc`.
  package var `protocol` = ""
  /// The routes, unless `routeTable` names them.
  package var routes: RouteTable?
  /// One of `ProxySnapshot.routeTables`, which can change without closing connections.
  package var routeTable = ""
  /// Whether the service learns from a header who calls (`x-forwarded-client-cert`).
  package var tellsCaller = false
  /// How paths are normalized before intentions and routes are applied; nil leaves them as they are.
  package var normalization: RequestNormalization?
  /// What Envoy gets as its tracing settings, as JSON.
  package var envoyTracingJSON = ""
  package var builtIn = BuiltInRequestOptions()

  package init() {}

  package static let schema = Schema<HTTPHandling>("HTTPHandling") {
    $0.field("Protocol", \.protocol)
    $0.field("Routes", \.routes, .omitEmpty)
    $0.field("RouteTable", \.routeTable, .omitEmpty)
    $0.field("TellsCaller", \.tellsCaller, .omitEmpty)
    $0.field("Normalization", \.normalization, .omitEmpty)
    $0.field("EnvoyTracingJSON", \.envoyTracingJSON, .omitEmpty)
    $0.field("BuiltIn", \.builtIn, .omitEmpty)
  }
}
