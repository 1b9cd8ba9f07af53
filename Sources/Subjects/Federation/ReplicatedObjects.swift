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
    case root = "active root of the"
  }

  /// One object in one datacenter.
  package struct Version: Sendable {
    var name: String
    /// Equal in all datacenters that have the same version.
    var contents: String
    /// The Raft index of its last change in this datacenter.
    var index: UInt64

    package init(_ name: String, _ contents: String, index: UInt64) {
      self.name = name
      self.contents = contents
      self.index = index
    }
  }

  /// For each object that differs, its indexes in the primary and in the secondary; nil where it does not exist.
  package typealias Differences = [Name: [UInt64?]]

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

  /// Has only the kinds that could be read in full.
  private var versions: [Kind: [String: Version]] = [:]

  package init() {}

  package mutating func set(_ kind: Kind, _ objects: [Version]) {
    versions[kind] = Dictionary(objects.map { ($0.name, $0) }) { first, _ in first }
  }

  package mutating func set(_ intentions: [Intention]) {
    func text(_ service: ServiceName) -> String {
      service.scope.isDefault ? service.name : "\(service.scope)/\(service.name)"
    }
    set(
      .intention,
      intentions.map { intention in
        let origin = [intention.sourcePeer, intention.sourceSamenessGroup].filter { !$0.isEmpty }.map { " of \($0)" }
        return Version(
          "\(text(intention.source))\(origin.joined()) => \(text(intention.destination))",
          intention.action + Base64.encode(intention.permissions.flatMap(\.messagePack)), index: intention.modifyIndex)
      })
  }

  package mutating func setActiveRoot(_ id: String, index: UInt64) { set(.root, [Version("mesh", id, index: index)]) }

  /// The objects that a secondary datacenter lacks, has in another version, or has although the primary deleted them.
  package func differences(in secondary: ReplicatedObjects) -> Differences {
    var found: Differences = [:]
    for (kind, own) in versions {
      guard let other = secondary.versions[kind] else { continue }
      for name in Set(own.keys).union(other.keys) where own[name]?.contents != other[name]?.contents {
        found[Name(kind: kind, name: name)] = [own[name]?.index, other[name]?.index]
      }
    }
    return found
  }

  /// The objects that differed in two comparisons and changed on neither side in between, sorted. The others were
  /// changes on their way.
  package static func lasting(_ first: Differences, _ second: Differences) -> [Name] {
    second.filter { first[$0.key] == $0.value }.keys.sorted { $0.description < $1.description }
  }
}

extension ReplicatedObjects.Version {
  package init(_ entry: ConfigEntry, index: UInt64) {
    self.init("\(entry.kind.rawValue)/\(entry.name)", String(entry.hashed().record.common.hash), index: index)
  }
}
