package import Model

/// Binds routes and certificates to the listeners of API gateways, and reports the result in their statuses.
///
/// The result only depends on the current entries: once the changes are applied, there are no further ones. Servers write bound
/// gateways; users write the other entries.
///
/// A value remembers what it has bound, and looks only at the routes and gateways that a change can affect.
package struct APIGatewayBinding: Sendable {
  private let datacenter: String
  /// The routes and gateways to look at; nil for all. One with a change stays here until the change is seen to be applied.
  private var outdated: Set<EntryName>?
  private var dependencies = EntryDependencies()
  /// By gateway, then by route.
  private var attachments: [EntryName: [EntryName: [Attachment]]] = [:]
  /// The gateways under which each route is in `attachments`.
  private var parents: [EntryName: [EntryName]] = [:]

  /// - Parameter datacenter: the datacenter of the entries.
  package init(datacenter: String) { self.datacenter = datacenter }

  /// Notes that an entry may have been written or deleted since the last call of `changes`.
  package mutating func entryChanged(_ kind: ConfigEntryKind, _ name: ServiceName) {
    outdated?.formUnion(dependencies.dependents(of: EntryName(kind, name)))
    switch kind {
    case .httpRoute, .tcpRoute: outdated?.insert(EntryName(kind, name))
    case .apiGateway, .boundAPIGateway: outdated?.insert(EntryName(.apiGateway, name))
    default: break
    }
  }

  /// The changes that bring bound gateways and statuses up to date.
  ///
  /// - Parameter now: the time of new conditions.
  package mutating func changes(in source: some ConfigEntrySource, now: Timestamp) -> [ConfigEntryChange] {
    let names = outdated ?? Set(source.allScopes.flatMap { Self.routesAndGateways(in: source.in($0)) })
    var gateways = names.filter { $0.kind == .apiGateway }
    let ofRoutes = names.subtracting(gateways).sorted().flatMap {
      bind(route: $0, in: source.in($0.scope), &gateways, now: now)
    }
    let changes = gateways.sorted().flatMap { bind(gateway: $0, in: source.in($0.scope), now: now) } + ofRoutes
    outdated = Set(
      changes.map { EntryName($0.kind == .boundAPIGateway ? .apiGateway : $0.kind, ServiceName($0.name, in: $0.scope)) }
    )
    return changes
  }

  /// The same, computed from all entries.
  package static func changes(
    in source: some ConfigEntrySource, datacenter: String, now: Timestamp
  ) -> [ConfigEntryChange] {
    var binding = APIGatewayBinding(datacenter: datacenter)
    return binding.changes(in: source, now: now)
  }

  private static func routesAndGateways(in source: some ConfigEntrySource) -> Set<EntryName> {
    let gateways = source.entries(APIGateway.self).map(\.service) + source.entries(BoundAPIGateway.self).map(\.service)
    return Set(gateways.map { EntryName(.apiGateway, $0) })
      .union(source.entries(HTTPRoute.self).map { EntryName(.httpRoute, $0.service) })
      .union(source.entries(TCPRoute.self).map { EntryName(.tcpRoute, $0.service) })
  }

  /// - Parameter gateways: receives those on which the route's attachments have changed.
  private mutating func bind(
    route name: EntryName, in source: some ConfigEntrySource, _ gateways: inout Set<EntryName>, now: Timestamp
  ) -> [ConfigEntryChange] {
    let recorded = RecordedEntries(source)
    let route: (any GatewayRoute)? =
      name.kind == .httpRoute ? source.entry(HTTPRoute.self, name.name) : source.entry(TCPRoute.self, name.name)
    let binding = route.map { RouteBinding($0, in: recorded, datacenter: datacenter) }
    dependencies.set(recorded.names, for: name)
    let attached = binding?.attachments ?? [:]
    for gateway in (parents[name] ?? []) + attached.keys where attachments[gateway]?[name] != attached[gateway] {
      attachments[gateway, default: [:]][name] = attached[gateway]
      if attachments[gateway]?.isEmpty == true { attachments[gateway] = nil }
      gateways.insert(gateway)
    }
    parents[name] = attached.isEmpty ? nil : Array(attached.keys)
    guard let route, let binding else { return [] }
    return Self.put(route, binding.conditions, now: now)
  }

  private mutating func bind(
    gateway name: EntryName, in source: some ConfigEntrySource, now: Timestamp
  ) -> [ConfigEntryChange] {
    let recorded = RecordedEntries(source)
    defer { dependencies.set(recorded.names, for: name) }
    let former = source.entry(BoundAPIGateway.self, name.name)
    guard let gateway = source.entry(APIGateway.self, name.name) else {
      return former.map { [.delete(.boundAPIGateway, name: $0.name, in: $0.scope)] } ?? []
    }
    let attached = (attachments[name] ?? [:]).sorted { $0.key < $1.key }.flatMap(\.value)
    let binding = GatewayBinding(gateway, attached, in: recorded)
    let bound = binding.boundGateway
    return Self.put(gateway, binding.conditions, now: now) + (bound == former ? [] : [.put(ConfigEntry(bound))])
  }

  /// The change that updates an entry's conditions; nil if they are up to date.
  private static func put(
    _ entry: any StatusRecord, _ conditions: [GatewayCondition], now: Timestamp
  ) -> [ConfigEntryChange] {
    var entry = entry
    let former = entry.status.conditions
    let updated = conditions.sorted { $0.precedes($1) }.map { condition in
      var condition = condition
      condition.lastTransitionTime = former.first { $0.hasSameState(as: condition) }?.lastTransitionTime ?? now
      return condition
    }
    guard updated != former else { return [] }
    entry.status.conditions = updated
    return [.put(ConfigEntry(entry))]
  }
}

extension ConfigEntry {
  /// The user's entry with its previous status, which users cannot write.
  package func keepingStatus(of former: ConfigEntry?) -> ConfigEntry {
    guard var record = record as? any StatusRecord else { return self }
    record.status = (former?.record as? any StatusRecord)?.status ?? GatewayStatus()
    return ConfigEntry(record)
  }
}

extension GatewayCondition {
  /// - Parameter resource: the subject of the condition; nil for the entry itself.
  init(_ type: String, _ holds: Bool, _ reason: String, _ message: String, _ resource: ResourceReference? = nil) {
    self.init()
    self.type = type
    status = holds ? "True" : "False"
    self.reason = reason
    self.message = message
    self.resource = resource ?? ResourceReference()
  }

  /// Whether two conditions differ only in their time.
  fileprivate func hasSameState(as other: GatewayCondition) -> Bool {
    var copy = self
    copy.lastTransitionTime = other.lastTransitionTime
    return copy == other
  }

  /// The order of conditions in the API.
  fileprivate func precedes(_ other: GatewayCondition) -> Bool {
    func key(_ condition: GatewayCondition) -> [String] {
      let resource = condition.resource ?? ResourceReference()
      return [condition.type, resource.kind, resource.namespace, resource.name, resource.sectionName]
    }
    return key(self).lexicographicallyPrecedes(key(other), by: bytewiseLess)
  }
}

extension ResourceReference {
  init(_ kind: ConfigEntryKind, _ name: String, section: String = "") {
    self.init()
    self.kind = kind.rawValue
    self.name = name
    sectionName = section
  }
}
