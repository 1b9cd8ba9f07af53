import Model

/// Binds routes and certificates to the listeners of API gateways, and reports the result in their statuses.
///
/// The result only depends on the current entries: once the changes are applied, there are no further ones. Servers write bound
/// gateways; users write the other entries.
package enum APIGatewayBinding {
  /// Whether entries of this kind affect the binding.
  package static func isConcerned(by kind: ConfigEntryKind) -> Bool {
    switch kind {
    case .apiGateway, .boundAPIGateway, .httpRoute, .tcpRoute, .inlineCertificate, .fileSystemCertificate: true
    case .serviceDefaults, .proxyDefaults, .serviceRouter, .serviceSplitter, .serviceResolver: true
    default: false
    }
  }

  /// The changes that bring bound gateways and statuses up to date.
  ///
  /// - Parameters:
  ///   - datacenter: the datacenter of the entries.
  ///   - now: the time of new conditions.
  package static func changes(
    in source: some ConfigEntrySource, datacenter: String, now: Timestamp
  ) -> [ConfigEntryChange] {
    var binding = GatewayBinding(source, datacenter: datacenter)
    for route in source.entries(HTTPRoute.self) { binding.bind(route) }
    for route in source.entries(TCPRoute.self) { binding.bind(route) }
    var changes = source.entries(BoundAPIGateway.self)
      .filter { source.entry(APIGateway.self, $0.name) == nil }
      .map { ConfigEntryChange.delete(.boundAPIGateway, name: $0.name) }
    for gateway in binding.gateways {
      changes += put(gateway, binding.conditions(of: gateway), now: now)
      let bound = binding.boundGateway(gateway)
      if source.entry(BoundAPIGateway.self, gateway.name) != bound { changes.append(.put(ConfigEntry(bound))) }
    }
    for (route, conditions) in binding.routes { changes += put(route, conditions, now: now) }
    return changes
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
      return [condition.type, resource.kind, resource.name, resource.sectionName]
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
