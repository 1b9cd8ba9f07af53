import ProconsulSystem
package import Model

/// The settings of a Kubernetes Gateway API object that Consul's config entry fields cannot express.
///
/// They are stored as JSON in the entry's `Meta`, which every server keeps. See decision 0010.
package protocol GatewayAPIDetails: Record {}

extension GatewayAPIDetails {
  /// Reads the details of an entry; nil if there are none or they cannot be decoded. An unknown field fails the
  /// decoding, because it could be a restriction.
  package init?(of entry: some ConfigEntryRecord) {
    let pieces = (0..<entry.meta.count).map { entry.meta[detailsKey($0)] }.prefix { $0 != nil }.compactMap(\.self)
    var context = DecodingContext()
    context.refusesUnknown = true
    try? self.init(json: pieces.joined().utf8, context)
  }

  /// Stores the JSON in the entry's `Meta`, split into as many values as the size limit requires.
  package func store(in entry: inout some ConfigEntryRecord) {
    checkInvariant(!entry.hasGatewayAPIDetails, "pieces of longer details would remain")
    var pieces = [""]
    for scalar in json.unicodeScalars {
      if pieces[pieces.count - 1].utf8.count + scalar.utf8.count > MetadataRules.valueLimit { pieces.append("") }
      pieces[pieces.count - 1].unicodeScalars.append(scalar)
    }
    for (index, piece) in pieces.enumerated() { entry.common.meta[detailsKey(index)] = piece }
  }
}

private func detailsKey(_ index: Int) -> String { "k8s-gateway-api-\(index)" }

extension ConfigEntryRecord {
  /// Whether the entry follows the rules of the Gateway API instead of Consul's.
  package var hasGatewayAPIDetails: Bool { meta[detailsKey(0)] != nil }
}

/// The HTTP and HTTPS listeners of a Gateway. Its entry has only one listener for each port.
package struct GatewayDetails: GatewayAPIDetails {
  package struct Listener: Record {
    package var port = 0
    /// A `HostPattern`. The listener owns these hosts even while it has no routes, or is broken.
    package var hostname = HostPattern.any
    /// The names of the listener's certificate entries.
    package var certificates: [String] = []

    package init() {}

    package static let schema = Schema<Listener>("GatewayDetails.Listener") {
      $0.field("Port", \.port)
      $0.field("Hostname", \.hostname)
      $0.field("Certificates", \.certificates, .omitEmpty)
    }
  }

  package var listeners: [Listener] = []
  /// The catalog node that holds the endpoints of backends without a sidecar; "" if the operator does not allow such
  /// backends.
  package var backendNode = ""

  package init() {}

  package static let schema = Schema<GatewayDetails>("GatewayDetails") {
    $0.field("Listeners", \.listeners, .omitEmpty)
    $0.field("BackendNode", \.backendNode, .omitEmpty)
  }
}

/// An HTTPRoute or TCPRoute at one port of a Gateway.
package struct RouteDetails: GatewayAPIDetails {
  package struct Rule: Record {
    /// Whether the rule's exact paths stand for prefixes, and rank as such. The prefix `/a` matches `/a` as well as `/a/…`.
    package var standsForPrefixes = false
    /// Whether the rule's `URLRewrite` replaces the whole path instead of the matched prefix.
    package var replacesFullPath = false
    /// Replaces the `Host` header, or the host in a redirect; "" keeps it.
    package var hostname = ""
    package var redirect: RouteRedirect?
    /// One backend for each service of the rule.
    package var backends: [Backend] = []

    package init() {}

    package static let schema = Schema<Rule>("RouteDetails.Rule") {
      $0.field("StandsForPrefixes", \.standsForPrefixes, .omitEmpty)
      $0.field("ReplacesFullPath", \.replacesFullPath, .omitEmpty)
      $0.field("Hostname", \.hostname, .omitEmpty)
      $0.field("Redirect", \.redirect, .omitEmpty)
      $0.field("Backends", \.backends, .omitEmpty)
    }
  }

  package struct Backend: Record {
    package var kind = BackendKind.mesh
    /// For a mesh service, restricts traffic to the pods in this Kubernetes namespace; "" allows all instances.
    package var podNamespace = ""
    /// The name of the Kubernetes Service, if it selects only some pods of the mesh service; otherwise "".
    package var selectedBy = ""

    package init() {}

    package init(_ kind: BackendKind) { self.kind = kind }

    package static let schema = Schema<Backend>("RouteDetails.Backend") {
      $0.field("Kind", \.kind, .omitEmpty)
      $0.field("PodNamespace", \.podNamespace, .omitEmpty)
      $0.field("SelectedBy", \.selectedBy, .omitEmpty)
    }
  }

  package enum BackendKind: String, FieldChoice {
    case mesh = ""
    /// Endpoints without a sidecar, which get TCP or HTTP/1.1 without TLS.
    case plain
    /// Endpoints without a sidecar, which get HTTP/2 without TLS.
    case plainHTTP2 = "h2c"
    /// A Service without endpoints. Its requests get status 503.
    case empty
    /// An invalid backend. Its requests get status 500.
    case invalid
  }

  /// The route's creation time in RFC 3339, followed by `namespace/name`. If two routes match equally, the lower value
  /// wins.
  package var seniority = ""
  /// The host names of the listeners that the route is attached to.
  package var listeners: [String] = []
  /// The route's own `HostPattern`s; empty to use those of its listeners.
  package var hostnames: [String] = []
  /// The details of each rule of the entry. A TCP route has exactly one rule.
  package var rules: [Rule] = []

  package init() {}

  package static let schema = Schema<RouteDetails>("RouteDetails") {
    $0.field("Seniority", \.seniority, .omitEmpty)
    $0.field("Listeners", \.listeners, .omitEmpty)
    $0.field("Hostnames", \.hostnames, .omitEmpty)
    $0.field("Rules", \.rules, .omitEmpty)
  }
}

extension TCPRoute {
  /// How a gateway reaches the route's service.
  package var backend: RouteDetails.Backend {
    RouteDetails(of: self)?.rules.first?.backends.first ?? RouteDetails.Backend(hasGatewayAPIDetails ? .invalid : .mesh)
  }
}

/// A redirect to the request's own URL, after the route has rewritten its host and path.
package struct RouteRedirect: Record {
  package var status = 302
  /// `http` or `https`; "" for the scheme of the listener.
  package var scheme = ""
  /// The port to redirect to. 0 means the default port of `scheme`, or the listener's port if there is no scheme.
  package var port = 0

  package init() {}

  package static let schema = Schema<RouteRedirect>("RouteRedirect") {
    $0.field("Status", \.status)
    $0.field("Scheme", \.scheme, .omitEmpty)
    $0.field("Port", \.port, .omitEmpty)
  }
}
