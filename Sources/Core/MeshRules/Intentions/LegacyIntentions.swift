package import Model

// Releases before 1.9 stored intentions in their own table, identified by id. Here such an intention is a source in the entry
// of its destination. It keeps its id, metadata and times for the legacy endpoints.

extension SourceIntention {
  /// - Throws: `ConfigEntryError` if a config entry cannot represent it. The entry itself is validated separately.
  init(legacy intention: Intention) throws(ConfigEntryError) {
    try intention.requireOneNamespace()
    self.init(intention)
    legacyID = intention.id
    legacyMeta = intention.meta
    legacyCreateTime = intention.createdAt
    legacyUpdateTime = intention.updatedAt
  }
}

extension Intention {
  /// Without its namespace, an intention would apply to the wrong services.
  fileprivate func requireOneNamespace() throws(ConfigEntryError) {
    let isLocal =
      Self.isDefault(sourceNS, sourceName) && Self.isDefault(destinationNS, destinationName)
      && [sourcePartition, destinationPartition].allSatisfy { $0.isEmpty || $0 == "default" }
    guard isLocal else {
      throw ConfigEntryError(
        "intention \(id.goQuoted) uses a namespace other than \"default\", which is not supported: "
          + "\(sourceNS)/\(sourceName) => \(destinationNS)/\(destinationName)")
    }
  }

  /// With a single namespace, any service of any namespace means any service.
  private static func isDefault(_ namespace: String, _ name: String) -> Bool {
    ["", "default"].contains(namespace) || (namespace == anyService && name == anyService)
  }
}

extension ServiceIntentions {
  /// The entries for a whole table of legacy intentions, sorted by destination.
  ///
  /// - Parameter existing: the entry of a destination, into which its intentions are merged.
  /// - Returns: only the entries that need a change.
  /// - Throws: `ConfigEntryError` if any intention cannot be converted: the missing one might deny access.
  package static func converted(
    _ intentions: [Intention], existing: (String) -> ServiceIntentions? = { _ in nil }
  ) throws(ConfigEntryError) -> [ServiceIntentions] {
    var entries: [ServiceIntentions] = []
    for (_, group) in Dictionary(grouping: intentions, by: \.destinationName.folded).sorted(by: { $0.key < $1.key }) {
      let group = group.sorted { ($0.createIndex, $0.id) < ($1.createIndex, $1.id) }
      guard let destination = group.first?.destinationName else { continue }
      do throws(ConfigEntryError) {
        let entry = try converted(group, destination: destination, entry: existing(destination))
        if let entry { entries.append(entry) }
      } catch {
        throw ConfigEntryError(
          "intentions of an older release with the destination \(destination.goQuoted) cannot be converted "
            + "to a service-intentions entry: \(error)")
      }
    }
    return entries
  }

  /// Merges legacy intentions into the entry of their destination.
  ///
  /// - Parameters:
  ///   - intentions: the legacy intentions for `destination`.
  ///   - entry: the existing entry. Its sources take precedence: a migration had already begun.
  /// - Returns: nil if the entry needs no change.
  /// - Throws: `ConfigEntryError` if no valid entry can represent the intentions.
  package static func converted(
    _ intentions: [Intention], destination: String, entry: ServiceIntentions?
  ) throws(ConfigEntryError) -> ServiceIntentions? {
    var converted = entry ?? ServiceIntentions(name: destination)
    let known = Set(converted.sources.filter(\.isLocal).map(\.name.folded))
    let missing = intentions.filter { !known.contains($0.sourceName.folded) }
    guard !missing.isEmpty else { return nil }
    for intention in missing {
      converted.sources.append(try SourceIntention(legacy: intention))
      converted.common.modifyIndex = max(converted.common.modifyIndex, intention.modifyIndex)
    }
    if entry == nil { converted.common.createIndex = missing.map(\.createIndex).min() ?? 0 }
    return try ConfigEntry(converted.validated()).hashed().as(ServiceIntentions.self)
  }
}

extension IntentionChange {
  /// One change of a config entry with intentions.
  package struct Step: Sendable, Equatable {
    package var op: IntentionOp
    package var mutation: IntentionMutation
  }

  /// The entry changes for a command of releases before 1.9, in order, to be applied atomically.
  ///
  /// - Parameters:
  ///   - old: the existing intention with this id.
  ///   - entry: the entry of the destination.
  /// - Throws: `ConfigEntryError` if a config entry cannot represent the intention, or if it exists with another id.
  package static func steps(
    _ op: IntentionOp, legacy intention: Intention, replacing old: Intention?, entry: ServiceIntentions?
  ) throws(ConfigEntryError) -> [Step] {
    let deletion = Step(op: .delete, id: intention.id, destination: "", value: nil)
    switch op {
    case .deleteAll: return []
    case .delete: return old == nil ? [] : [deletion]
    case .create, .update, .upsert: break
    }
    let other = entry?.intention {
      $0.isLocal && $0.name.isSameName(as: intention.sourceName) && $0.legacyID != intention.id
    }
    if let other {
      throw ConfigEntryError(
        "duplicate intention found: \(other.sourceName) => \(other.destinationName) (ID: \(other.id))")
    }
    var source = try SourceIntention(legacy: intention)
    // Updates do not include it.
    if intention.createdAt.isUnset { source.legacyCreateTime = old?.createdAt ?? intention.updatedAt }
    let destination = intention.destinationName
    guard let old else { return [Step(op: .create, id: "", destination: destination, value: source)] }
    if old.destinationName.isSameName(as: destination) {
      return [Step(op: .update, id: old.id, destination: destination, value: source)]
    }
    return [deletion, Step(op: .create, id: "", destination: destination, value: source)]
  }
}

extension IntentionChange.Step {
  fileprivate init(op: IntentionOp, id: String, destination: String, value: SourceIntention?) {
    self.op = op
    mutation = IntentionMutation()
    mutation.id = id
    mutation.destination = ServiceName(destination)
    mutation.source = ServiceName(value?.name ?? "")
    mutation.value = value
  }
}

extension SourceIntention {
  /// Whether it is for services of this cluster, the only ones that older releases support.
  fileprivate var isLocal: Bool { peer.isEmpty && samenessGroup.isEmpty }
}
