/// The names by which agents know servers: `server.DATACENTER.DOMAIN` (`verify_server_hostname`) and, where datacenters are
/// joined through mesh gateways, `NODE.server.DATACENTER.DOMAIN`. Whoever has a certificate for one can pass for a server, in
/// every datacenter that trusts the cluster's roots.
package struct ServerNames: Sendable {
  private let domain: [Substring]

  /// - Parameter domain: that of the cluster's DNS names, such as `consul.`
  package init(domain: String) { self.domain = Self.labels(domain.lowercased()[...]) }

  private static func labels(_ name: Substring) -> [Substring] { name.split(separator: ".") }

  /// Whether a certificate with this DNS name would be taken for that of a server, as its `*` is read by anybody: RFC 6125 lets
  /// it stand for a part of the first label, too.
  package func areCovered(by name: String) -> Bool {
    let name = name.lowercased()
    let labels = Self.labels(name[...])
    guard let first = labels.first else { return false }
    if first == "server" || labels.dropFirst().contains(where: { $0.contains("*") }) { return true }
    if isBelowServers(labels) { return true }
    guard let star = first.firstIndex(of: "*"), labels.count == domain.count + 2,
      labels.suffix(domain.count) == domain[...]
    else { return false }
    let (start, end) = (first[..<star], first[first.index(after: star)...])
    return end.contains("*") || ("server".hasPrefix(start) && "server".hasSuffix(end))
  }

  private func isBelowServers(_ labels: [Substring]) -> Bool {
    let place = labels.count - domain.count - 2
    return place > 0 && labels[place] == "server" && labels.suffix(domain.count) == domain[...]
  }
}
