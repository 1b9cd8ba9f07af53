package import Model
import ProconsulKernel
import ProconsulRaft

/// What a server's gossip tags say about the format of its state.
package struct FormatClaim: Sendable, Equatable {
  private static let formatTag = "cluster_format"
  private static let dueTag = "cluster_format_due"
  private static let lostTag = "cluster_format_lost"

  package var format: DataFormat
  /// A day after this server saw the last of the others being upgraded, in seconds since 1970. Nil unless an upgrade only waits
  /// for that time.
  package var due: Int64?
  /// The format of the data directory, if that is higher. A restore under a leader that runs Consul lowers that of the state.
  package var lost: DataFormat?

  package init(_ format: DataFormat, due: Int64?, lost: DataFormat? = nil) {
    self.format = format
    self.due = due
    self.lost = lost
  }

  init?(tags: [String: String]) {
    guard let format = tags[Self.formatTag].flatMap({ DataFormat($0) }) else { return nil }
    let due = tags[Self.dueTag].flatMap { UInt32($0) }.map { Int64($0) }
    self.init(format, due: due, lost: tags[Self.lostTag].flatMap { DataFormat($0) })
  }

  func write(to tags: inout [String: String]) {
    tags[Self.formatTag] = format.description
    tags[Self.dueTag] = due.map { String($0) }
    tags[Self.lostTag] = lost?.description
  }
}

/// Where a datacenter's upgrade stands, as far as gossip tells. A pure core.
package struct FormatProgress: Sendable {
  /// How long going back stays free after all servers were upgraded, in seconds.
  package static let gracePeriod: Int64 = 24 * 3600

  /// Includes the failed servers, which may return.
  package let servers: [ServerMember]

  package init(_ servers: [ServerMember]) { self.servers = servers.withoutDeparted }

  /// Nil if no server announces one.
  package var format: DataFormat? { servers.compactMap(\.formatClaim?.format).max() }

  /// The format that the newest server supports.
  package var target: DataFormat { servers.map(\.software.format).max() ?? .unnumbered }

  /// The servers that do not support a format, including those of Consul.
  package func servers(below format: DataFormat) -> [ServerMember] { servers.filter { $0.software.format < format } }

  /// When the leader raises the format, in seconds since 1970. Every server has to agree, so one wrong clock cannot hasten it.
  package var due: Int64? {
    let times = servers.compactMap(\.formatClaim).map(\.due)
    return times.contains(nil) ? nil : times.compactMap(\.self).max()
  }

  /// Why the format must not rise to the newest now; nil if it may. A server that is down may be on its way back to the
  /// previous release.
  func obstacle(peers: [RaftServer]) -> String? {
    let behind = servers(below: .newest)
    if !behind.isEmpty { return "not all servers run the new release: \(behind.releases)" }
    let absent =
      servers.filter { $0.status != .alive }.map(\.name)
      + peers.filter { peer in !servers.contains { $0.id == peer.id } }.map(\.address)
    if absent.isEmpty { return nil }
    return "not all servers are alive: start or remove \(absent.joined(separator: ", "))"
  }
}

extension [ServerMember] {
  /// Without those that have left. A renamed server remains in gossip for a while under its old name, as failed.
  var withoutDeparted: Self {
    let alive = Set(filter { $0.status == .alive }.map(\.id))
    return filter { $0.status == .alive || ($0.status != .left && !alive.contains($0.id)) }
  }

  /// `server-2 runs Consul 1.8.7, server-3 runs Proconsul 0.5.0`
  package var releases: String { map { "\($0.name) runs \($0.software)" }.joined(separator: ", ") }
}
