import Model
import ProconsulMeshRules

/// The changes that make this datacenter's config entries equal to the primary's. A pure core.
///
/// Compares the current states of both sides, regardless of earlier changes.
struct ConfigEntryReplicationPlan: Equatable {
  /// In an order in which most succeed: dependencies are written first and deleted last.
  private(set) var changes: [ConfigEntryRequest] = []

  /// The intentions that this datacenter has now, by the key of their entry.
  private var localIntentions: [Key: ServiceIntentions] = [:]

  /// The replicated kinds, dependencies first.
  static let kinds =
    dependencyOrder + ConfigEntryKind.allCases.filter { !dependencyOrder.contains($0) && !$0.traits.isServerManaged }

  /// Kinds that are not listed are written last.
  private static let dependencyOrder: [ConfigEntryKind] = [
    .mesh, .proxyDefaults, .samenessGroup, .serviceDefaults, .serviceResolver, .serviceSplitter, .serviceRouter,
    .jwtProvider,
    .serviceIntentions, .ingressGateway, .terminatingGateway, .exportedServices, .inlineCertificate,
    .fileSystemCertificate, .apiGateway, .httpRoute, .tcpRoute,
  ]

  init(local: [ConfigEntry], primary: [ConfigEntry], datacenter: String) {
    var remaining = Dictionary(local.map { (Key($0), $0) }, uniquingKeysWith: { first, _ in first })
    var writes: [ConfigEntry] = []
    for entry in primary where Self.kinds.contains(entry.kind) {
      let known = remaining.removeValue(forKey: Key(entry))
      if known?.contentHash != entry.contentHash { writes.append(entry) }
    }
    let deletions = remaining.values.filter { Self.kinds.contains($0.kind) }.sorted { !Key($0).precedes(Key($1)) }
    changes = deletions.map { ConfigEntryRequest(.delete, $0) }
    changes += writes.sorted { Key($0).precedes(Key($1)) }.map { ConfigEntryRequest(.upsert, $0) }
    for place in changes.indices { changes[place].datacenter = datacenter }
    for entry in local { localIntentions[Key(entry)] = entry.as(ServiceIntentions.self) }
  }

  /// Removes the changes of intentions that have IDs, and returns them as commands that releases before 1.9 apply.
  mutating func takeLegacyIntentions() -> [IntentionRequest] {
    var before: [Intention] = []
    var after: [Intention] = []
    let datacenter = changes.first?.datacenter ?? ""
    changes.removeAll { [localIntentions] change in
      guard let entry = change.entry.as(ServiceIntentions.self), entry.isLegacy else { return false }
      let old = localIntentions[Key(change.entry)]
      guard old?.isLegacy != false else { return false }
      before += old?.intentions ?? []
      if change.op != ConfigEntryOp.delete.rawValue { after += entry.intentions }
      return true
    }
    return LegacyIntentionPlan(from: before, to: after, datacenter: datacenter).requests
  }

  private struct Key: Hashable {
    let kind: ConfigEntryKind
    let name: String

    init(_ entry: ConfigEntry) {
      kind = entry.kind
      name = entry.record.key.folded
    }

    func precedes(_ other: Key) -> Bool {
      let places = [self, other].map { ConfigEntryReplicationPlan.kinds.firstIndex(of: $0.kind) ?? .max }
      return places[0] == places[1] ? bytewiseLess(name, other.name) : places[0] < places[1]
    }
  }
}

extension ConfigEntry {
  /// Other servers may compute different hashes, so both sides are hashed here.
  var contentHash: UInt64 { hashed().record.common.hash }
}
