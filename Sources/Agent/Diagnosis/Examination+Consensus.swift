import Model
import Requests
import Server

// Whether there is a leader, why not, and how many failures the servers can take.

extension Examination {
  /// Entries that a follower may trail; servers are not asked at the same instant.
  private static let trailingMax: UInt64 = 10_000

  private var servers: [Patient] { patients.filter { !$0.address.isEmpty } }
  private var answering: [Patient] { servers.filter { $0.vitals != nil } }
  private var leaders: [Patient] { servers.filter { $0.vitals?.leader == $0.address } }

  /// As the leader knows them, or else the server with the longest log.
  private var voters: [String] {
    (leaders.first?.vitals ?? servers.compactMap(\.vitals).max { $0.lastIndex < $1.lastIndex })?.voters ?? []
  }

  private var ableVoters: [String] {
    voters.filter { address in servers.contains { $0.address == address && $0.vitals?.isIncomplete == false } }
  }

  private func name(at address: String) -> String { servers.first { $0.address == address }?.name ?? address }

  var consensus: [Finding] { [leadership] + quorum + followers + silentServers }

  private var leadership: Finding {
    func critical(_ text: String, _ remedy: String) -> Finding { Finding("leader", .critical, text, remedy: remedy) }
    if leaders.count > 1 {
      return critical(
        "Several servers lead: \(list(leaders.map(\.name))).",
        "If this lasts, separately bootstrapped clusters share one gossip pool. Save a snapshot of each, then empty the data "
          + "directories of all but one.")
    }
    if let leader = leaders.first { return Finding("leader", .passing, "\(leader.name) leads.") }
    if servers.isEmpty {
      return critical(
        "This agent knows no server.", "Check retry_join, datacenter, the gossip key, and ports.serf_lan.")
    }
    if answering.isEmpty { return critical("No server answers this agent.", "Run this command on a server.") }
    if let leader = answering.compactMap(\.vitals?.leader).first(where: { !$0.isEmpty }) {
      return critical(
        "The servers follow \(name(at: leader)), which does not answer this agent as their leader.",
        "If it has just failed, they will elect another within seconds. Otherwise check the network between it and this agent."
      )
    }
    if voters.isEmpty {
      return critical("No leader: the servers have not formed a cluster. \(bootstrap.0)", bootstrap.1)
    }
    let needed = voters.count / 2 + 1
    guard ableVoters.count < needed else {
      return critical(
        "No leader, although \(ableVoters.count) of \(voters.count) voters answer.",
        "An election takes a few seconds. If this lasts, the servers cannot reach each other at ports.server, refuse each "
          + "other's certificates, or cannot write to their disks; their logs say which.")
    }
    return critical(
      "No leader: \(ableVoters.count) of \(voters.count) voters can vote, and \(needed) are needed. Missing: \(missingVoters).",
      "Start them again with their data directories. If they are lost for good, follow raft/peers.info in the data directory "
        + "of a remaining server.")
  }

  private var missingVoters: String { list(Set(voters).subtracting(ableVoters).map(name(at:))) }

  /// Why no cluster forms, and the remedy.
  private var bootstrap: (String, String) {
    let alive = members.compactMap { ServerMember($0) }.filter { $0.status == .alive }
    let expected = Set(alive.map(\.expect)).subtracting([0]).sorted()
    guard let count = expected.first else {
      return ("None has bootstrap_expect.", "Set bootstrap_expect to the number of servers, and restart them.")
    }
    if expected.count > 1 {
      return (
        "They differ in bootstrap_expect: \(list(expected.map(String.init))).", "Give all servers the same value."
      )
    }
    return (
      "\(alive.count) of \(count) expected servers have joined.",
      alive.count < count ? "Start the others, and check their retry_join." : "Open ports.server between the servers."
    )
  }

  private var quorum: [Finding] {
    guard !leaders.isEmpty else { return [] }
    let spare = max(ableVoters.count - (voters.count / 2 + 1), 0)
    let text = "\(ableVoters.count) of \(voters.count) voters answer; \(spare) may fail without an outage."
    if ableVoters.count == voters.count { return [Finding("quorum", .passing, text)] }
    return [
      Finding(
        "quorum", .warning, "\(text) Missing: \(missingVoters).",
        remedy: "Start them again, or replace them and run `consul operator raft remove-peer -address=ADDRESS`.")
    ]
  }

  private var followers: [Finding] {
    let lead = leaders.first?.vitals
    return measured.filter { !$0.patient.address.isEmpty }.compactMap { server, vitals in
      if vitals.isIncomplete {
        return Finding(
          "servers", .warning, "\(server.name) has lost its log and does not vote.",
          remedy: "It votes again once a leader has brought it up to date. Take no other server down until then.")
      }
      guard let lead else { return nil }
      let trailing = lead.lastIndex - min(vitals.lastIndex, lead.lastIndex)
      guard vitals.leader.isEmpty || trailing > Self.trailingMax else { return nil }
      return Finding(
        "servers", .warning,
        vitals.leader.isEmpty
          ? "\(server.name) does not hear the leader." : "\(server.name) is \(trailing) entries behind.",
        remedy:
          "Check its disk and its connection to the leader. If it installs snapshots over and over, raise raft_trailing_logs."
      )
    }
  }

  private var silentServers: [Finding] {
    servers.filter { $0.vitals == nil }.map { server in
      let isAlive = members.contains { $0.name == server.name && $0.status == .alive }
      return Finding(
        "servers", .warning, "\(server.name) does not answer at \(server.address): \(server.error).",
        remedy: isAlive
          ? "Gossip still has it alive. Unless it has just stopped, check firewalls and the TLS settings of ports.server."
          : "Start it again.")
    }
  }
}
