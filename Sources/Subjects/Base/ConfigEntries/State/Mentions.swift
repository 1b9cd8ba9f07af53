package import Model
import ProconsulMeshRules
package import ProconsulStore

/// A name that occurs in a config entry. Mentions find entries by their content; snapshots do not contain them.
///
/// They are a table rather than a secondary index, which would be rewritten for all names of an entry whenever one changes.
package final class Mention: Sendable {
  package enum Role: Sendable {
    /// A service that a router, splitter, resolver or terminating gateway leads to.
    case service(ConfigEntryKind)
    /// The source of an intention.
    case source
    /// The id of an intention of the legacy API.
    case legacyID
    /// Marks service-defaults that have a `Destination`. The name is "".
    case destination

    fileprivate var text: String {
      switch self {
      case .service(let kind): kind.rawValue
      case .source: "source"
      case .legacyID: "id"
      case .destination: "destination"
      }
    }
  }

  fileprivate let role: Role
  fileprivate let name: String
  /// The name of the entry, in any case.
  fileprivate let entry: String

  fileprivate init(_ role: Role, _ name: String, in entry: String) {
    self.role = role
    self.name = name
    self.entry = entry
  }

  fileprivate var key: Key { .of(role.text, name, entry) }
}

extension Schemas {
  static let mentions = TableKey<Mention>(primary: { $0.key })
}

extension Tables {
  /// Whether any entry mentions the name, ignoring case.
  func isMentioned(_ name: String, as role: Mention.Role) -> Bool {
    self[Schemas.mentions].rows.identity(prefix: .of(role.text, name, closed: true)) != nil
  }

  /// The entries that mention any of the names, ignoring case. They are in the order of their own names, so all servers find
  /// the same one first, including those that restored a snapshot.
  func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type, mentioning names: [String], as role: Mention.Role) -> [Kind]
  {
    let found = names.flatMap { self[Schemas.mentions].rows.values(prefix: .of(role.text, $0, closed: true)) }
    return Dictionary(found.map { (Key.of($0.entry), $0.entry) }) { first, _ in first }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { entry(kind, $0.value) }
  }
}

extension WatchPoint {
  /// Which entries mention a name and, for a source, what its intentions say.
  package static func mentions(of name: String, as role: Mention.Role) -> Self {
    .part(mentionTopic, name: name.folded, scope: role.text)
  }

  private static let mentionTopic = WatchTopic { old, new, name, role in
    old[Schemas.mentions].rows.differs(from: new[Schemas.mentions].rows, below: .of(role, name, closed: true))
  }
}

extension StateTransaction {
  /// Brings the mentions up to date after an entry was created, replaced or deleted.
  mutating func updateMentions(from old: ConfigEntry?, to new: ConfigEntry?) {
    guard let entry = new ?? old else { return }
    if entry.kind == .serviceIntentions {
      let sources = [old, new].map { $0?.as(ServiceIntentions.self)?.sources ?? [] }
      return updateMentions(from: sources[0], to: sources[1], of: entry.record.key)
    }
    let before = old?.mentions ?? []
    let after = new?.mentions ?? []
    remove(before, except: after)
    // The case of an entry's name is part of results.
    for mention in after where tables[Schemas.mentions][mention.key]?.entry != mention.entry { put(mention) }
  }

  /// Touches only the sources between the first and the last difference.
  private mutating func updateMentions(from old: [SourceIntention], to new: [SourceIntention], of entry: String) {
    let (removed, added) = old.differingRanges(from: new)
    let gone = old[removed].flatMap { $0.mentions(in: entry) }
    // Other sources may have the same name, at a peer or in another case, or the same id.
    let names = Set(gone.map(\.name.folded))
    let namesakes =
      names.isEmpty ? [] : new.filter { names.contains($0.name.folded) || names.contains($0.legacyID.folded) }
    let current = (new[added] + namesakes).flatMap { $0.mentions(in: entry) }
    remove(gone, except: current)
    for mention in current { put(mention) }
  }

  private mutating func put(_ mention: Mention) {
    tables[Schemas.mentions].put(mention, owner: owner)
    notifyWatchers(of: .mentions(of: mention.name, as: mention.role))
  }

  private mutating func remove(_ mentions: [Mention], except kept: [Mention]) {
    if mentions.isEmpty { return }
    let keys = Set(kept.map(\.key))
    for mention in mentions where !keys.contains(mention.key) {
      tables[Schemas.mentions].remove(mention.key, owner: owner)
      notifyWatchers(of: .mentions(of: mention.name, as: mention.role))
    }
  }
}

extension ConfigEntry {
  /// Those of entries other than intentions.
  fileprivate var mentions: [Mention] {
    if self.as(ServiceDefaults.self)?.destination != nil { return [Mention(.destination, "", in: name)] }
    let services =
      (record as? any ChainEntry)?.destinations
      ?? self.as(TerminatingGateway.self)?.services.filter {
        $0.target(from: scope).covers(ServiceName($0.name, in: scope))
      }.map(\.name)
    return (services ?? []).map { Mention(.service(kind), $0, in: name) }
  }
}

extension SourceIntention {
  fileprivate func mentions(in entry: String) -> [Mention] {
    [Mention(.source, name, in: entry)] + (legacyID.isEmpty ? [] : [Mention(.legacyID, legacyID, in: entry)])
  }
}
