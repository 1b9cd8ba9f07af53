import ConsulClient
import Logging
import Model

/// Makes the config entries of a `GatewayPlan`.
struct GatewayEntries {
  private static let kinds: [ConfigEntryKind] = [.fileSystemCertificate, .apiGateway, .httpRoute, .tcpRoute]

  private let cluster: String
  private let client: ConsulClient
  private let logger: Logger
  /// What was last written under each kind and name, and the hash of what the servers have made of it.
  private var written: [String: (entry: ConfigEntry, hash: UInt64)] = [:]

  init(cluster: String, client: ConsulClient, logger: Logger) {
    self.cluster = cluster
    self.client = client
    self.logger = logger
  }

  /// - Parameter kept: the keys of the Gateways whose entries stay as they are.
  /// - Returns: why entries are not in effect, by name.
  mutating func reconcile(_ wanted: [ConfigEntry], keeping kept: Set<String>) async throws -> [String: String] {
    var stored: [String: ConfigEntry] = [:]
    for kind in Self.kinds {
      for entry in try await client.configEntries.list(kind.rawValue) { stored[entry.key] = entry }
    }
    var problems: [String: String] = [:]
    for entry in wanted {
      do {
        problems[entry.name] = try await write(entry, over: stored.removeValue(forKey: entry.key))
      } catch ClientError.unexpectedStatus(_, let reason) {
        problems[entry.name] = reason
      }
    }
    for entry in stored.values
    where entry.record.meta[.cluster] == cluster && !kept.contains(entry.record.meta[EntryPlan.resourceKey] ?? "") {
      _ = try await client.configEntries.delete(entry.kind.rawValue, entry.name, ifIndex: entry.modifyIndex)
      written[entry.key] = nil
      logger.info("deleted a config entry", metadata: ["entry": "\(entry.key)"])
    }
    return problems
  }

  /// - Returns: why it is not in effect.
  private mutating func write(_ entry: ConfigEntry, over present: ConfigEntry?) async throws -> String? {
    if let present, present.record.meta[.cluster] != cluster {
      return "the entry \(entry.key) was not written from this cluster; delete it"
    }
    if let present, let last = written[entry.key], last.entry == entry, last.hash == present.record.common.hash {
      return (present.record as? any StatusRecord)?.status.conditions.first {
        $0.type != "Conflicted" && $0.status == "False"
      }?.message
    }
    if entry.as(HTTPRoute.self)?.rules.flatMap(\.services).contains(where: { $0.name == RouteTranslation.deadEnd })
      == true
    {
      // Servers bind a route only if all its services speak HTTP.
      var defaults = ServiceDefaults(name: RouteTranslation.deadEnd)
      defaults.protocol = "http"
      _ = try await client.configEntries.write(ConfigEntry(defaults), ifIndex: 0)
    }
    var marked = entry
    marked.record.common.meta[MetaKey.externalSource.rawValue] = "kubernetes"
    marked.record.common.meta[MetaKey.cluster.rawValue] = cluster
    // Without an index: the servers change it with each status.
    _ = try await client.configEntries.write(marked, ifIndex: present == nil ? 0 : nil)
    written[entry.key] = (
      entry, try await client.configEntries.read(entry.kind.rawValue, entry.name).record.common.hash
    )
    logger.info("wrote a config entry", metadata: ["entry": "\(entry.key)"])
    return nil
  }
}

extension ConfigEntry {
  fileprivate var key: String { "\(kind.rawValue)/\(name.lowercased())" }
}
