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
  let api: KubernetesAPI
  let logger: Logger
  /// By the uid of the resource. Servers normalise entries, so their indexes tell of changes better than their contents.
  private var written: [String: Written] = [:]
  /// Entries are read from the datacenter where they are written. A secondary datacenter receives them later, and with
  /// different indexes.
  private var source = QueryOptions()

  init(
    _ kind: CustomResourceKind, cluster: String, placement: Placement, client: ConsulClient, api: KubernetesAPI,
    logger: Logger
  ) {
    self.kind = kind
    self.cluster = cluster
    self.placement = placement
    self.client = client
    self.api = api
    self.logger = logger
  }

  /// - Throws: also if the servers have refused something, which a change of another entry may fix.
  mutating func reconcile(_ all: [CustomResource]) async throws {
    // The resource needs no finalizer, because an entry without a resource is deleted anyway.
    for resource in all { try await resource.release?.carryOut(at: path(of: resource), api) }
    let resources = all.filter { $0.release == nil }
    if placement.hasEntriesInPrimary, source.datacenter == nil {
      source.datacenter = try await client.agent.describe().member("Config").text("PrimaryDatacenter")
    }
    let stored = try await placement.client(client, in: placement.home.allNamespaces).configEntries.list(
      kind.entryKind.rawValue, source)
    let plan = EntryPlan(resources: resources, stored: stored, cluster: cluster)
    let uids = Set(resources.map(\.uid))
    written = written.filter { uids.contains($0.key) }
    var refusal: ObjectProblem?
    for (resource, entry, index) in plan.writes {
      var status = SyncStatus(generation: resource.generation)
      do {
        try await write(entry, of: resource, over: index)
      } catch ClientError.unexpectedStatus(_, let reason) {
        status.reason = "ConsulAgentError"
        status.message = reason
        refusal = ObjectProblem("\(resource.key): \(reason)")
      }
      try await publish(status, of: resource)
    }
    for (resource, status) in plan.refusals { try await publish(status, of: resource) }
    for entry in plan.orphans {
      do {
        let client = placement.client(client, in: entry.scope)
        _ = try await client.configEntries.delete(entry.kind.rawValue, entry.name, ifIndex: entry.modifyIndex)
        logger.info("deleted a config entry", metadata: ["entry": "\(entry.kind.rawValue)/\(entry.name)"])
      } catch ClientError.unexpectedStatus(_, let reason) {
        refusal = ObjectProblem("deleting \(entry.name): \(reason)")
      }
    }
    if let refusal { throw refusal }
  }

  private mutating func write(_ entry: ConfigEntry, of resource: CustomResource, over index: UInt64) async throws {
    if written[resource.uid] == Written(generation: resource.generation, index: index) { return }
    let scope = resource.entryName.scope
    if index == 0 { try await placement.create([scope], client) }
    let client = placement.client(client, in: scope)
    guard try await client.configEntries.write(entry, ifIndex: index) else {
      throw ObjectProblem("the entry of \(resource.key) was changed meanwhile")
    }
    let stored = try await client.configEntries.read(entry.kind.rawValue, entry.name, source)
    written[resource.uid] = Written(generation: resource.generation, index: stored.modifyIndex)
    logger.info("wrote a config entry", metadata: ["entry": "\(entry.kind.rawValue)/\(entry.name)"])
  }

  private func path(of resource: CustomResource) -> String {
    "\(CustomResourceKind.groupPath)/namespaces/\(resource.namespace)/\(kind.plural)/\(resource.name)"
  }

  private func publish(_ status: SyncStatus, of resource: CustomResource) async throws {
    if status == resource.status { return }
    do {
      try await api.patch(path(of: resource) + "/status", ["status": status.json(at: WallClock.now())])
    } catch let error as ClientError where error.isNotFound {}
  }
}
