import ProconsulSystem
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
    try checkReferences(change, in: source)
    guard concernsChains(change) else { return }
    let after = ChangedEntries(base: source, change: change)
    try ChainRules(change, from: source, to: after, datacenter: datacenter).check()
    try checkOtherNamespaces(change, from: source, to: after, datacenter: datacenter)
  }

  /// Validates changes that take effect together, against the entries that result from all of them.
  ///
  /// - Parameter includesOtherNamespaces: whether a change must also leave the chains of other namespaces valid.
  /// - Returns: each violation once, with the position of the change that is most likely to blame.
  package static func violations<Source: ConfigEntrySource>(
    of changes: [ConfigEntryChange], from before: Source, to after: Source, datacenter: String,
    includesOtherNamespaces: Bool = true
  ) -> [RuleViolation] {
    var violations: [RuleViolation] = []
    // The position in `violations` of each message, by text and namespace.
    var reported: [ServiceName: Int] = [:]
    // Building the rules reads all gateways and exports, so the changes of a namespace share them.
    var rules: [Scope: ChainRules<Source, Source>] = [:]
    for (position, change) in changes.enumerated() {
      let scope = ConfigEntryID(change).home
      let before = before.in(scope)
      let after = after.in(scope)
      do throws(ConfigEntryError) {
        try checkReferences(change, in: after)
        guard concernsChains(change) else { continue }
        if rules[scope] == nil { rules[scope] = ChainRules(change, from: before, to: after, datacenter: datacenter) }
        rules[scope]?.change = change
        try rules[scope]?.check()
        if includesOtherNamespaces { try checkOtherNamespaces(change, from: before, to: after, datacenter: datacenter) }
      } catch {
        let text = error.description
        if let place = reported[ServiceName(text, in: scope)] {
          let blamed = changes[violations[place].position]
          if change.relevance(to: text) > blamed.relevance(to: text) { violations[place].position = position }
        } else {
          reported[ServiceName(text, in: scope)] = violations.count
          violations.append(RuleViolation(position: position, text: text))
        }
      }
    }
    checkInvariant(reported.count == violations.count, "each violation is reported once")
    return violations
  }

  /// The rules that need no discovery chain. None of them reads the changed entry from `source`.
  private static func checkReferences(_ change: ConfigEntryChange, in source: some ConfigEntrySource)
    throws(ConfigEntryError)
  {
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
  }

  /// Validates the chains of the other namespaces, which `proxy-defaults` and `exported-services` can affect.
  private static func checkOtherNamespaces(
    _ change: ConfigEntryChange, from before: some ConfigEntrySource, to after: some ConfigEntrySource,
    datacenter: String
  ) throws(ConfigEntryError) {
    var isExport = false
    if case .put(let entry) = change { isExport = entry.as(ExportedServices.self)?.exportsNamespacesToPeers == true }
    guard isExport || change.kind == .proxyDefaults else { return }
    for scope in before.scopes where scope != before.scope {
      let before = before.in(scope)
      do throws(ConfigEntryError) {
        try ChainRules(change, from: before, to: after.in(scope), datacenter: datacenter).check()
      } catch {
        if isExport { throw error }
        // A namespace whose chains were already broken by a change elsewhere does not block this change.
        guard (try? ChainRules(change, from: before, to: before, datacenter: datacenter).check()) != nil else {
          continue
        }
        throw ConfigEntryError("in namespace \(scope): \(error)")
      }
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
    guard entry.as(SamenessGroup.self)?.defaultForFailover == true else { return }
    for other in source.entries(SamenessGroup.self) where other.defaultForFailover {
      try require(
        other.name.isSameName(as: entry.name),
        "the sameness-group \(other.name) is already the default for failover; first remove its DefaultForFailover")
    }
  }

  /// Rejects deleting a sameness group that is in use. Without its group, a deny intention would no longer apply.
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

/// Why one of several changes cannot be made.
package struct RuleViolation: Sendable, Equatable {
  /// The position of the change in its list.
  package var position: Int
  package var text: String
}

extension ConfigEntryChange {
  /// How likely this change is to have caused an error: higher if the entry contains more of the names that the message
  /// quotes. In a tie, an entry that refers to services ranks above defaults.
  fileprivate func relevance(to message: String) -> Int {
    guard case .put(let entry) = self else { return 0 }
    func quoted(in text: String) -> Set<Substring> {
      let parts = text.split(separator: "\"", omittingEmptySubsequences: false)
      return Set(stride(from: 1, to: parts.count, by: 2).map { parts[$0] })
    }
    let isDefaults = kind == .serviceDefaults || kind == .proxyDefaults
    return 2 * quoted(in: message).intersection(quoted(in: entry.record.json)).count + (isDefaults ? 0 : 1)
  }
}
