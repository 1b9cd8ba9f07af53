package import Model

extension IngressGateway {
  /// The DNS names of the services behind the given listeners; empty if there are no listeners.
  ///
  /// `*.ingress.consul` is excluded, because it would also match the servers of a datacenter named `ingress`.
  ///
  /// - Parameters:
  ///   - links: the services behind the gateway, sorted by name.
  ///   - domain: the cluster's DNS domain, without a trailing dot.
  package func dnsNames(
    of listeners: [IngressListener], links: [GatewayService], datacenter: String, domain: String
  ) -> [String] {
    if listeners.isEmpty { return [] }
    let listed = listeners.flatMap(\.services).flatMap { service in
      service.hosts.isEmpty && service.name != "*"
        ? [service.target(from: scope).dnsName(behind: "ingress", domain: domain)] : service.hostNames
    }
    let ports = Set(listeners.map(\.port))
    // The catalog accepts names that a certificate cannot hold.
    let matched = links.filter { $0.isFromWildcard && ports.contains($0.port) }
      .map { $0.service.dnsName(behind: "ingress", domain: domain).lowercased() }.filter(\.isHostname)
    let names = listed + matched.prefix(Self.wildcardNamesMax)
    return ["*.ingress.\(datacenter).\(domain)"] + Set(names).sorted(by: bytewiseLess)
  }

  /// Keeps the certificate below the 64 KiB that TLS clients accept for a handshake message.
  package static let wildcardNamesMax = 1000
}

extension IngressService {
  /// The hosts without their ports.
  package var hostNames: [String] { hosts.map { host in String(host.prefix { $0 != ":" }) } }
}

extension ServiceName {
  /// The DNS name that resolves to the service's gateways of one kind, such as `ingress`.
  package func dnsName(behind gateways: String, domain: String) -> String {
    "\(name).\(gateways).\(scope.isDefaultNamespace ? "" : "\(scope.namespace).ns.")\(domain)"
  }
}
