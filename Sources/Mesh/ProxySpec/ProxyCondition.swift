package import Model

/// What the built-in proxy tells `consul troubleshoot` on its admin port. That port may be open to anyone who reads metrics,
/// so it has no addresses of instances, no intentions and no texts of errors.
package struct ProxyCondition: Record {
  package static let path = "/condition"

  /// A service that programs of the proxy's host reach through it.
  package struct Upstream: Record {
    /// The upstream's name in the proxy's registration, or else the name of the service.
    package var name = ""
    /// The addresses that lead to it in transparent mode.
    package var addresses: [String] = []
    package var clusters: [String] = []
    /// Whether the proxy has its route table, or needs none.
    package var hasRoutes = true

    package init() {}

    package static let schema = Schema<Upstream>("ProxyUpstream") {
      $0.field("Name", \.name)
      $0.field("Addresses", \.addresses, .neverNil)
      $0.field("Clusters", \.clusters, .neverNil)
      $0.field("HasRoutes", \.hasRoutes)
    }
  }

  package struct Certificate: Record {
    package var serial = ""
    package var validFrom = Timestamp()
    package var validUntil = Timestamp()

    package init() {}

    package static let schema = Schema<Certificate>("ProxyCertificateValidity") {
      $0.field("Serial", \.serial)
      $0.field("ValidFrom", \.validFrom)
      $0.field("ValidUntil", \.validUntil)
    }
  }

  package var service = ""
  package var upstreams: [Upstream] = []
  package var clusters: [String] = []
  /// Those that have a healthy instance, or can fail over to one.
  package var healthyClusters: [String] = []
  /// The proxy's own, and the roots.
  package var certificates: [Certificate] = []
  package var closedParts = 0
  package var connectFailures = 0

  package init() {}

  package static let schema = Schema<ProxyCondition>("ProxyCondition") {
    $0.field("Service", \.service)
    $0.field("Upstreams", \.upstreams, .neverNil)
    $0.field("Clusters", \.clusters, .neverNil)
    $0.field("HealthyClusters", \.healthyClusters, .neverNil)
    $0.field("Certificates", \.certificates, .neverNil)
    $0.field("ClosedParts", \.closedParts)
    $0.field("ConnectFailures", \.connectFailures)
  }
}
