import Model
import ProconsulOperator
import ProconsulRaft
import ProconsulServer

// Whether there is a leader, why not, and how many failures the servers can tolerate.

extension Examination {
  /// Entries that a follower may trail; servers are not asked at the same instant.
  private static let trailingMax: UInt64 = 10_000

  /// Seconds for which a follower may lag behind the leader.
  private static let silenceMax = 3.0

  private var servers: [ServerReport] { reports.filter { !$0.address.isEmpty } }
  private var answering: [ServerReport] { servers.filter { $0.vitals != nil } }
  private var leaders: [ServerReport] { servers.filter { $0.vitals?.leader == $0.address } }

  /// The voters according to the leader, or else to the server with the longest log.
  private var voters: [String] {
    (leaders.first?.vitals ?? servers.compactMap(\.vitals).max { $0.lastIndex < $1.lastIndex })?.voters ?? []
  }

  private var ableVoters: [String] {
    voters.filter { address in
      guard let vitals = servers.first(where: { $0.address == address })?.vitals else { return false }
      let isCutOff = !leaders.isEmpty && (vitals.leader.isEmpty || vitals.lastContact > Self.silenceMax)
      // An emptied server with a new ID has only the address of a voter.
      return !vitals.isIncomplete && !vitals.voters.isEmpty && vitals.stalledWork.isEmpty && !isCutOff
        && !isBehind(address, vitals)
    }
  }

  /// The leader decides, as it does for autopilot: only it knows what a server has stored, and whether that grows. The
  /// server's own word covers a leader that runs Consul or an earlier release.
  private func isBehind(_ address: String, _ vitals: ServerStats) -> Bool {
    guard let leader = leaders.first, leader.address != address else { return false }
    return vitals.hasNeverCaughtUp || leader.vitals?.serversBehind.contains(address) == true
  }

  private func name(at address: String) -> String { servers.first { $0.address == address }?.name ?? address }

  var consensus: [Finding] { [leadership] + stalls + differingStates + quorum + followers + silentServers }

  private var differingStates: [Finding] {
    measured.compactMap { server, vitals in
      if !vitals.differingTables.isEmpty {
        return Finding(
          "state", .critical,
          """
          The state of \(server.name) differs from that of the majority in: \(list(vitals.differingTables)). The \
          server does not answer requests from its own state.
          """,
          remedy: "Copy its data directory for a bug report, and run `consul operator state repair`.")
      }
      guard !vitals.disputedTables.isEmpty else { return nil }
      return Finding(
        "state", .critical, "The servers differ in \(list(vitals.disputedTables)), and no majority agrees.",
        remedy:
          """
          Run `consul snapshot save -stale` on each server. Compare the archives with `consul snapshot decode`, and \
          restore the correct one.
          """)
    }
  }

  private var stalls: [Finding] {
    measured.compactMap { server, vitals in
      guard let work = RaftStall.Work(rawValue: vitals.stalledWork), work != .disk else { return nil }
      let thread = work == .apply ? "state machine" : "Raft thread"
      return Finding(
        "servers", .critical, "The \(thread) of \(server.name) has been stalled for \(rounded(vitals.stalledFor)) s.",
        remedy: "Check the disk of its data_dir, and whether the machine swaps. If this lasts, restart it.")
    }
  }

  var leadership: Finding {
    func critical(_ text: String, _ remedy: String) -> Finding { Finding("leader", .critical, text, remedy: remedy) }
    if leaders.count > 1 {
      return critical(
        "Several servers claim to be the leader: \(list(leaders.map(\.name))).",
        """
        If this persists, separately bootstrapped clusters share one gossip pool. Save a snapshot of each cluster, \
        then empty the data directories of all clusters but one.
        """)
    }
    if let leader = leaders.first { return Finding("leader", .passing, "\(leader.name) leads.") }
    if servers.isEmpty {
      return critical(
        "This agent knows no server.",
        "If the servers are down, start them. Otherwise check retry_join, datacenter, the gossip key, and ports.serf_lan."
      )
    }
    if answering.isEmpty { return critical("No server answers this agent.", "Run this command on a server.") }
    if let leader = answering.compactMap(\.vitals?.leader).first(where: { !$0.isEmpty }) {
      return critical(
        "The servers follow \(name(at: leader)), but that server does not respond to this agent as the leader.",
        """
        If the leader has just failed, the servers will elect another within seconds. Otherwise check the network \
        between the leader and this agent.
        """
      )
    }
    if let lost = answering.compactMap(\.vitals?.lostEntries).first(where: { !$0.isEmpty }) {
      return critical("No leader: no server has an intact copy of \(lost).", ServerNode.lostLogRemedy)
    }
    if let renewed = answering.compactMap(\.vitals?.votersWithNewIDs).first(where: { !$0.isEmpty }) {
      return critical(
        "No leader: a server with a new node ID has no vote. \(renewed.joined(separator: "; ")).",
        ServerNode.newIDRemedy)
    }
    let incomplete = servers.filter { $0.vitals?.isIncomplete == true }.map(\.name)
    if !incomplete.isEmpty, ableVoters.count <= voters.count / 2 {
      let cause = "No leader: the Raft log of \(list(incomplete)) is incomplete"
      if !voters.isEmpty, absentVoters.isEmpty {
        return critical("\(cause), and the servers compare their logs.", ServerNode.repairRemedy)
      }
      return critical(
        "\(cause), so all voters are needed." + (absentVoters.isEmpty ? "" : " Missing: \(list(absentVoters))."),
        """
        Start all other servers with their data directories; the servers then repair each other. If one is permanently \
        lost, follow raft/peers.info in the data directory.
        """)
    }
    if voters.isEmpty {
      return critical("No leader: the servers have not formed a cluster. \(bootstrap.0)", bootstrap.1)
    }
    let needed = voters.count / 2 + 1
    guard ableVoters.count < needed else {
      return critical(
        "No leader, although \(ableVoters.count) of \(voters.count) voters answer.",
        """
        An election takes a few seconds. If this persists, the servers cannot reach each other at ports.server, \
        reject each other's certificates, or cannot write to their disks. Their logs show the cause.
        """)
    }
    return Finding(
      "leader", .critical,
      "No leader: \(ableVoters.count) of \(voters.count) voters can vote, and \(needed) are needed. "
        + "Missing: \(list(missingVoters)).",
      remedy: """
        Restart the missing servers with their data directories. If those are permanently lost, follow raft/peers.info \
        in the data directory of a remaining server.
        """, downNodes: ifAllFailed(missingVoters))
  }

  private var absentVoters: [String] { Set(voters).subtracting(answering.map(\.address)).map(name(at:)).sorted() }

  private var missingVoters: [String] { Set(voters).subtracting(ableVoters).map(name(at:)).sorted() }

  /// The names if gossip reports all of these members as failed, and none otherwise.
  private func ifAllFailed(_ names: [String]) -> [String] {
    names.allSatisfy { name in members.contains { $0.name == name && $0.status == .failed } } ? names : []
  }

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
    if ableVoters.count == voters.count {
      // A single server is deliberate. Two are usually what is left of three, and lose quorum twice as often as one.
      guard voters.count == 2 else { return [Finding("quorum", .passing, text)] }
      return [Finding("quorum", .warning, text, remedy: "Add a third server. Until then, do not stop either server.")]
    }
    let removal = isEnrolled ? "enrollment expel NAME" : "raft remove-peer -address=ADDRESS"
    let areAllRunning = Set(voters).isSubset(of: answering.map(\.address))
    return [
      Finding(
        "quorum", ableVoters.count > voters.count / 2 ? .warning : .critical,
        "\(text) Missing: \(list(missingVoters)).",
        remedy: areAllRunning
          ? "They run, but do not keep up; the other findings say why. Take no other server down until they do."
          : "Start them again, or replace them and run `consul operator \(removal)`.",
        downNodes: ifAllFailed(missingVoters))
    ]
  }

  private var followers: [Finding] {
    let lead = leaders.first?.vitals
    return measured.filter { !$0.agent.address.isEmpty }.compactMap { server, vitals in
      if vitals.isIncomplete, vitals.lostEntries.isEmpty {
        return Finding(
          "servers", .warning, "\(server.name) has an incomplete log and does not vote.",
          remedy: "It votes once the others have brought it up to date. Take no other server down until then.")
      }
      guard let lead else { return nil }
      let trailing = lead.lastIndex - min(vitals.lastIndex, lead.lastIndex)
      let isSilent = vitals.leader.isEmpty || vitals.lastContact > Self.silenceMax
      let isLagging = isBehind(server.address, vitals) || trailing > Self.trailingMax
      guard isSilent || isLagging, vitals.stalledWork.isEmpty else { return nil }
      // A server's last index includes the entries that it could not write to disk.
      let lag =
        switch trailing {
        case 0: "has not confirmed the leader's last entries"
        case 1: "is 1 entry behind"
        default: "is \(trailing) entries behind"
        }
      return Finding(
        "servers", .warning,
        isSilent && (vitals.leader.isEmpty || !isLagging)
          ? "\(server.name) has no contact with the leader." : "\(server.name) \(lag).",
        remedy:
          "Check its disk and its connection to the leader. If it installs snapshots over and over, raise raft_trailing_logs."
      )
    }
  }

  private var silentServers: [Finding] {
    servers.filter { $0.vitals == nil }.map { server in
      Finding(
        "servers", .warning, "\(server.name) does not answer at \(server.address): \(server.failure).",
        remedy: remedy(forSilent: server), downNodes: server.isUntrusted ? [] : ifAllFailed([server.name]))
    }
  }

  private func remedy(forSilent server: ServerReport) -> String {
    if server.isUntrusted {
      return """
        This agent does not trust the CA of that server, so check the TLS settings of ports.server. A server that was \
        started with -init has created a new datacenter with a new CA. To recover the former datacenter instead, start \
        the server with -init -restore and an empty data directory.
        """
    }
    if members.contains(where: { $0.name == server.name && $0.status == .alive }) {
      return """
        Gossip still reports it as alive. Unless it has just stopped, check firewalls and the TLS settings of \
        ports.server.
        """
    }
    guard !leaders.isEmpty, !voters.contains(server.address) else { return "Start it again." }
    return """
      It is not a voter. If you have replaced it, for example by a recovery from a snapshot, keep it stopped and run \
      `consul force-leave \(server.name)` against this agent. Otherwise start it again.
      """
  }
}

extension Examination.ServerReport {
  /// It runs, but with a certificate of a CA that the examining agent does not know.
  fileprivate var isUntrusted: Bool { failure.kind == .unknownAuthority }
}
