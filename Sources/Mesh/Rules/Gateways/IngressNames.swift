import Model

extension IngressGateway {
  /// The DNS names of the services behind the given listeners; empty if there are no listeners.
  ///
  /// `*.ingress.consul` is excluded, because it would also match the servers of a datacenter named `ingress`.
  ///
  /// - Parameter domain: the cluster's DNS domain, without a trailing dot.
  package static func dnsNames(of listeners: [IngressListener], datacenter: String, domain: String) -> [String] {
    if listeners.isEmpty { return [] }
    let names = listeners.flatMap(\.services).flatMap { service in
      service.hosts.isEmpty && service.name != "*" ? ["\(service.name).ingress.\(domain)"] : service.hostNames
    }
    return ["*.ingress.\(datacenter).\(domain)"] + Set(names).sorted(by: bytewiseLess)
  }
}

extension IngressService {
  /// The hosts without their ports.
  package var hostNames: [String] { hosts.map { host in String(host.prefix { $0 != ":" }) } }
}
