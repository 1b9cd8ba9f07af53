import ConsulClient
import Model

/// `consul services export`: lets services of other clusters use a service.
enum ExportCommand {
  private static let name = Flag.string("name", "Name of the service (required).").offering(.services)
  private static let peers = Flag.string(
    "consumer-peers", "Comma-separated list of the peers that are allowed to use the service.")
  private static let partitions = Flag.string(
    "consumer-partitions",
    "Comma-separated list of the admin partitions that are allowed to use the service. Agents without "
      + "partitions reject this flag.")

  static var command: Command {
    Command(
      usage: "Usage: consul services export [options] -name <service name> -consumer-peers <other cluster name>",
      about: """
        Makes a service available to other clusters by adding them as consumers to the exported-services config entry.
        Existing consumers of the service are kept.

            $ consul services export -name=web -consumer-peers=other-cluster
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [name.any, peers.any, partitions.any]
    ) { given in
      if given[name].isEmpty { throw CommandFailure("Missing the required -name flag") }
      let peers = try words(given, peers)
      let partitions = try words(given, partitions)
      if peers.isEmpty && partitions.isEmpty {
        throw CommandFailure("Missing the required -consumer-peers or -consumer-partitions flag")
      }
      let (service, invocation) = try await given.placing(onlyService: given[name])
      let scope = try await explaining("Error finding the namespace") { try await invocation.resolvedScope() }
      // The exported-services entry is always in the default namespace, regardless of the service's namespace.
      let client = try scope == nil ? invocation.client() : invocation.client().inNamespace(Scope.defaultName)
      let partition = scope?.partition ?? Scope.defaultName
      var entry = ExportedServices()
      entry.common.name = partition
      do {
        let old = try await client.configEntries.read(
          ExportedServices.kind.rawValue, partition, invocation.queryOptions)
        entry = old.as(ExportedServices.self) ?? entry
      } catch ClientError.unexpectedStatus(404, _) {
      } catch {
        throw CommandFailure("Error reading config entry exported-services/\(partition)", because: error)
      }
      if entry.export(service, in: scope, toPeers: peers, partitions: partitions) {
        let written = ConfigEntry(entry)
        let isWritten = try await explaining("Error writing config entry exported-services/\(partition)") {
          try await client.configEntries.write(written, ifIndex: written.modifyIndex)
        }
        guard isWritten else { throw CommandFailure("The config entry was changed in the meantime, please try again") }
      }
      let label = ServiceName(service, in: scope ?? .default).label
      let consumers = [("cluster peers", peers), ("admin partitions", partitions)].filter { !$0.1.isEmpty }
        .map { "\($0) \($1.joined(separator: ",").goQuoted)" }.joined(separator: " and to ")
      invocation.console.out("Successfully exported service \(label.goQuoted) to \(consumers)")
      await invocation.warn(ofUnknownServices: [service])
      await invocation.warn(ofUnknownPeers: peers)
      await invocation.warn(ofUnknownScopes: partitions.map { NamedScope(partition: $0) })
      return 0
    }
  }

  private static func words(_ invocation: Invocation, _ flag: Flag<String>) throws(CommandFailure) -> [String] {
    guard !invocation[flag].isEmpty else { return [] }
    let words = invocation[flag].split(separator: ",", omittingEmptySubsequences: false).map { String($0).trimmed }
    guard !words.contains("") else { throw CommandFailure("Invalid -\(flag.name): a name is empty") }
    return words
  }
}

extension ExportedServices {
  /// Adds consumers to the export of a service.
  ///
  /// - Parameter scope: the service's scope; nil without tenancy, where the namespace of an export is ignored.
  /// - Returns: whether any consumer was new.
  mutating func export(_ name: String, in scope: Scope? = nil, toPeers peers: [String], partitions: [String]) -> Bool {
    let place =
      services.firstIndex { $0.name == name && scope?.with(namespace: $0.namespace) == scope } ?? services.count
    var service = ExportedService()
    service.name = name
    if let scope, !scope.isDefaultNamespace { service.namespace = scope.namespace }
    if place < services.count { service = services[place] }
    let known = service.consumers.count
    for peer in peers where !service.consumers.contains(where: { $0.peer == peer }) {
      var consumer = ServiceConsumer()
      consumer.peer = peer
      service.consumers.append(consumer)
    }
    for partition in partitions where !service.consumers.contains(where: { $0.partition == partition }) {
      var consumer = ServiceConsumer()
      consumer.partition = partition
      service.consumers.append(consumer)
    }
    guard service.consumers.count > known else { return false }
    services.replaceSubrange(place..<min(place + 1, services.count), with: [service])
    return true
  }
}
