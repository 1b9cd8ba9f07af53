package import Model

/// Decides which archive is the newest. A pure core.
///
/// Within a cluster, the highest Raft index wins, because a date is only as good as the clock that gave it. The indexes
/// of different clusters cannot be compared, so among those, the cluster that was last seen alive wins.
package struct ArchiveChoice: Sendable, Equatable {
  package struct Candidate: Sendable {
    package var id: ArchiveID
    /// Nil if the archive cannot be read.
    package var position: ArchivePosition?
  }

  /// Why no archive can be called the newest. The numbers are places in the list of candidates.
  package enum Doubt: Error, Equatable {
    case noArchive
    /// An archive that may be the newest cannot be read.
    case unreadable(Int)
    /// The dates favor one cluster, but the other looks like its recovery.
    case twoClusters(latest: Int, recovered: Int)
  }

  /// The places of the candidates that hold the newest state, in the order in which to try them. Never empty.
  package let copies: [Int]
  /// The other readable candidates that have a later date. Only their content says that they are older.
  package let overruled: [Int]
  /// The newest candidate of each other cluster.
  package let ofOtherClusters: [Int]
  /// The unreadable candidates that have an earlier date.
  package let unreadable: [Int]
  /// When the newest state was saved or, if its date is in the future, the last time that is known to precede that.
  package let savedAt: Timestamp

  package init(_ candidates: [Candidate], now: Timestamp) throws(Doubt) {
    let readable = candidates.enumerated().compactMap { place, candidate in
      candidate.position.map { Member(place: place, date: candidate.id.time, position: $0) }
    }
    let readableIDs = Set(readable.map { candidates[$0.place].id })
    let unreadable = candidates.indices.filter { !readableIDs.contains(candidates[$0].id) }
    let lastUnreadable = unreadable.max { candidates[$0].id < candidates[$1].id }
    let clusters = Self.clusters(of: readable).compactMap { Cluster($0, now: now) }
    guard let chosen = clusters.max(by: { ($0.lastSeen, $0.head.date) < ($1.lastSeen, $1.head.date) }) else {
      throw lastUnreadable.map(Doubt.unreadable) ?? .noArchive
    }
    let savedAt = min(chosen.head.date, chosen.lastSeen)
    if let lastUnreadable, candidates[lastUnreadable].id.time > savedAt { throw .unreadable(lastUnreadable) }
    let others = clusters.filter { $0.head.place != chosen.head.place }
    if let rival = others.first(where: { $0.mayContinue(chosen) }) {
      throw .twoClusters(latest: chosen.head.place, recovered: rival.head.place)
    }
    copies = chosen.copies
    overruled = readable.filter { $0.date > savedAt && !chosen.copies.contains($0.place) }.map(\.place)
    ofOtherClusters = others.map(\.head.place).sorted()
    self.unreadable = unreadable
    self.savedAt = savedAt
  }

  /// Archives of Consul and of earlier releases name no cluster. Those that share a server count as one cluster, and as
  /// the past of a named cluster that shares a server and has got further.
  private static func clusters(of members: [Member]) -> [[Member]] {
    var named = Dictionary(grouping: members, by: \.position.cluster)
    var unnamed: [(servers: Set<String>, members: [Member])] = []
    for member in named.removeValue(forKey: "") ?? [] {
      let servers = member.position.servers
      let related = unnamed.filter { !$0.servers.isDisjoint(with: servers) }
      unnamed.removeAll { !$0.servers.isDisjoint(with: servers) }
      unnamed.append((servers.union(related.flatMap(\.servers)), related.flatMap(\.members) + [member]))
    }
    var clusters = named.sorted { $0.key < $1.key }.map(\.value)
    let namedPlaces = clusters.indices
    for (servers, members) in unnamed {
      let highest = members.map(\.position.index).max() ?? 0
      let successor = namedPlaces.first { place in
        clusters[place].contains { $0.position.index >= highest && !$0.position.servers.isDisjoint(with: servers) }
      }
      if let successor { clusters[successor] += members } else { clusters.append(members) }
    }
    return clusters
  }
}

private struct Member {
  let place: Int
  let date: Timestamp
  let position: ArchivePosition
}

private struct Cluster {
  /// The archive with the highest index.
  let head: Member
  /// The places of all archives with that index.
  let copies: [Int]
  /// The latest time at which the cluster is known to have run. A date in the future is no evidence of that.
  let lastSeen: Timestamp

  init?(_ members: [Member], now: Timestamp) {
    func rank(_ member: Member) -> (UInt64, Int, Timestamp, Int) {
      (member.position.index, member.date <= now ? 1 : 0, member.date, -member.place)
    }
    let ranked = members.sorted { rank($0) > rank($1) }
    guard let head = ranked.first else { return nil }
    self.head = head
    copies = ranked.prefix { $0.position.index == head.position.index }.map(\.place)
    let creation = Timestamp(unixSeconds: min(max(head.position.clusterCreatedAt, 0), now.unixSeconds))
    lastSeen = members.map(\.date).filter { $0 <= now }.max() ?? creation
  }

  /// Whether this cluster began later than `other`, with a restore.
  func mayContinue(_ other: Cluster) -> Bool {
    let (own, former) = (head.position, other.head.position)
    let gap = SnapshotArchiveMetadata.indexesLeftOut
    return !own.cluster.isEmpty && own.clusterCreatedAt >= former.clusterCreatedAt
      && own.index / gap > former.index / gap
  }
}
