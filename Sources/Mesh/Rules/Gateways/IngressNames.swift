import Model

extension IngressGateway {
  /// The DNS names under which callers know the services behind some of its listeners; none without a listener.
  ///
  /// `*.ingress.consul` is none of them: it would also stand for the servers of a datacenter called `ingress`.
  ///
  /// - Parameter domain: of the cluster's DNS names, without a dot at its end.
  package static func dnsNames(of listeners: [IngressListener], datacenter: String, domain: String) -> [String] {
    if listeners.isEmpty { return [] }
    let names = listeners.flatMap(\.services).flatMap { service in
      service.hosts.isEmpty && service.name != "*" ? ["\(service.name).ingress.\(domain)"] : service.hostNames
    }
    return ["*.ingress.\(datacenter).\(domain)"] + Set(names).sorted(by: bytewiseLess)
  }
}

extension IngressService {
  /// Its hosts, without the ports that some of them name.
  package var hostNames: [String] { hosts.map { host in String(host.prefix { $0 != ":" }) } }
}
