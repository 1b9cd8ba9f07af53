import Model
import ProconsulEnvoyMessages
package import ProconsulProxySpec

/// The resource versions that an Envoy has rejected, with its reasons.
package typealias Refusals = [String: String]

/// All resources for one Envoy, except for endpoints.
///
/// If Envoy rejects a resource or does not receive it, it keeps the previous version with stale intentions and
/// certificates. So such a resource is resent without its optional extensions, and closed if that does not help.
package struct EnvoyConfiguration: Sendable {
  package private(set) var resources: [EnvoyResource] = []
  /// The names of the clusters that use EDS.
  package private(set) var followedClusters: Set<String> = []
  /// Whether some clusters or listeners could not be built. A proxy that already has them must keep them.
  package let isIncomplete: Bool
  /// The omitted parts with reasons: the snapshot's, and invalid user-supplied Envoy configuration.
  package private(set) var problems: [String]
  /// The parts that accept no traffic because they cannot be enforced, with reasons.
  package let closed: [String]

  /// Like the other initializer, but faster for a large snapshot that resembles the encoder's last one.
  package init(
    _ snapshot: ProxySnapshot, without refusals: Refusals, abilities: EnvoyAbilities, encoder: inout IncrementalEncoder
  ) {
    let translation = Translation(partsOf: snapshot, abilities: abilities)
    guard refusals.isEmpty, let resources = encoder.resources(of: translation) else {
      self.init(snapshot, without: refusals, abilities: abilities)
      return
    }
    self.init(resources, translation)
  }

  /// Creates the configuration of a snapshot whose parts could all be encoded.
  private init(_ resources: [EnvoyResource], _ translation: Translation) {
    let snapshot = translation.snapshot
    self.resources = resources
    problems = snapshot.problems + translation.problems
    closed = snapshot.closed
    isIncomplete = snapshot.keepsFormerParts
    followedClusters.reserveCapacity(snapshot.clusters.count)
    for cluster in snapshot.clusters where cluster.discovery == .followed { followedClusters.insert(cluster.name) }
    addCurrentRules(of: snapshot, translation)
  }

  package init(
    _ snapshot: ProxySnapshot, without refusals: Refusals = [:], abilities: EnvoyAbilities = EnvoyAbilities()
  ) {
    let translation = Translation(snapshot, abilities: abilities)
    var closedParts = translation.closedParts
    var messages = translation.messages
    let failures = messages.apply(snapshot.extensions, proxyKind: snapshot.kind, in: snapshot.scope)
    for (item, reason) in failures.indispensable { closedParts.add(item, of: snapshot, reason: reason) }
    var problems = snapshot.problems + translation.problems + failures.problems

    var plainMessages: [EnvoyMessage]?
    func withoutOptionalExtensions(_ message: EnvoyMessage) -> EnvoyMessage? {
      if plainMessages == nil {
        plainMessages = translation.messages
        _ = plainMessages?.apply(
          snapshot.extensions.filter(\.isIndispensable), proxyKind: snapshot.kind, in: snapshot.scope)
      }
      return plainMessages?.first { $0.type == message.type && $0.origin != nil && $0.origin == message.origin }
    }

    var usable: [(message: EnvoyMessage, resource: EnvoyResource)] = []
    for message in messages where !closedParts.covers(message) {
      do {
        usable.append((message, try message.resource(unless: refusals)))
      } catch {
        if let plain = withoutOptionalExtensions(message), let resource = try? plain.resource(unless: refusals) {
          usable.append((plain, resource))
          problems.append("\(message.type) \(message.name) was sent without its optional extensions: \(error)")
        } else if !closedParts.add(message, reason: "\(error)") {
          problems.append("\(message.type) \(message.name): \(error)")
        }
      }
    }

    var remaining = snapshot
    remaining.close(closedParts)
    self.problems = problems
    closed = remaining.closed
    isIncomplete = remaining.keepsFormerParts
    let listeners = Set(remaining.listeners.map(\.id))
    let tables = Set(remaining.routeTables.map(\.name))
    for (message, resource) in usable {
      if message.type == .listener, !listeners.contains(message.origin ?? "") { continue }
      if message.type == .routes, !tables.contains(message.name) { continue }
      resources.append(resource)
      if message.followsEndpoints { followedClusters.insert(message.name) }
    }
    for cluster in remaining.clusters where closedParts.clusters[cluster.name] != nil {
      add(.cluster, translation.message(cluster))
    }
    for table in remaining.routeTables where closedParts.routeTables[table.name] != nil {
      add(.routes, translation.message(table))
    }
    addCurrentRules(of: remaining, translation)
  }

  private mutating func addCurrentRules(of snapshot: ProxySnapshot, _ translation: Translation) {
    var names: Set<String> = []
    snapshot.forEachChain { chain in
      guard chain.callers != nil, names.insert(chain.label).inserted else { return }
      for rules in translation.currentRules(of: chain) { add(.filter, rules) }
    }
  }

  /// Adds a message to which extensions do not apply.
  private mutating func add(_ type: EnvoyResourceType, _ message: Dynamic) {
    do { resources.append(try EnvoyResource(type, message)) } catch {
      problems.append("\(type) \(message["name"]?.string ?? ""): \(error)")
    }
  }
}

extension ClosedParts {
  fileprivate func covers(_ message: EnvoyMessage) -> Bool {
    guard let origin = message.origin, let part = Self.part(message.type) else { return false }
    return self[keyPath: part][origin] != nil
  }

  /// - Returns: false if the message corresponds to no part of the snapshot.
  fileprivate mutating func add(_ message: EnvoyMessage, reason: String) -> Bool {
    guard let origin = message.origin, let part = Self.part(message.type) else { return false }
    self[keyPath: part][origin] = reason
    return true
  }

  private static func part(_ type: EnvoyResourceType) -> WritableKeyPath<ClosedParts, [String: String]>? {
    switch type {
    case .listener: \.listeners
    case .cluster: \.clusters
    case .routes: \.routeTables
    case .endpoints, .secret, .filter: nil
    }
  }
}

private struct Refused: Error, CustomStringConvertible {
  let description: String
}

extension EnvoyMessage {
  /// - Throws: if the message cannot be encoded, or Envoy has rejected it.
  fileprivate func resource(unless refusals: Refusals) throws -> EnvoyResource {
    let resource = EnvoyResource(type, name, try EnvoyMessages.encode(message, as: type.rawValue))
    if let reason = refusals[resource.version] { throw Refused(description: reason) }
    return resource
  }

  /// Extensions and users may override the snapshot's discovery type. 3 is the numeric value of `EDS`.
  fileprivate var followsEndpoints: Bool {
    guard type == .cluster, let discovery = message["type"] else { return false }
    return discovery == "EDS" || discovery == 3
  }
}
