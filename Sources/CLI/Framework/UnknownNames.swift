import ConsulClient
import Model

/// Warnings about names that the servers accepted although no such service or peer exists. They may be created later,
/// so the command does not fail.
extension Invocation {
  func warn(ofUnknownServices names: [String]) async {
    guard let known = await list("/v1/catalog/services")?.object?.map(\.key) else { return }
    for name in Set(names).sorted() where name != "*" && !known.contains(where: name.isSameName) {
      console.warn("No service \(name.goQuoted) is registered here\(name.suggestion(among: known))")
    }
  }

  func warn(ofUnknownPeers names: [String]) async {
    guard !names.isEmpty, let known = await list("/v1/peerings")?.array?.compactMap({ $0["Name"]?.string }) else {
      return
    }
    for name in Set(names).sorted() where !known.contains(where: name.isSameName) {
      console.warn("There is no peering \(name.goQuoted), so this has no effect yet\(name.suggestion(among: known))")
    }
  }

  func warn(ofUnknownNamesIn entry: ConfigEntry) async {
    if let intentions = entry.as(ServiceIntentions.self) {
      let local = intentions.sources.filter { $0.peer.isEmpty && $0.target(from: entry.scope).scope == entry.scope }
      await warn(ofUnknownServices: [intentions.name] + local.map(\.name))
      await warn(ofUnknownPeers: intentions.sources.map(\.peer).filter { !$0.isEmpty })
    } else if let exports = entry.as(ExportedServices.self) {
      await warn(
        ofUnknownServices: exports.services.filter { Scope.default.with(namespace: $0.namespace).isDefault }.map(\.name)
      )
      await warn(ofUnknownPeers: exports.services.flatMap(\.consumers).map(\.peer).filter { !$0.isEmpty })
    }
  }

  /// Fetches a list; nil if ACLs may have filtered it. The agent does not report filtering to the anonymous token.
  private func list(_ path: String) async -> Dynamic? {
    guard let client = try? impatientClient(.seconds(2)),
      let response = try? await client.perform(APIRequest("GET", path)),
      response.header("X-Consul-Results-Filtered-By-ACLs") != "true",
      client.hasToken || response.header("X-Consul-Default-Acl-Policy") != "deny"
    else { return nil }
    return try? response.json()
  }
}
