import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec

/// The versions of resources that an Envoy refuses, with its reasons.
package typealias Refusals = [String: String]

/// Everything that one Envoy is sent, apart from the instances behind its clusters.
///
/// An Envoy keeps the predecessor of a resource that it refuses or does not get, with the intentions and certificates of that
/// time. So such a resource is sent without its optional extensions, and closed where that does not help.
package struct EnvoyConfiguration: Sendable {
  package private(set) var resources: [EnvoyResource] = []
  /// The names of clusters whose instances Envoy asks for.
  package private(set) var followedClusters: Set<String> = []
  /// Whether clusters or listeners are missing that could not be made: a proxy that has them has to keep them.
  package let isIncomplete: Bool
  /// Parts that are left out, with the reason: those that the snapshot names, and what users wrote for Envoy.
  package private(set) var problems: [String]
  /// Parts that take no traffic because they cannot be enforced, with the reason.
  package let closed: [String]

  /// - Parameter hasUpstreamRBAC: whether the Envoy has `envoy.filters.http.upstream_rbac`.
  package init(_ snapshot: ProxySnapshot, without refusals: Refusals = [:], hasUpstreamRBAC: Bool = true) {
    let translation = Translation(snapshot, hasUpstreamRBAC: hasUpstreamRBAC)
    var closures = translation.closures
    var messages = translation.messages
    let failures = messages.apply(snapshot.extensions, proxyKind: snapshot.kind)
    for (item, reason) in failures.indispensable { closures.add(item, of: snapshot, reason: reason) }
    var problems = snapshot.problems + translation.problems + failures.problems

    var plainMessages: [EnvoyMessage]?
    func withoutOptionalExtensions(_ message: EnvoyMessage) -> EnvoyMessage? {
      if plainMessages == nil {
        plainMessages = translation.messages
        _ = plainMessages?.apply(snapshot.extensions.filter(\.isIndispensable), proxyKind: snapshot.kind)
      }
      return plainMessages?.first { $0.type == message.type && $0.origin != nil && $0.origin == message.origin }
    }

    var usable: [(message: EnvoyMessage, resource: EnvoyResource)] = []
    for message in messages where !closures.covers(message) {
      do {
        usable.append((message, try message.resource(unless: refusals)))
      } catch {
        if let plain = withoutOptionalExtensions(message), let resource = try? plain.resource(unless: refusals) {
          usable.append((plain, resource))
          problems.append("\(message.type) \(message.name) goes without optional extensions: \(error)")
        } else if !closures.add(message, reason: "\(error)") {
          problems.append("\(message.type) \(message.name): \(error)")
        }
      }
    }

    var remaining = snapshot
    remaining.close(closures)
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
    for cluster in remaining.clusters where closures.clusters[cluster.name] != nil {
      add(.cluster, translation.message(cluster))
    }
    for table in remaining.routeTables where closures.routeTables[table.name] != nil { add(.routes, table.message) }
    var names: Set<String> = []
    for chain in remaining.listeners.flatMap(\.allChains) where names.insert(chain.label).inserted {
      for rules in translation.currentRules(of: chain) { add(.filter, rules) }
    }
  }

  /// Adds a message that no extension changes.
  private mutating func add(_ type: EnvoyResourceType, _ message: Dynamic) {
    let name = message["name"]?.string ?? ""
    do {
      resources.append(EnvoyResource(type, name, try EnvoyMessages.encode(message, as: type.rawValue)))
    } catch {
      problems.append("\(type) \(name): \(error)")
    }
  }
}

extension Closures {
  fileprivate func covers(_ message: EnvoyMessage) -> Bool {
    guard let origin = message.origin, let part = Self.part(message.type) else { return false }
    return self[keyPath: part][origin] != nil
  }

  /// - Returns: false for a message that stands for no part of the snapshot.
  fileprivate mutating func add(_ message: EnvoyMessage, reason: String) -> Bool {
    guard let origin = message.origin, let part = Self.part(message.type) else { return false }
    self[keyPath: part][origin] = reason
    return true
  }

  private static func part(_ type: EnvoyResourceType) -> WritableKeyPath<Closures, [String: String]>? {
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
  /// - Throws: where it cannot be encoded, and where Envoy has refused it.
  fileprivate func resource(unless refusals: Refusals) throws -> EnvoyResource {
    let resource = EnvoyResource(type, name, try EnvoyMessages.encode(message, as: type.rawValue))
    if let reason = refusals[resource.version] { throw Refused(description: reason) }
    return resource
  }

  /// Extensions and users may have chosen another way than the snapshot. `EDS` is 3 where somebody writes the number.
  fileprivate var followsEndpoints: Bool {
    guard type == .cluster, let discovery = message["type"] else { return false }
    return discovery == "EDS" || discovery == 3
  }
}
