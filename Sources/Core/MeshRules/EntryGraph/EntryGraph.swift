import Model

/// The rules between config entries: rejects changes that would break other entries.
///
/// A change is validated on the resulting entries: every affected discovery chain is compiled and checked against the gateways,
/// intentions and exports that depend on it.
package enum EntryGraph {
  /// - Parameters:
  ///   - change: valid on its own.
  ///   - source: the entries before the change.
  ///   - datacenter: the datacenter of the entries.
  /// - Throws: the first violation caused by the change.
  package static func check(
    _ change: ConfigEntryChange, in source: some ConfigEntrySource, datacenter: String
  ) throws(ConfigEntryError) {
    switch change {
    case .put(let entry):
      try checkPermissiveMode(entry, in: source)
      try checkGatewayName(entry, in: source)
      try checkProviders(of: entry, in: source)
      try checkGroups(of: entry, in: source)
      try entry.as(ServiceDefaults.self)?.checkLimitedProtocol(in: source)
    case .delete(.jwtProvider, let name, _):
      for scope in source.scopes { try checkUnused(provider: name, in: source.in(scope)) }
    case .delete(.samenessGroup, let name, _):
      for scope in source.scopes { try checkUnused(group: name, in: source.in(scope)) }
    case .delete: break
    }
    guard concernsChains(change) else { return }
    try ChainRules(change, in: source, datacenter: datacenter).check()
    if case .put(let entry) = change, entry.as(ExportedServices.self)?.exportsNamespacesToPeers == true {
      for scope in source.scopes where scope != source.scope {
        try ChainRules(change, in: source.in(scope), datacenter: datacenter).check()
      }
    }
    guard change.kind == .proxyDefaults else { return }
    for scope in source.scopes where scope != source.scope {
      try checkProxyDefaults(change, in: source.in(scope), datacenter: datacenter)
    }
  }

  /// A namespace whose chains a change in another has already broken holds nothing up.
  private static func checkProxyDefaults(
    _ change: ConfigEntryChange, in source: some ConfigEntrySource, datacenter: String
  ) throws(ConfigEntryError) {
    do throws(ConfigEntryError) {
      try ChainRules(change, in: source, datacenter: datacenter).check()
    } catch {
      let unchanged =
        source.globalProxyDefaults.map { ConfigEntryChange.put(ConfigEntry($0)) }
        ?? .delete(.proxyDefaults, name: change.name, in: change.scope)
      guard (try? ChainRules(unchanged, in: source, datacenter: datacenter).check()) != nil else { return }
      throw ConfigEntryError("in namespace \(source.scope): \(error)")
    }
  }

  private static func concernsChains(_ change: ConfigEntryChange) -> Bool {
    switch (change.kind, change) {
    case (.serviceDefaults, _), (.proxyDefaults, _), (.serviceRouter, _), (.serviceSplitter, _), (.serviceResolver, _):
      true
    case (.ingressGateway, .put), (.exportedServices, .put), (.samenessGroup, .put), (.serviceIntentions, .put): true
    default: false
    }
  }

  /// Permissive mutual TLS must be enabled in the mesh entry.
  private static func checkPermissiveMode(
    _ entry: ConfigEntry, in source: some ConfigEntrySource
  ) throws(ConfigEntryError) {
    let mode = entry.as(ServiceDefaults.self)?.mutualTLSMode ?? entry.as(ProxyDefaults.self)?.mutualTLSMode
    guard mode.flatMap(MutualTLSMode.init) == .permissive else { return }
    guard source.entry(MeshDefaults.self, "mesh")?.allowEnablingPermissiveMutualTLS == true else {
      throw ConfigEntryError(
        "the mesh does not allow permissive mutual TLS; first set AllowEnablingPermissiveMutualTLS in the mesh "
          + "entry")
    }
  }

  /// Gateway instances are found by name, so a name can have only one kind of gateway.
  private static func checkGatewayName(
    _ entry: ConfigEntry, in source: some ConfigEntrySource
  ) throws(ConfigEntryError) {
    let kinds: [ConfigEntryKind] = [.ingressGateway, .terminatingGateway, .apiGateway]
    guard kinds.contains(entry.kind) else { return }
    func exists(_ kind: any ConfigEntryRecord.Type) -> Bool { source.entry(kind, entry.name) != nil }
    for kind in kinds where kind != entry.kind && exists(kind.type) {
      throw ConfigEntryError(
        "this \(entry.kind.rawValue.goQuoted) cannot be named \(entry.name.goQuoted), because an entry of kind "
          + "\(kind.rawValue.goQuoted) is; choose another name, or delete that entry")
    }
  }

  private static func checkGroups(of entry: ConfigEntry, in source: some ConfigEntrySource) throws(ConfigEntryError) {
    if let missing = entry.groupNames.first(where: { source.entry(SamenessGroup.self, $0) == nil }) {
      throw ConfigEntryError("there is no sameness-group named \(missing); write that entry first")
    }
    guard entry.as(SamenessGroup.self)?.defaultForFailover == true, let other = source.defaultGroup else { return }
    try require(
      other.name.isSameName(as: entry.name),
      "the sameness-group \(other.name) is the default for failover; first remove its DefaultForFailover")
  }

  /// Without its group, a denial would allow.
  private static func checkUnused(group: String, in source: some ConfigEntrySource) throws(ConfigEntryError) {
    let all =
      source.entries(ServiceIntentions.self).map { ConfigEntry($0) }
      + source.entries(ServiceResolver.self).map { ConfigEntry($0) }
      + source.entries(ExportedServices.self).map { ConfigEntry($0) }
    guard let user = all.first(where: { $0.groupNames.contains { $0.isSameName(as: group) } }) else { return }
    throw ConfigEntryError(
      "the sameness-group \(group) is in use; first remove it from the \(user.kind.rawValue) \(user.record.service.label)"
    )
  }

  private static func checkProviders(
    of entry: ConfigEntry, in source: some ConfigEntrySource
  ) throws(ConfigEntryError) {
    let missing = entry.tokenProviderNames.filter { source.entry(JWTProvider.self, $0) == nil }
    guard !missing.isEmpty else { return }
    throw ConfigEntryError(list: missing.map { "there is no jwt-provider named \($0); write that entry first" })
  }

  private static func checkUnused(provider: String, in source: some ConfigEntrySource) throws(ConfigEntryError) {
    let all =
      source.entries(ServiceIntentions.self).map { ConfigEntry($0) }
      + source.entries(APIGateway.self).map { ConfigEntry($0) } + source.entries(HTTPRoute.self).map { ConfigEntry($0) }
    guard let user = all.first(where: { $0.tokenProviderNames.contains(provider) }) else { return }
    let place = user.kind == .serviceIntentions ? "intentions of" : user.kind.rawValue
    throw ConfigEntryError(
      "the jwt-provider \(provider) is in use; first remove it from the \(place) \(user.record.service.label)")
  }
}
