/// The names by which agents verify servers: `server.DATACENTER.DOMAIN` (`verify_server_hostname`) and, with federation
/// through mesh gateways, `NODE.server.DATACENTER.DOMAIN`. A certificate for one of them can impersonate a server in every
/// datacenter that trusts the cluster's roots.
package struct ServerNames: Sendable {
  private let domain: [Substring]

  /// - Parameter domain: the cluster's DNS domain, such as `consul.`
  package init(domain: String) { self.domain = Self.labels(domain.lowercased()[...]) }

  private static func labels(_ name: Substring) -> [Substring] { name.split(separator: ".") }

  /// Whether any verifier could accept a certificate with this DNS name as a server's. RFC 6125 lets `*` match part of the
  /// first label, too.
  package func areCovered(by name: String) -> Bool {
    let name = name.lowercased()
    let labels = Self.labels(name[...])
    guard let first = labels.first else { return false }
    if first == "server" || labels.dropFirst().contains(where: { $0.contains("*") }) { return true }
    if isBelowServers(labels) { return true }
    guard let star = first.firstIndex(of: "*"), labels.count == domain.count + 2,
      labels.suffix(domain.count) == domain[...]
    else { return false }
    let start = first[..<star]
    let end = first[first.index(after: star)...]
    return end.contains("*") || ("server".hasPrefix(start) && "server".hasSuffix(end))
  }

  private func isBelowServers(_ labels: [Substring]) -> Bool {
    let place = labels.count - domain.count - 2
    return place > 0 && labels[place] == "server" && labels.suffix(domain.count) == domain[...]
  }
}
