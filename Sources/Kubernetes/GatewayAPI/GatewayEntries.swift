import ConsulClient
import Logging
import Model
import ProconsulMeshRules

struct PlannedEntry {
  let wanted: ConfigEntry
  /// The entry to write if the servers reject the wanted one. It keeps the route's requests from going to its previous
  /// rules or to wider routes.
  var fallback: ConfigEntry?
}

/// Writes the config entries of a `GatewayPlan`.
struct GatewayEntries {
  private static let kinds: [ConfigEntryKind] = [.fileSystemCertificate, .apiGateway, .httpRoute, .tcpRoute]

  private let cluster: String
  private let client: ConsulClient
  private let logger: Logger
  /// The last entry written for each kind and name, and the hash of the entry that the servers stored for it.
  private var written: [String: (entry: ConfigEntry, hash: UInt64)] = [:]

  init(cluster: String, client: ConsulClient, logger: Logger) {
    self.cluster = cluster
    self.client = client
    self.logger = logger
  }

  /// - Returns: why entries are not in effect, by name.
  mutating func reconcile(_ gateways: [PlannedGateway]) async throws -> [String: String] {
    var stored: [String: ConfigEntry] = [:]
    for kind in Self.kinds {
      for entry in try await client.configEntries.list(kind.rawValue) { stored[entry.key] = entry }
    }
    var problems: [String: String] = [:]
    for gateway in gateways {
      let entries = gateway.entries
      // Our routes would otherwise attach to an unrelated gateway of the same name.
      if let problem = foreignOwnership(of: stored[ConfigEntry(APIGateway(name: gateway.definition.name)).key]) {
        for entry in entries { problems[entry.wanted.name] = problem }
        continue
      }
      for entry in entries {
        let present = stored.removeValue(forKey: entry.wanted.key)
        problems[entry.wanted.name] = try await write(entry, of: gateway.object.key, over: present)
      }
    }
    for entry in stored.values where entry.record.meta[.cluster] == cluster {
      _ = try await client.configEntries.delete(entry.kind.rawValue, entry.name, ifIndex: entry.modifyIndex)
      written[entry.key] = nil
      logger.info("deleted a config entry", metadata: ["entry": "\(entry.key)"])
    }
    return problems
  }

  private func foreignOwnership(of entry: ConfigEntry?) -> String? {
    guard let entry, entry.record.meta[.cluster] != cluster else { return nil }
    return "the config entry \(entry.key) was not written from this cluster; delete it, or choose another name"
  }

  /// - Parameter gateway: the key of the entry's Gateway.
  /// - Returns: the reason why the wanted entry is not in effect.
  private mutating func write(_ entry: PlannedEntry, of gateway: String, over present: ConfigEntry?) async throws
    -> String?
  {
    if let problem = foreignOwnership(of: present) { return problem }
    do {
      try await write(entry.wanted, of: gateway, over: present)
    } catch ClientError.unexpectedStatus(let code, let reason) {
      // Validate locally: an election causes status 500 just as an invalid entry does, but must not close a route.
      let isInvalid = code == 413 || (try? marked(entry.wanted, of: gateway).prepared(in: .default)) == nil
      if isInvalid, let fallback = entry.fallback { try? await write(fallback, of: gateway, over: present) }
      return reason
    }
    // Gateways serve HTTP routes whether or not the servers have bound them.
    guard let present, present.kind != .httpRoute, isCurrent(entry.wanted, present) else { return nil }
    let conditions = (present.record as? any StatusRecord)?.status.conditions
    guard let failed = conditions?.first(where: { $0.type != "Conflicted" && $0.status == "False" }) else { return nil }
    guard failed.reason == "InvalidDiscoveryChain", let service = present.as(TCPRoute.self)?.services.first else {
      return failed.message
    }
    return "\(failed.message); set the protocol of \(service.name) to tcp, or use an HTTPRoute"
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
