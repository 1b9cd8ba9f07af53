package import Model
import ProconsulMeshRules

/// The versions of the objects that secondary datacenters replicate, as one datacenter has them. A pure core.
///
/// Consul reports nothing about the replication of intentions and config entries, and its status of ACL replication
/// looks fine while any one kind of object still arrives. Only a comparison shows that a datacenter has fallen behind.
package struct ReplicatedObjects: Sendable {
  package enum Kind: String, Sendable, CaseIterable {
    case policy, role, token, intention
    case configEntry = "config entry"
  }

  package struct Name: Sendable, Hashable, CustomStringConvertible {
    package var kind: Kind
    package var name: String

    package var description: String { "\(kind.rawValue) \(name)" }
  }

  /// The time between two comparisons. Consul starts at most one round of replication per second.
  package static let delay = Duration.seconds(3)

  /// Intentions are compared one by one, because releases before 1.9 have no config entries for them. The exports of a
  /// datacenter concern its own peers.
  package static let entryKinds = ConfigEntryKind.allCases.filter {
    !$0.traits.isServerManaged && ![.serviceIntentions, .exportedServices].contains($0)
  }

  /// The kinds that could be read in full.
  package var kinds: Set<Kind> { Set(versions.keys) }
  private var versions: [Kind: [String: String]] = [:]

  package init() {}

  /// - Parameter objects: the names of all ACL objects of this kind, each with the hash of its contents.
  package mutating func set(_ kind: Kind, _ objects: [(name: String, version: String)]) {
    versions[kind] = Dictionary(objects) { first, _ in first }
  }

  package mutating func set(_ intentions: [Intention]) {
    set(
      .intention,
      intentions.map { intention in
        let origin = [intention.sourcePeer, intention.sourceSamenessGroup].filter { !$0.isEmpty }.map { " of \($0)" }
        return (
          "\(intention.source)\(origin.joined()) => \(intention.destination)",
          intention.action + Base64.encode(intention.permissions.flatMap(\.messagePack))
        )
      })
  }

  package mutating func set(_ entries: [ConfigEntry]) {
    set(
      .configEntry,
      entries.filter { Self.entryKinds.contains($0.kind) }.map {
        ("\($0.kind.rawValue)/\($0.name)", String($0.hashed().record.common.hash))
      })
  }

  /// The objects that a secondary datacenter lacks, has in another version, or has although the primary deleted them.
  /// Each has the primary's version, which is "" for a deleted object.
  package func differences(in secondary: ReplicatedObjects) -> [Name: String] {
    var found: [Name: String] = [:]
    for (kind, own) in versions {
      guard let other = secondary.versions[kind] else { continue }
      for name in Set(own.keys).union(other.keys) where own[name] != other[name] {
        found[Name(kind: kind, name: name)] = own[name] ?? ""
      }
    }
    return found
  }

  /// The differences that two comparisons have in common, sorted. The others were changes on their way.
  package static func lasting(_ first: [Name: String], _ second: [Name: String]) -> [Name] {
    second.filter { first[$0.key] == $0.value }.keys.sorted { $0.description < $1.description }
  }
}
