import Model

/// A permission that a token has used, expressed as the rule that is needed to grant it.
package struct PermissionUse: Record, Hashable {
  /// Which names the use covers.
  package enum Extent: String, FieldChoice {
    case exact = ""
    case prefix
    /// Any one name is sufficient.
    case any
  }

  // These fields are strings, so that a release can skip values that it does not know.
  private var resourceName = ""
  private var access = ""
  private var scopeName = ""
  var extent = Extent.exact
  var name = ""

  package init() {}

  package init(_ resource: RuleResource, _ level: AccessLevel, _ extent: Extent, _ name: String, in scope: Scope) {
    resourceName = resource.rawValue
    access = level.rawValue
    self.extent = extent
    self.name = name
    let home = resource.isOfDatacenter ? .default : resource.isNamespaced ? scope : scope.defaultNamespace
    scopeName = home.isDefault ? "" : home.description
  }

  /// Returns nil for a permission that needs no rule.
  package init?(_ permission: Permission, in scope: Scope) {
    let (resource, level, name) = permission.target
    switch permission {
    case .open: return nil
    case .keyWritePrefix(let prefix): self.init(resource, level, .prefix, prefix, in: scope)
    case .nodeReadAll, .serviceReadAll, .intentionWrite("*"): self.init(resource, level, .prefix, "", in: scope)
    case .serviceWriteAny, .intentionRead("*"): self.init(resource, level, .any, "", in: scope)
    default: self.init(resource, level, .exact, name ?? "", in: scope)
    }
  }

  var resource: RuleResource? { RuleResource(rawValue: resourceName) }
  var level: AccessLevel { AccessLevel(rawValue: access) ?? .deny }
  var scope: Scope { scopeName.isEmpty ? .default : Scope(described: scopeName) }
  /// The approximate stored size in bytes.
  package var size: Int { name.utf8.count + scopeName.utf8.count + 64 }

  /// The corresponding permission; nil if no request needs one like it. Reading a key prefix also has no `Permission`.
  private var permission: Permission? {
    switch (resource, level, extent) {
    case (.key, .write, .prefix): .keyWritePrefix(name)
    case (.node, .read, .prefix) where name.isEmpty: .nodeReadAll
    case (.service, .read, .prefix) where name.isEmpty: .serviceReadAll
    case (.intention, .write, .prefix) where name.isEmpty: .intentionWrite("*")
    case (.service, .write, .any): .serviceWriteAny
    case (.intention, .read, .any): .intentionRead("*")
    case (_, _, .exact): try? Permission(resource: resourceName, access: access, name: name)
    default: nil
    }
  }

  /// The key and its namespace, if the use covers a single key.
  package var singleKey: (name: String, scope: Scope)? { resource == .key && extent == .exact ? (name, scope) : nil }

  /// The service, if the use covers a single service at the given level.
  package func singleService(at wanted: AccessLevel) -> ServiceName? {
    resource == .service && extent == .exact && level == wanted ? ServiceName(name, in: scope) : nil
  }

  /// The part of a key that precedes a UUID path segment. Semaphores and `consul exec` name keys after their session,
  /// whose ID differs on every run.
  var folderOfGeneratedName: String? {
    guard resource == .key else { return nil }
    let parts = name.wireBytes.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    guard let place = parts.firstIndex(where: { Identifier.isValid(String(wire: Array($0))) }), place > 0 else {
      return nil
    }
    return String(wire: parts[..<place].flatMap { $0 + "/".utf8 })
  }

  private var readsKeyPrefix: Bool { resource == .key && level == .read && extent == .prefix }

  func isGranted(by authorizer: PolicyAuthorizer) -> Bool {
    let rules = authorizer.rules(in: scope)
    if readsKeyPrefix { return rules.allowsReadingKeys(under: name) == true }
    return permission.map { rules.isUnlimited || rules.allows($0) } ?? false
  }

  func reason(in authorizer: PolicyAuthorizer) -> CompiledRules.Reason {
    authorizer.rules(in: scope).reason(for: readsKeyPrefix ? .keyRead(name) : permission ?? .open)
  }

  /// Whether both uses have the same resource type and namespace.
  func isSameKind(as other: PermissionUse) -> Bool {
    (resourceName, scopeName) == (other.resourceName, other.scopeName)
  }

  /// The same use, widened to a prefix of its name.
  func widened(to prefix: String) -> PermissionUse {
    var use = self
    use.extent = .prefix
    use.name = prefix
    return use
  }

  /// Compares names bytewise, because canonically equivalent Unicode strings are different names.
  package static func == (a: PermissionUse, b: PermissionUse) -> Bool {
    a.name.utf8.elementsEqual(b.name.utf8)
      && (a.resourceName, a.access, a.scopeName, a.extent) == (b.resourceName, b.access, b.scopeName, b.extent)
  }

  /// Orders by namespace, resource and name. A prefix precedes all uses that it covers.
  static func precedes(_ a: PermissionUse, _ b: PermissionUse) -> Bool {
    if (a.scopeName, a.resourceName) != (b.scopeName, b.resourceName) {
      return (a.scopeName, a.resourceName) < (b.scopeName, b.resourceName)
    }
    if !a.name.utf8.elementsEqual(b.name.utf8) { return bytewiseLess(a.name, b.name) }
    return (b.extent.rawValue, b.access) < (a.extent.rawValue, a.access)
  }

  package static let schema = Schema<PermissionUse>("PermissionUse") {
    $0.field("Resource", \.resourceName)
    $0.field("Access", \.access)
    $0.field("Name", \.name, .omitEmptyOnWire)
    $0.field("Extent", \.extent, .omitEmptyOnWire)
    $0.field("Scope", \.scopeName, .omitEmptyOnWire)
  }
}

extension [PermissionUse] {
  /// The uses in sorted order, without those that another use covers.
  package func minimal() -> [PermissionUse] {
    var kept: [PermissionUse] = []
    // The prefixes of the current name, shortest first.
    var prefixes: [PermissionUse] = []
    for use in Set(self).sorted(by: PermissionUse.precedes) {
      prefixes.removeAll { !$0.isSameKind(as: use) || !use.name.wireBytes.starts(with: $0.name.wireBytes) }
      if prefixes.contains(where: { $0.level.grants(use.level) }) { continue }
      if let last = kept.last, last.isSameKind(as: use), last.extent == use.extent,
        last.name.utf8.elementsEqual(use.name.utf8)
      {
        // For `read` and `list`, the sort order puts the lower level first.
        if !last.level.grants(use.level) { kept[kept.count - 1] = use }
        continue
      }
      kept.append(use)
      if use.extent == .prefix { prefixes.append(use) }
    }
    return kept
  }

  /// Widens keys to their parent prefixes, and reads of nodes to all nodes, wherever the token has the wider permission
  /// too.
  ///
  /// - Parameter keyDepth: the number of slashes in those prefixes; nil widens only keys with generated names.
  package func widened(keyDepth: Int?, toAllNodes: Bool, within authorizer: PolicyAuthorizer) -> [PermissionUse] {
    var verdicts: [PermissionUse: Bool] = [:]
    func ifGranted(_ wider: PermissionUse?) -> PermissionUse? {
      guard let wider else { return nil }
      let isGranted = verdicts[wider] ?? wider.isGranted(by: authorizer)
      verdicts[wider] = isGranted
      return isGranted ? wider : nil
    }
    return map { use in
      let use = ifGranted(use.folderOfGeneratedName.map(use.widened)) ?? use
      var wider: PermissionUse?
      if use.resource == .key, let keyDepth {
        let parts = use.name.wireBytes.split(
          separator: UInt8(ascii: "/"), maxSplits: keyDepth, omittingEmptySubsequences: false)
        if parts.count > keyDepth { wider = use.widened(to: String(wire: parts.dropLast().flatMap { $0 + "/".utf8 })) }
      } else if use.resource == .node, toAllNodes {
        wider = use.widened(to: "")
      }
      return ifGranted(wider) ?? use
    }.minimal()
  }
}
