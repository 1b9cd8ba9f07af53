package import Model

/// Builds every SNI, cluster name and identity that proxies use.
///
/// The formats are Consul's. Proxies and gateways in other datacenters match on them, and they appear in Envoy's metrics.
package struct MeshNames: Sendable {
  private let trustDomain: String

  package init(trustDomain: String) { self.trustDomain = trustDomain }

  // MARK: Names within the trust domain

  /// The SNI and cluster name of a service or subset: `v1.web.default.dc1.internal.<trust domain>`.
  package func serverName(_ service: ServiceName, subset: String = "", datacenter: String) -> String {
    Self.prefixed(
      subset,
      "\(service.name).\(service.namespace).\(serverNameSuffix(datacenter: datacenter, partition: service.partition))")
  }

  /// The SNI of one address of an external destination. `destination.` keeps it apart from those of subsets.
  package func serverName(_ service: ServiceName, destination address: String, datacenter: String) -> String {
    let label = String(address.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
    return serverName(service, subset: "destination." + label, datacenter: datacenter)
  }

  /// The common suffix of a datacenter's SNIs, by which mesh gateways route: `dc1.internal.<trust domain>`. In a
  /// partition other than the default, it is `PARTITION.dc1.internal-v1.<trust domain>`.
  package func serverNameSuffix(datacenter: String, partition: String = Scope.defaultName) -> String {
    partition == Scope.defaultName
      ? "\(datacenter).internal.\(trustDomain)" : "\(partition).\(datacenter).internal-v1.\(trustDomain)"
  }

  /// `nearest-db.default.dc1.query.<trust domain>`
  package func serverName(preparedQuery query: String, datacenter: String) -> String {
    "\(query).\(Scope.defaultName).\(datacenter).query.\(trustDomain)"
  }

  /// The name in the certificate that servers present to peers: `server.dc1.peering.<trust domain>`.
  package func peeringServerName(datacenter: String) -> String { "server.\(datacenter).peering.\(trustDomain)" }

  /// The SNI with which a peer calls an exported service: `web.default.default.west.external.<trust domain>`.
  package func serverName(exported service: ServiceName, to peer: String) -> String {
    "\(Self.qualifiedName(service)).\(peer).external.\(trustDomain)"
  }

  /// `web.default.east.external.<trust domain>`. The SNI is different: the peer supplies it.
  package func clusterName(imported service: PeeredServiceName) -> String {
    "\(Self.shortName(imported: service)).external.\(trustDomain)"
  }

  package func identity(_ service: ServiceName, datacenter: String) -> SPIFFEIdentity {
    SPIFFEIdentity(
      trustDomain: trustDomain, .service(namespace: service.namespace, datacenter: datacenter, name: service.name),
      partition: service.partition)
  }

  // MARK: Names without a trust domain

  /// `web.default.default`
  package static func qualifiedName(_ service: ServiceName) -> String {
    "\(service.name).\(service.namespace).\(service.partition)"
  }

  /// `web.default.east`
  package static func shortName(imported service: PeeredServiceName) -> String {
    "\(service.serviceName.name).\(service.serviceName.namespace).\(service.peer)"
  }

  /// The id of a discovery target: `v1.web.default.default.dc1`, or `web.default.default.external.east` at a peer.
  package static func targetID(_ service: PeeredServiceName, subset: String = "", datacenter: String) -> String {
    let location = service.isImported ? "external.\(service.peer)" : datacenter
    return prefixed(subset, "\(qualifiedName(service.serviceName)).\(location)")
  }

  private static func prefixed(_ subset: String, _ name: String) -> String {
    subset.isEmpty ? name : "\(subset).\(name)"
  }
}
