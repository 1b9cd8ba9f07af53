import Model
import ProconsulOperator
import ProconsulRaft

// Disks, clocks, certificates, descriptors and load. docs/operating/monitoring.md lists the thresholds.

extension Examination {
  /// The agents that reported their statistics.
  var measured: [(agent: ServerReport, vitals: ServerStats)] {
    reports.compactMap { agent in agent.vitals.flatMap { $0.time.isUnset ? nil : (agent, $0) } }
  }

  private func grade(_ value: Double, warning: Double, critical: Double) -> Finding.Status? {
    value >= critical ? .critical : value >= warning ? .warning : nil
  }

  func rounded(_ value: Double) -> Double { (value * 10).rounded() / 10 }

  var disks: [Finding] {
    var problems: [Finding] = []
    for (agent, vitals) in measured {
      if vitals.stalledWork == RaftStall.Work.disk.rawValue {
        problems.append(
          Finding(
            "disk", .critical,
            "The disk of \(agent.name) hangs: a write to its log has not returned for \(rounded(vitals.stalledFor)) s.",
            remedy: "Check the device or network file system of its data_dir, and the kernel's log."))
      } else if let status = grade(max(vitals.diskWriteMean, vitals.diskWriteMax / 20), warning: 50, critical: 500) {
        problems.append(
          Finding(
            "disk", status,
            "\(agent.name) takes \(rounded(vitals.diskWriteMean)) ms to sync its log, at worst \(rounded(vitals.diskWriteMax)) ms.",
            remedy: "Every write waits for this sync. Move data_dir to a faster disk that nothing else keeps busy."))
      }
      let megabytes = vitals.diskBytesFree >> 20
      if vitals.diskBytes > 0, megabytes < 1024 {
        problems.append(
          Finding(
            "disk", megabytes < 128 ? .critical : .warning,
            "\(agent.name) has \(megabytes) MiB left for its data directory.",
            remedy:
              "Free space or grow the disk, because writes fail once it is full. Do not delete anything under raft/."))
      }
    }
    let slowest = measured.map(\.vitals.diskWriteMax).max() ?? 0
    let text =
      slowest > 0
      ? "The slowest write of the last minute took \(rounded(slowest)) ms." : "Nothing was synced in the last minute."
    return report("disk", problems, otherwise: text)
  }

  var clocks: [Finding] {
    let problems = measured.compactMap { agent, _ in
      grade(abs(agent.clockOffset), warning: 2, critical: 60).map { status in
        Finding(
          "clocks", status,
          "The clock of \(agent.name) is \(rounded(abs(agent.clockOffset))) s \(agent.clockOffset > 0 ? "ahead of" : "behind") this agent's.",
          remedy: """
            Run NTP on all machines. With a difference of a minute or more, new certificates are rejected as not yet \
            valid.
            """)
      }
    }
    return report("clocks", problems, otherwise: "All clocks agree within 2 s.")
  }

  var certificates: [Finding] {
    func expiring(_ what: String, _ expiry: Timestamp?, _ remedy: String) -> Finding? {
      guard let expiry, !expiry.isUnset else { return nil }
      let days = (Double(expiry.seconds) - Double(now.seconds)) / 86_400
      return grade(-days, warning: -30, critical: -7).map {
        Finding("certificates", $0, "\(what) \(days < 0 ? "expired" : "expires") at \(expiry).", remedy: remedy)
      }
    }
    let mesh = measured.map(\.vitals).max { $0.lastIndex < $1.lastIndex }
    let problems =
      measured.map {
        expiring("The certificate of \($0.name)", $1.certificateExpiry, "Replace its files and run `consul reload`.")
      }
      + [
        expiring("The root of the mesh", mesh?.rootExpiry, "Rotate it with `consul connect ca set-config`."),
        expiring(
          "The signing certificate of the mesh", mesh?.signingExpiry == mesh?.rootExpiry ? nil : mesh?.signingExpiry,
          "Its renewal is overdue: the leader's log says why. In a secondary datacenter, check the WAN and "
            + "acl.tokens.replication."),
      ]
    let authorities = Dictionary(grouping: measured, by: \.vitals.agentAuthorityExpiry).sorted { $0.key < $1.key }.map {
      expiring(
        "The CA in the TLS files of \(list($1.map(\.agent.name)))", $0,
        "Add a new CA to the ca_file of every agent, and then replace their certificates. Run `consul reload` after each step."
      )
    }
    let refused = measured.filter { !$1.certificateRefusal.isEmpty }.map {
      Finding(
        "certificates", .critical, "New connections to \($0.name) fail: \($1.certificateRefusal).",
        remedy:
          "Give it a certificate from `consul tls cert create -server` with this datacenter's -dc and CA, and run `consul reload`."
      )
    }
    return report(
      "certificates",
      (problems + authorities).compactMap(\.self) + refused + reportedFindings.filter { $0.check == "certificates" },
      otherwise: "No certificate expires within 30 days.")
  }

  var descriptors: [Finding] {
    let problems = measured.compactMap { agent, vitals in
      grade(Double(vitals.descriptors) / Double(max(vitals.descriptorLimit, 1)), warning: 0.75, critical: 0.9).map {
        Finding(
          "descriptors", $0,
          "\(agent.name) uses \(vitals.descriptors) of \(vitals.descriptorLimit) file descriptors.",
          remedy:
            "Raise LimitNOFILE, or lower limits.http_max_conns_per_client. Near the limit, new clients have to wait.")
      }
    }
    return report("descriptors", problems, otherwise: "Less than three quarters of the file descriptors are in use.")
  }

  var load: [Finding] {
    var problems: [Finding] = []
    for (agent, vitals) in measured {
      if vitals.refusedRequests > 0 || vitals.slowRequests >= 10 {
        problems.append(
          Finding(
            "load", .warning,
            "\(agent.name) refused \(vitals.refusedRequests) requests and was slow on \(vitals.slowRequests) in the last minute.",
            remedy:
              """
              The finding `callers` shows who sends the most requests. Run `consul operator requests` on that \
              machine to identify the applications, and `consul operator throttle set` to throttle a caller.
              """))
      }
      if vitals.droppedLogLines > 0 {
        problems.append(
          Finding(
            "log", .warning, "\(agent.name) dropped \(vitals.droppedLogLines) log lines in the last minute.",
            remedy: "Nothing reads its standard output, or the disk of log_file or syslog cannot keep up."))
      }
      if vitals.droppedAuditEvents > 0 {
        problems.append(
          Finding(
            "audit", .critical, "\(agent.name) dropped \(vitals.droppedAuditEvents) audit events in the last minute.",
            remedy: "The disk of the audit log is full or too slow; the agent's log says which."))
      }
    }
    return report("load", problems, otherwise: "No request was refused for overload in the last minute.")
  }
}
