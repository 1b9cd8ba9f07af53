package import Model
package import ProconsulStore

/// A script, a module or raw Envoy configuration. It runs with the proxy's keys and can bypass intentions, so adding it
/// requires `mesh:write` and not only write access to the service.
package enum ProxyCode: Sendable, Equatable {
  case envoyExtension(EnvoyExtension)
  /// - Parameter upstream: peer and name of the upstream whose `Config` has it; empty for the proxy's own.
  case option(name: String, value: Dynamic, upstream: [String])
}

extension EnvoyExtension {
  fileprivate var isCode: Bool { ["builtin/lua", "builtin/wasm"].contains(name.lowercased()) }
}

extension DynamicMap {
  /// `envoy_…_json` and `envoy_…_json_tpl`, ignoring case and underscores as the option parser does.
  private static func isCode(_ member: (key: String, value: Dynamic)) -> Bool {
    let name = member.key.lowercased().filter { $0 != "_" }
    guard name.hasPrefix("envoy"), name.hasSuffix("json") || name.hasSuffix("jsontpl") else { return false }
    return member.value != .null && member.value != ""
  }

  fileprivate func code(upstream: [String] = []) -> [ProxyCode] {
    members.filter(Self.isCode).map { .option(name: $0.key, value: $0.value, upstream: upstream) }
  }

  fileprivate var withoutCode: DynamicMap { DynamicMap(DynamicObject(members.filter { !Self.isCode($0) })) }
}

extension NodeService {
  /// The code that the registration puts into its proxy.
  package var proxyCode: [ProxyCode] {
    if proxy.isEmptyValue { return [] }
    let proxy = proxy.value
    var code = proxy.envoyExtensions.filter(\.isCode).map(ProxyCode.envoyExtension)
    code += proxy.config.code()
    for upstream in proxy.upstreams {
      code += upstream.config.code(upstream: [upstream.destinationPeer, upstream.destinationName])
    }
    return code
  }

  /// The same registration without that code.
  package var withoutProxyCode: NodeService {
    if proxy.isEmptyValue { return self }
    var plain = proxy.value
    plain.envoyExtensions.removeAll(where: \.isCode)
    plain.config = plain.config.withoutCode
    for index in plain.upstreams.indices { plain.upstreams[index].config = plain.upstreams[index].config.withoutCode }
    var service = self
    service.proxy = Boxed(plain)
    return service
  }
}

extension StateSnapshot {
  package func centralCode(for service: NodeService) -> [ProxyCode] {
    guard let query = service.configurationQuery(hasTenancy: false) else { return [] }
    var merged = service.withoutProxyCode
    merged.proxy.value.envoyExtensions = []
    merged.merge(query.configuration(in: WatchedEntries(self)), hasTenancy: false)
    return merged.proxyCode
  }
}

extension ConfigEntry {
  /// Whether it contains code although its kind needs only service permissions.
  package var hasProxyCode: Bool {
    guard let defaults = self.as(ServiceDefaults.self) else { return false }
    let upstreams = (defaults.upstreamConfig?.overrides ?? []) + [defaults.upstreamConfig?.defaults].compactMap(\.self)
    return defaults.envoyExtensions.contains(where: \.isCode)
      || upstreams.contains { !$0.envoyListenerJSON.isEmpty || !$0.envoyClusterJSON.isEmpty }
  }
}
