package import Model

extension APIGateway {
  /// The DNS names in the gateway's mesh certificate; empty unless `TLS.Enabled` makes listeners present it.
  ///
  /// `*.api-gateway.consul` is replaced by a name for each service, because it would also match the servers of a datacenter
  /// named `api-gateway`.
  ///
  /// - Parameter domain: the cluster's DNS domain, without a trailing dot.
  package func dnsNames(of listeners: [AttachedListener], datacenter: String, domain: String) -> [String] {
    guard tls.enabled else { return [] }
    let names = listeners.flatMap { listener in
      listener.services.map { $0.name.dnsName(behind: "api-gateway", domain: domain).lowercased() }
        + listener.httpRoutes.flatMap(listener.hosts)
    }
    // Routes accept names that a certificate cannot hold.
    let valid = names.filter { ($0.hasPrefix("*.") ? String($0.dropFirst(2)) : $0).isHostname }
    return ["*.api-gateway.\(datacenter).\(domain)"] + Set(valid).sorted(by: bytewiseLess)
  }
}
