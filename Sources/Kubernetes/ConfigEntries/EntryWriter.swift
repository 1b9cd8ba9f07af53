import Basics
import ConsulClient
import Logging
import Model

/// Makes the config entries of one kind equal to their resources, and reports the outcome in the status of each.
struct EntryWriter {
  private struct Written: Equatable {
    let generation: Int64
    let index: UInt64
  }

  let kind: CustomResourceKind
  let cluster: String
  let placement: Placement
  let client: ConsulClient
  let logger: Logger
  /// By the uid of the resource. Servers normalise entries, so their indexes tell of changes better than their contents.
  private var written: [String: Written] = [:]
  /// Entries are read from the datacenter where they are written. A secondary datacenter receives them later, and with
  /// different indexes.
  private var source = QueryOptions()

  init(
    _ kind: CustomResourceKind, cluster: String, placement: Placement, client: ConsulClient, logger: Logger
  ) {
    self.kind = kind
    self.cluster = cluster
    self.placement = placement
    self.client = client
    self.logger = logger
  }

  mutating func reconcile(_ all: [CustomResource], _ round: Round) async throws {
    // The resource needs no finalizer, because an entry without a resource is deleted anyway.
    for resource in all { try await resource.release?.carryOut(for: reference(to: resource), round) }
    let resources = all.filter { $0.release == nil }
    if placement.hasEntriesInPrimary, source.datacenter == nil {
      source.datacenter = try await client.agent.describe().member("Config").text("PrimaryDatacenter")
    }
    let stored = try await placement.client(client, in: placement.home.allNamespaces).configEntries.list(
      kind.entryKind.rawValue, source)
    let plan = EntryPlan(resources: resources, stored: stored, cluster: cluster)
    let uids = Set(resources.map(\.uid))
    written = written.filter { uids.contains($0.key) }
    for (resource, entry, index) in plan.writes {
      let failure = try await round.attempt("write the config entry", for: reference(to: resource)) {
        try await write(entry, of: resource, over: index)
      }.failure
      var status = SyncStatus(generation: resource.generation)
      // A new leader writes every entry again. The stored one stays in effect while it has to wait.
      if failure?.cause == .temporary, index != 0, resource.status == status { continue }
      status.reason = failure?.reason ?? ""
      status.message = failure?.message ?? ""
      try await publish(status, of: resource, round)
    }
    for (resource, status) in plan.refusals { try await publish(status, of: resource, round) }
    for entry in plan.orphans {
      let name = "\(entry.kind.rawValue)/\(entry.name)"
      try await round.attempt("delete the config entry \(name) in the namespace \(entry.scope.namespace)", for: nil) {
        let client = placement.client(client, in: entry.scope)
        _ = try await client.configEntries.delete(entry.kind.rawValue, entry.name, ifIndex: entry.modifyIndex)
        logger.info("deleted a config entry", metadata: ["entry": "\(name)"])
      }
    }
  }

  private mutating func write(_ entry: ConfigEntry, of resource: CustomResource, over index: UInt64) async throws {
    if written[resource.uid] == Written(generation: resource.generation, index: index) { return }
    let scope = resource.entryName.scope
    if index == 0 { try await placement.create(scope, client) }
    let client = placement.client(client, in: scope)
    guard try await client.configEntries.write(entry, ifIndex: index) else {
      throw ClientError.unexpectedStatus(code: 409, body: "the entry was changed meanwhile")
    }
    let stored = try await client.configEntries.read(entry.kind.rawValue, entry.name, source)
    written[resource.uid] = Written(generation: resource.generation, index: stored.modifyIndex)
    logger.info("wrote a config entry", metadata: ["entry": "\(entry.kind.rawValue)/\(entry.name)"])
  }

  private func reference(to resource: CustomResource) -> ObjectReference {
    ObjectReference(kind.objectKind, resource.name, in: resource.namespace, uid: resource.uid)
  }

  private func publish(_ status: SyncStatus, of resource: CustomResource, _ round: Round) async throws {
    if status == resource.status { return }
    try await round.publish(status.json(at: WallClock.now()), of: reference(to: resource))
  }
}
