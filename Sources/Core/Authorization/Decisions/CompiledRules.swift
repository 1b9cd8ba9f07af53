import Model

/// The merged rules of several policies, compiled for lookups. Immutable and shared by all tokens with the same policies.
package final class CompiledRules: Sendable {
  /// The default policy, if no rule matches.
  package enum Fallback: String, Sendable { case allow, deny }

  /// The reason for a decision.
  package enum Reason: Sendable, Equatable {
    case rule(RuleOrigin)
    case fallback
  }

  package let identity = RulesIdentity()
  package let fallback: Fallback
  /// Whether every permission is granted.
  package let isUnlimited: Bool
  let origins: [RuleOrigin]
  private let agents, events, identities, intentions, keys, nodes, queries, services, sessions: NamedRules
  private let acl, keyring, mesh, `operator`, peering: RuleTable.Outcome?

  let namespaceAccess: NamespaceAccess
  let reachesPartition: Bool
  /// The token's rules for the other namespaces. Set only in the rules for the default namespace.
  private let others: RulesByNamespace?

  /// Compiles the rules for the default namespace. `in(_:)` derives the rules for the other namespaces from them.
  ///
  /// - Parameter scope: the namespace of the token.
  package convenience init(_ policies: [PolicySource], of scope: Scope = .default, fallback: Fallback) {
    self.init(
      ScopedRules(policies, in: .default), isOwnScope: scope.isDefault, fallback: fallback,
      others: RulesByNamespace(policies, ownScope: scope))
  }

  init(_ rules: ScopedRules, isOwnScope: Bool, fallback: Fallback, others: RulesByNamespace?) {
    let origins = rules.origins
    self.others = others
    self.origins = origins
    self.fallback = fallback
    func table(_ resource: RuleResource) -> NamedRules {
      let items = origins.enumerated().filter { $0.element.rule.resource == resource }.map { place, origin in
        let rule = origin.rule
        var outcome = RuleTable.Outcome(level: rule.level, rule: place, layer: origin.layer, isGlob: rule.isGlob)
        if rule.isPrefix {
          outcome.specificity = rule.name.folded.utf8.count
          outcome.length = rule.name.wireBytes.count
        } else if rule.isGlob {
          outcome.specificity = 0
        }
        return RuleTable.Item(name: rule.name, isPrefix: rule.isPrefix, outcome: outcome)
      }
      return NamedRules(items, foldsCase: resource.foldsCase, fallback: fallback == .allow ? .write : .deny)
    }
    func scalar(_ resource: RuleResource) -> RuleTable.Outcome? {
      origins.firstIndex { $0.rule.resource == resource }.map { .init(level: origins[$0].rule.level, rule: $0) }
    }
    agents = table(.agent)
    events = table(.event)
    identities = table(.identity)
    intentions = table(.intention)
    keys = table(.key)
    nodes = table(.node)
    queries = table(.query)
    services = table(.service)
    sessions = table(.session)
    acl = scalar(.acl)
    keyring = scalar(.keyring)
    mesh = scalar(.mesh)
    `operator` = scalar(.operator)
    peering = scalar(.peering)
    isUnlimited = Self.grantsEverything(origins)
    // A token that may write a node may also remove everything registered on it.
    let grantsAny = origins.contains {
      $0.rule.resource.isNamespaced ? $0.rule.level != .deny : $0.rule.resource == .node && $0.rule.level == .write
    }
    reachesPartition = origins.contains {
      [.node, .mesh, .peering, .operator].contains($0.rule.resource) && $0.rule.level != .deny
    }
    let isMember = isOwnScope || grantsAny || fallback == .allow || rules.namespaceLevel == .read
    namespaceAccess = rules.namespaceLevel == .write ? .owner : isMember ? .member : .outsider
  }

  func `in`(_ scope: Scope) -> CompiledRules {
    scope.isDefault ? self : others?.rules(in: scope, fallback: fallback) ?? self
  }

  /// Whether the rules grant write access to everything, without exceptions.
  private static func grantsEverything(_ origins: [RuleOrigin]) -> Bool {
    if origins.contains(where: { $0.rule.level != .write }) { return false }
    let scalars = RuleResource.scalars.filter { $0 != .mesh && $0 != .peering }
    let named = RuleResource.named.filter { $0 != .identity } + [.intention]
    return scalars.allSatisfy { resource in origins.contains { $0.rule.resource == resource } }
      && named.allSatisfy { resource in
        origins.contains { $0.rule.resource == resource && $0.rule.isPrefix && $0.rule.name.isEmpty }
      }
  }

  // MARK: Decisions

  package func allows(_ permission: Permission) -> Bool {
    switch permission {
    case .keyRead(let key): grants(keys, key, .read)
    case .keyList(let key): grants(keys, key, .list)
    case .keyWrite(let key): grants(keys, key, .write)
    case .keyWritePrefix(let prefix): grantsAll(keys, under: prefix, .write)
    case .nodeRead(let name): grants(nodes, name, .read)
    case .nodeWrite(let name): grants(nodes, name, .write)
    case .nodeReadAll: grantsAll(nodes, under: "", .read)
    case .serviceRead(let name): grants(services, name, .read)
    case .serviceWrite(let name): grants(services, name, .write)
    case .serviceReadAll: grantsAll(services, under: "", .read)
    case .serviceWriteAny: grantsAny(services, .write)
    case .intentionRead("*"): grantsAny(intentions, .read)
    case .intentionWrite("*"): grantsAll(intentions, under: "", .write)
    case .intentionRead(let name): grants(intentions, name, .read)
    case .intentionWrite(let name): grants(intentions, name, .write)
    case .sessionRead(let name): grants(sessions, name, .read)
    case .sessionWrite(let name): grants(sessions, name, .write)
    case .agentRead(let name): grants(agents, name, .read)
    case .agentWrite(let name): grants(agents, name, .write)
    case .eventRead(let name): grants(events, name, .read)
    case .eventWrite(let name): grants(events, name, .write)
    case .queryRead(let name): grants(queries, name, .read)
    case .queryWrite(let name): grants(queries, name, .write)
    case .identityRead(let name): grants(identities, name, .read)
    case .identityWrite(let name): grants(identities, name, .write)
    case .operatorRead: grants(`operator`, .read)
    case .operatorWrite: grants(`operator`, .write)
    case .meshRead: grants(mesh ?? `operator`, .read)
    case .meshWrite: grants(mesh ?? `operator`, .write)
    case .peeringRead: grants(peering ?? `operator`, .read)
    case .peeringWrite: grants(peering ?? `operator`, .write)
    case .keyringRead: grants(keyring, .read)
    case .keyringWrite: grants(keyring, .write)
    // Write access to ACLs implies all permissions: the default policy never grants it.
    case .aclRead: acl?.level.grants(.read) ?? false
    case .aclWrite: acl?.level.grants(.write) ?? false
    case .open: true
    }
  }

  /// Whether all keys with this prefix may be read, or none; nil if it depends on the key.
  package func allowsReadingKeys(under prefix: String) -> Bool? {
    keys.written.verdict(under: prefix) { grants($0, .read) }
  }

  /// Whether the intentions of all destinations may be read.
  var allowsReadingAllIntentions: Bool { grantsAll(intentions, under: "", .read) }

  private func grants(_ outcome: RuleTable.Outcome?, _ level: AccessLevel) -> Bool {
    outcome?.level.grants(level) ?? (fallback == .allow)
  }

  private func grants(_ rules: NamedRules, _ name: String, _ level: AccessLevel) -> Bool {
    (level == .read && rules.areAllReadable) || grants(rules.outcome(for: name), level)
  }

  /// Whether the level is granted for all names with this prefix.
  private func grantsAll(_ rules: NamedRules, under prefix: String, _ level: AccessLevel) -> Bool {
    grants(rules.written.outcome(covering: prefix), level)
      && rules.written.outcomes(under: prefix).allSatisfy { $0.level.grants(level) }
  }

  private func grantsAny(_ rules: NamedRules, _ level: AccessLevel) -> Bool {
    rules.written.outcomes(under: "").contains { $0.level.grants(level) }
      || grants(rules.written.outcome(covering: ""), level)
  }

  // MARK: Explanations

  /// The rule that decides about a permission. For permissions on many names, the rule for their common prefix.
  package func reason(for permission: Permission) -> Reason {
    guard let outcome = outcome(for: permission) else { return .fallback }
    return .rule(origins[outcome.rule])
  }

  /// The first rule under `prefix` that does not grant `level`, or else the rule for the whole prefix.
  private func refusing(_ rules: NamedRules, under prefix: String, _ level: AccessLevel) -> RuleTable.Outcome? {
    rules.written.outcomes(under: prefix).first { !$0.level.grants(level) }
      ?? rules.written.outcome(covering: prefix)
  }

  private func outcome(for permission: Permission) -> RuleTable.Outcome? {
    switch permission {
    case .keyWritePrefix(let prefix):
      refusing(keys, under: prefix, .write)
    case .nodeReadAll: refusing(nodes, under: "", .read)
    case .serviceReadAll: refusing(services, under: "", .read)
    case .serviceWriteAny: services.written.outcomes(under: "").first { $0.level.grants(.write) }
    case .open: nil
    default:
      switch permission.target.resource {
      case .acl: acl
      case .agent: agents.outcome(for: permission.target.name ?? "")
      case .event: events.outcome(for: permission.target.name ?? "")
      case .identity: identities.outcome(for: permission.target.name ?? "")
      case .intention: intentions.outcome(for: permission.target.name ?? "")
      case .key: keys.outcome(for: permission.target.name ?? "")
      case .keyring: keyring
      case .mesh: mesh ?? `operator`
      case .node: nodes.outcome(for: permission.target.name ?? "")
      case .operator: `operator`
      case .peering: peering ?? `operator`
      case .query: queries.outcome(for: permission.target.name ?? "")
      case .service: services.outcome(for: permission.target.name ?? "")
      case .session: sessions.outcome(for: permission.target.name ?? "")
      }
    }
  }
}
