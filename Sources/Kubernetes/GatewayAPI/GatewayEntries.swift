import ConsulClient
import Logging
import Model
import ProconsulMeshRules

struct PlannedEntry {
  let wanted: ConfigEntry
  /// The route that the entry stands for; nil for the Gateway's own entries.
  var route: (kind: RouteKind, object: KubernetesObject)?
  /// The entry to write if the servers reject the wanted one. It keeps the route's requests from going to its previous
  /// rules or to wider routes.
  var fallback: ConfigEntry?
}

/// Writes the config entries of a `GatewayPlan`.
struct GatewayEntries {
  /// The kinds of a Gateway's own entries, which refer to each other and to the files of its Secret.
  static let listenerKinds: [ConfigEntryKind] = [.fileSystemCertificate, .apiGateway]
  static let kinds: [ConfigEntryKind] = listenerKinds + [.httpRoute, .tcpRoute]

  private let cluster: String
  private let versions: [GatewayCollection: String]
  private let client: ConsulClient
  private let logger: Logger
  /// The last entry written for each kind and name, and the hash of the entry that the servers stored for it.
  private var written: [String: (entry: ConfigEntry, hash: UInt64)] = [:]

  init(cluster: String, versions: [GatewayCollection: String], client: ConsulClient, logger: Logger) {
    self.cluster = cluster
    self.versions = versions
    self.client = client
    self.logger = logger
  }

  /// - Parameter held: the kinds of entries to leave unchanged, by the key of their Gateway.
  /// - Returns: why entries are not in effect, by name.
  mutating func reconcile(_ gateways: [PlannedGateway], holding held: [String: [ConfigEntryKind]], _ round: Round)
    async throws -> [String: StepFailure]
  {
    var held = held
    var stored: [String: ConfigEntry] = [:]
    for kind in Self.kinds {
      for entry in try await client.configEntries.list(kind.rawValue) { stored[entry.key] = entry }
    }
    var problems: [String: StepFailure] = [:]
    for gateway in gateways {
      let key = gateway.object.key
      let entries = gateway.entries
      // Our routes would otherwise attach to an unrelated gateway of the same name.
      if let problem = foreignOwnership(of: stored[ConfigEntry(APIGateway(name: gateway.definition.name)).key]) {
        for entry in entries { problems[entry.wanted.name] = problem }
        continue
      }
      for entry in entries {
        let present = stored.removeValue(forKey: entry.wanted.key)
        if held[key, default: []].contains(entry.wanted.kind), present != nil { continue }
        if let problem = foreignOwnership(of: present) {
          problems[entry.wanted.name] = problem
          continue
        }
        let object = entry.route.map { versions.reference(to: $0.object, in: $0.kind.collection) }
        let failure = try await round.attempt(
          "write the config entry \(entry.wanted.key)",
          for: object ?? versions.reference(to: gateway.object, in: .gateways)
        ) { try await writeOrFallBack(entry, of: key, over: present) }.failure
        problems[entry.wanted.name] = failure ?? bindingProblem(of: entry.wanted, present)
        // The stored entry still refers to the certificates that the new one would have dropped.
        if failure != nil, entry.wanted.kind == .apiGateway { held[key, default: []].append(.fileSystemCertificate) }
      }
    }
    for entry in stored.values where entry.record.meta[.cluster] == cluster {
      if held[entry.record.meta[EntryPlan.resourceKey] ?? "", default: []].contains(entry.kind) { continue }
      try await round.attempt("delete the config entry \(entry.key)", for: nil) {
        _ = try await client.configEntries.delete(entry.kind.rawValue, entry.name, ifIndex: entry.modifyIndex)
        written[entry.key] = nil
        logger.info("deleted a config entry", metadata: ["entry": "\(entry.key)"])
      }
    }
    return problems
  }

  private func foreignOwnership(of entry: ConfigEntry?) -> StepFailure? {
    guard let entry, entry.record.meta[.cluster] != cluster else { return nil }
    return StepFailure(
      .refused, "the config entry \(entry.key) was not written from this cluster; delete it, or choose another name")
  }

  /// - Parameter gateway: the key of the entry's Gateway.
  private mutating func writeOrFallBack(_ entry: PlannedEntry, of gateway: String, over present: ConfigEntry?)
    async throws
  {
    do {
      try await write(entry.wanted, of: gateway, over: present)
    } catch ClientError.unexpectedStatus(let code, let reason) {
      // Validate locally: an election causes status 500 just as an invalid entry does, but must not close a route.
      let isInvalid = code == 413 || (try? marked(entry.wanted, of: gateway).prepared(in: .default)) == nil
      if isInvalid, let fallback = entry.fallback { try? await write(fallback, of: gateway, over: present) }
      throw ClientError.unexpectedStatus(code: isInvalid ? 400 : code, body: reason)
    }
  }

  /// Why the servers do not use an entry that they have stored.
  private func bindingProblem(of entry: ConfigEntry, _ present: ConfigEntry?) -> StepFailure? {
    // Gateways serve HTTP routes whether or not the servers have bound them.
    guard let present, present.kind != .httpRoute, isCurrent(entry, present) else { return nil }
    let conditions = (present.record as? any StatusRecord)?.status.conditions
    guard let failed = conditions?.first(where: { $0.type != "Conflicted" && $0.status == "False" }) else { return nil }
    guard failed.reason == "InvalidDiscoveryChain", let service = present.as(TCPRoute.self)?.services.first else {
      return StepFailure(.refused, failed.message)
    }
    return StepFailure(.refused, "\(failed.message); set the protocol of \(service.name) to tcp, or use an HTTPRoute")
  }

  private func isCurrent(_ entry: ConfigEntry, _ present: ConfigEntry) -> Bool {
    written[entry.key].map { $0.entry == entry && $0.hash == present.record.common.hash } ?? false
  }

  private func marked(_ entry: ConfigEntry, of gateway: String) -> ConfigEntry {
    var entry = entry
    entry.record.common.meta[EntryPlan.resourceKey] = gateway
    entry.record.common.meta[MetaKey.externalSource.rawValue] = "kubernetes"
    entry.record.common.meta[MetaKey.cluster.rawValue] = cluster
    return entry
  }

  private mutating func write(_ entry: ConfigEntry, of gateway: String, over present: ConfigEntry?) async throws {
    if let present, isCurrent(entry, present) { return }
    // An existing entry is written without check-and-set, because the servers change its index with each status update.
    _ = try await client.configEntries.write(marked(entry, of: gateway), ifIndex: present == nil ? 0 : nil)
    written[entry.key] = (
      entry, try await client.configEntries.read(entry.kind.rawValue, entry.name).record.common.hash
    )
    logger.info("wrote a config entry", metadata: ["entry": "\(entry.key)"])
  }
}

extension ConfigEntry {
  fileprivate var key: String { "\(kind.rawValue)/\(name.lowercased())" }
}
