import Model

/// Which resource of one kind stands for which config entry, and which entries have lost theirs. Pure.
struct EntryPlan {
  /// `namespace/name` of the resource, in the metadata of its entry.
  static let resourceKey = "k8s-resource"

  /// - `index`: of the stored entry; 0 if there is none.
  private(set) var writes: [(resource: CustomResource, entry: ConfigEntry, index: UInt64)] = []
  private(set) var refusals: [(resource: CustomResource, status: SyncStatus)] = []
  private(set) var orphans: [ConfigEntry] = []

  init(resources: [CustomResource], stored: [ConfigEntry], cluster: String) {
    let storedByName = Dictionary(stored.map { ($0.claimedName, $0) }) { first, _ in first }
    let claims = Dictionary(grouping: resources) { $0.entryName.folded }
    orphans = stored.filter { $0.record.meta[.cluster] == cluster && claims[$0.claimedName] == nil }
    for (name, claimants) in claims {
      let present = storedByName[name]
      // The resource that has written the entry keeps it, and else the oldest gets it.
      let ordered = claimants.sorted { ($0.createdAt, $0.uid) < ($1.createdAt, $1.uid) }
      let owner = ordered.first { $0.key == present?.record.meta[Self.resourceKey] } ?? ordered[0]
      for other in ordered where other.uid != owner.uid {
        refuse(other, "DuplicateResource", "\(owner.key) already defines this entry; merge the two")
      }
      plan(owner, over: present, cluster: cluster)
    }
  }

  private mutating func plan(_ resource: CustomResource, over present: ConfigEntry?, cluster: String) {
    if let present, present.record.meta[.cluster] != cluster, !resource.migrates {
      return refuse(
        resource, "ExternallyManagedConfigError",
        "the entry was not written from this cluster; to replace it, annotate \(Annotations.prefix)migrate-entry=true")
    }
    switch resource.entry {
    case .failure(let problem): refuse(resource, "InvalidSpec", problem.description)
    case .success(var entry):
      entry.record.common.meta[MetaKey.externalSource.rawValue] = "kubernetes"
      entry.record.common.meta[MetaKey.cluster.rawValue] = cluster
      entry.record.common.meta[Self.resourceKey] = resource.key
      writes.append((resource, entry, present?.modifyIndex ?? 0))
    }
  }

  private mutating func refuse(_ resource: CustomResource, _ reason: String, _ message: String) {
    refusals.append((resource, SyncStatus(reason: reason, message: message, generation: resource.generation)))
  }
}

extension ConfigEntry {
  fileprivate var claimedName: ServiceName { ServiceName(name, in: scope).folded }
}
