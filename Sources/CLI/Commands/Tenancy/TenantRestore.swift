import ProconsulSystem
import Basics
import ConsulClient
import Model
import ProconsulACL
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
import ProconsulSubjects

/// Restores one namespace or partition from a snapshot. It writes through the HTTP API, so permissions, quotas and
/// validation apply.
final class TenantRestore {
  private let saved: StateSnapshot
  private let client: ConsulClient
  let console: Console
  /// The number of records that were added, by kind of record.
  private var added: [String: Int] = [:]
  private var failures = 0
  /// The saved ids of the policies and roles whose names now belong to records with other permissions.
  var displaced: Set<String> = []

  init(from file: SnapshotFile, _ invocation: Invocation) async throws {
    do {
      saved = try await RestoredSnapshot { sink in try file.read(sink) }.state.snapshot
    } catch {
      throw SnapshotFile.failure(error)
    }
    client = try invocation.client()
    console = invocation.console
  }

  /// Prints what was added.
  ///
  /// - Returns: the exit code.
  func report(of title: String) -> Int32 {
    let rows = added.sorted { $0.key < $1.key }.map { [$0.key, String($0.value)] }
    console.out(rows.isEmpty ? "Nothing was added." : Columns.render([["Kind", "Added"]] + rows))
    guard failures == 0 else {
      console.err("The \(title) is incomplete. Remove the causes of the errors above, and run this command again")
      return 1
    }
    console.out("Restored \(title)")
    return 0
  }

  /// Rejects a snapshot from another datacenter, because keys and local tokens belong to one datacenter.
  func requireSameDatacenter() async throws {
    let origins = Set(saved.healthServiceNodes("consul").value.map(\.node.value.datacenter.folded)).subtracting([""])
    // The list begins with the agent's datacenter.
    let own = try await explaining("Error listing datacenters") { try await client.catalog.datacenters().first }
    let target = (client.configuration.datacenter ?? own ?? "").folded
    guard let origin = origins.min(), !origins.contains(target) else { return }
    throw CommandFailure(
      "The snapshot is from datacenter \(origin.goQuoted), not from \(target.goQuoted): add -datacenter=\(origin)")
  }

  func add(partition name: String) async throws {
    let scope = Scope(partition: name)
    guard !scope.isDefault, saved.tables.isWritable(scope), let record = saved.tables.partition(of: scope) else {
      throw CommandFailure("The snapshot has no partition \(name.goQuoted) besides the default")
    }
    try await create(record, with: client.partitions)
    try await add(saved.tables.in(scope).scopes.filter(saved.tables.isWritable))
  }

  func add(namespace scope: Scope) async throws {
    guard !scope.isDefault, saved.tables.isWritable(scope) else {
      throw CommandFailure("The snapshot has no namespace \"\(scope)\" besides the default")
    }
    try await add([scope])
  }

  private func client(in scope: Scope) -> ConsulClient {
    client.inPartition(scope.partition).inNamespace(scope.namespace)
  }

  private func add(_ scopes: [Scope]) async throws {
    precondition(scopes.allSatisfy(saved.tables.isWritable), "callers must exclude scopes that are being deleted")
    for state in scopes.map(saved.in) {
      let client = client(in: state.scope)
      if !state.scope.isDefaultNamespace { try await addRecord(of: state) }
      try await addAccessControl(of: state, client.acl)
      // The record of a default namespace links to policies in that same namespace, so it is written after them.
      if state.scope.isDefaultNamespace { try await addRecord(of: state) }
    }
    // Intentions come before the services that they protect.
    try await addConfigEntries(of: scopes)
    for state in scopes.map(saved.in) {
      let client = client(in: state.scope)
      for entry in state.tables.kv.rows.values.lazy.map(\.value)
      where entry.session.isEmpty && entry.expirationTime.isUnset {
        let pair = KVPair(key: entry.key, value: entry.value.bytes, flags: entry.flags)
        try await attempt("key", entry.key) { try await client.kv.put(pair, if: .index(0)) }
      }
      try await addExternalServices(of: state, client)
    }
  }

  private func addRecord(of state: StateSnapshot) async throws {
    guard var record = saved.tables.record(of: state.scope) else { return }
    let home = state.scope.defaultNamespace
    record.defaults = try await explaining("Error reading the defaults of the namespace \(record.name.goQuoted)") {
      try await relinked(state.withCurrentLinks(record.defaults), of: record.name, saved.in(home), client(in: home).acl)
    }
    try await create(record, with: client(in: state.scope).namespaces)
  }

  private func create<Value>(_ record: Value, with endpoint: TenantsEndpoint<Value>) async throws {
    try await explaining("Error creating the \(Value.kind) \(record.name.goQuoted)") {
      if let present = try await endpoint.read(record.name), present.createIndex > 0, present.deletedAt == nil {
        return console.out("The \(Value.kind) \(record.name.goQuoted) exists, and keeps its present settings.")
      }
      try await endpoint.write(record)
      added[Value.kind, default: 0] += 1
      // A secondary datacenter replicates the record from the primary. If that takes longer than this loop, the
      // writes that follow report the error.
      for _ in 0..<100 {
        if try await endpoint.read(record.name) != nil { return }
        try await Task.sleep(for: .milliseconds(100))
      }
    }
  }

  func fail(_ kind: String, _ name: String, _ reason: String) {
    console.err("Error restoring the \(kind) \(name.goQuoted): \(reason)")
    failures += 1
  }

  /// Writes the config entries in their original order. An entry may depend on a later one, so rejected entries are
  /// retried until a round makes no progress.
  private func addConfigEntries(of scopes: [Scope]) async throws {
    var remaining = scopes.flatMap { scope in
      saved.in(scope).configEntries(
        ConfigEntryKind.allCases.filter {
          !$0.traits.isServerManaged && ($0.traits.isNamespaced || scope.isDefaultNamespace)
        }
      ).value
    }.sorted { $0.modifyIndex < $1.modifyIndex }
    for entry in remaining {
      if let intentions = entry.as(ServiceIntentions.self), intentions.isLegacy { try await addEach(of: intentions) }
    }
    remaining = remaining.filter { $0.as(ServiceIntentions.self)?.isLegacy != true }.map(\.asWrittenByUsers)
    func write(_ entry: ConfigEntry) async throws -> Bool {
      try await patiently { try await client(in: entry.scope).configEntries.write(entry, ifIndex: 0) }
    }
    while true {
      var refused: [ConfigEntry] = []
      for entry in remaining {
        do { if try await write(entry) { added["config entry", default: 0] += 1 } } catch ClientError.unexpectedStatus {
          refused.append(entry)
        }
      }
      if exchange(&remaining, with: refused).count == refused.count { break }
    }
    for entry in remaining {
      try await attempt("config entry", "\(entry.kind.rawValue)/\(entry.name)") { try await write(entry) }
    }
  }

  /// Restores intentions that have ids through the legacy intention API, because that API rejects a destination that
  /// was written as a config entry. The intentions get new ids.
  private func addEach(of entry: ServiceIntentions) async throws {
    checkInvariant(entry.isLegacy, "only intentions with ids go through the legacy API")
    let client = client(in: entry.scope)
    // Denials go first, and a failure stops the rest. Without the denials, a wildcard would allow too much.
    let isDenial = { (intention: Intention) in intention.knownAction == .deny }
    let failuresBefore = failures
    for var intention in entry.intentions.filter(isDenial) + entry.intentions.filter({ !isDenial($0) }) {
      if failures > failuresBefore { return }
      let (source, destination) = (intention.source, intention.destination)
      intention.id = ""
      try await attempt("intention", intention.summary) {
        let present = try await client.intentions.match(destination.fullLabel, by: "destination")
          .filter { $0.destination.folded == destination.folded }
        if present.contains(where: { $0.id.isEmpty || $0.source.folded == source.folded }) { return false }
        _ = try await client.intentions.create(intention)
        return true
      }
    }
  }

  /// Restores only nodes without an agent, and their services. An agent would deregister any instance on its node
  /// that it does not know.
  private func addExternalServices(of state: StateSnapshot, _ client: ConsulClient) async throws {
    // Nodes belong to the default namespace of their partition.
    for details in state.nodeDetails().value where !details.services.isEmpty || state.scope.isDefaultNamespace {
      let node = details.node.value
      guard saved.in(state.scope.defaultNamespace).check(CheckID.serfHealth, node: node.node) == nil else { continue }
      let present = try await client.perform(APIRequest("GET", "/v1/catalog/node/" + node.node)).json()
      func register(_ service: NodeService?) async throws -> APIResponse {
        var request = RegisterRequest()
        request.take(from: node)
        request.datacenter = ""
        request.nodeMeta = node.meta
        request.skipNodeUpdate = true
        request.service = service
        request.checks = details.checks.map(\.value).filter {
          $0.serviceID.isEmpty ? present["Node"] == nil : $0.serviceID == service?.id
        }
        return try await client.perform(APIRequest("PUT", "/v1/catalog/register", body: Array(request.json.utf8)))
      }
      if details.services.isEmpty {
        try await attempt("node", node.node, unless: { present["Node"] != nil }, { try await register(nil) })
      }
      for service in details.services.map(\.value) {
        try await attempt(
          "instance", service.id, unless: { present["Services"]?[service.id] != nil }, { try await register(service) })
      }
    }
  }

  /// Creates a record unless it exists.
  func attempt(
    _ kind: String, _ name: String, unless exists: () async throws -> Bool, _ create: () async throws -> some Any
  ) async throws {
    try await attempt(kind, name) {
      if try await exists() { return false }
      do { _ = try await create() } catch {
        guard case ClientError.unexpectedStatus(500, _) = error else { throw error }
        // The record may already exist in the primary datacenter, and not yet have been replicated to this one.
        for _ in 0..<15 {
          try await Task.sleep(for: .milliseconds(200))
          if try await exists() { return false }
        }
        throw error
      }
      return true
    }
  }

  /// Performs one write. If the servers reject it, the failure is counted and the restore continues. Any other error,
  /// such as a missing response, ends the restore.
  ///
  /// - Parameter write: returns false if the record exists.
  private func attempt(_ kind: String, _ name: String, _ write: () async throws -> Bool) async throws {
    do {
      if try await patiently(write) { added[kind, default: 0] += 1 }
    } catch ClientError.unexpectedStatus(_, let reason) {
      fail(kind, name, reason)
    }
  }

  /// Retries a write that is rate limited, so that the restore stays within the quota's writes per second.
  private func patiently(_ write: () async throws -> Bool) async throws -> Bool {
    for _ in 0..<100 {
      do { return try await write() } catch ClientError.unexpectedStatus(429, _) {
        try await Task.sleep(for: .milliseconds(200))
      }
    }
    return try await write()
  }
}

extension ConfigEntry {
  /// The entry without the fields that only servers can set. Legacy intentions lose their ids.
  fileprivate var asWrittenByUsers: ConfigEntry {
    var entry = self
    entry.forgetStatus()
    guard var intentions = entry.as(ServiceIntentions.self) else { return entry }
    for place in intentions.sources.indices {
      intentions.sources[place].legacyID = ""
      intentions.sources[place].legacyMeta = StringMap()
      intentions.sources[place].legacyCreateTime = nil
      intentions.sources[place].legacyUpdateTime = nil
    }
    return ConfigEntry(intentions)
  }
}
