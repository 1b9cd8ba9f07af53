import Model

/// Something that an operator has to know before a migration or a downgrade.
struct PreflightFinding: Equatable {
  /// In the order of the report.
  enum Severity: String, CaseIterable {
    /// It would stop working, or stop the migration.
    case blocker
    /// It could not be read, so it may hide blockers.
    case unchecked
    /// It would work differently.
    case warning
  }

  /// The part of the datacenter.
  enum Area: String {
    case members, federation, agent, enterprise, peerings, ca, services, queries, kv, acl, state, log
    case snapshot, dns, chains, intentions
    case configEntries = "config-entries"
  }

  let severity: Severity
  let area: Area
  let text: String
  let remedy: String
  /// The members, services or records that it applies to.
  var items: [String]

  init(_ severity: Severity, _ area: Area, _ text: String, remedy: String, item: String? = nil) {
    self.severity = severity
    self.area = area
    // Validators list their errors on several lines.
    self.text = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    self.remedy = remedy
    items = item.map { [$0] } ?? []
  }
}

/// The findings about a datacenter; equal ones are merged.
struct PreflightReport {
  enum Verdict: String {
    case ready, blocked, incomplete

    var exitCode: Int32 {
      switch self {
      case .ready: 0
      case .blocked: 2
      case .incomplete: 3
      }
    }
  }

  /// How many items of a finding the text names; JSON has all.
  private static let shownItems = 10

  /// The name of the agent that was asked; empty if the token may not read it.
  var agent = ""
  /// The release to go back to; nil in a report about a migration from Consul.
  var downgradeTarget: String?
  /// The datacenters that are federated with this one.
  var otherDatacenters: [String] = []
  /// How many objects were examined in each area.
  var examined: [PreflightFinding.Area: Int] = [:]
  /// Nil without a rehearsal.
  var rehearsal: RehearsalTally?
  private var merged: [PreflightFinding] = []
  private var places: [[String]: Int] = [:]

  mutating func add(_ findings: [PreflightFinding]) {
    for finding in findings {
      let key = [finding.severity.rawValue, finding.area.rawValue, finding.text]
      if let place = places[key] {
        merged[place].items += finding.items
      } else {
        places[key] = merged.count
        merged.append(finding)
      }
    }
  }

  /// The most severe first.
  var findings: [PreflightFinding] {
    PreflightFinding.Severity.allCases.flatMap { severity in merged.filter { $0.severity == severity } }
  }

  var verdict: Verdict {
    switch findings.first?.severity {
    case .blocker: .blocked
    case .unchecked: .incomplete
    case .warning, nil: .ready
    }
  }

  /// The counts of each area, under their name in JSON and their label in text.
  private var counts: [(name: String, label: String, areas: [(key: String, value: Int)])] {
    var all = [("Examined", "Examined", examined)]
    if let rehearsal {
      all.append(("Compared", "Compared with a copy", rehearsal.compared))
      all.append(("LeftOut", "Left out, because it has changed since the snapshot", rehearsal.leftOut))
    }
    return all.map { ($0, $1, $2.map { (key: $0.key.rawValue, value: $0.value) }.sorted { $0.key < $1.key }) }
  }

  /// For `-format=json`.
  var document: Dynamic {
    let findings = findings.map { finding -> Dynamic in
      [
        "Severity": .string(finding.severity.rawValue), "Area": .string(finding.area.rawValue),
        "Finding": .string(finding.text), "Remedy": .string(finding.remedy),
        "Items": .array(finding.items.map { .string($0) }),
      ]
    }
    var members = DynamicObject([
      ("Verdict", .string(verdict.rawValue)), ("Agent", .string(agent)), ("Findings", .array(findings)),
      ("OtherDatacenters", .array(otherDatacenters.map { .string($0) })),
    ])
    for (name, _, areas) in counts {
      members.append(name, .object(DynamicObject(areas.map { ($0.key, .int(Int64($0.value))) })))
    }
    return .object(members)
  }

  var text: String {
    let rows = findings.flatMap { finding in
      let rest = finding.items.count - Self.shownItems
      let items = finding.items.prefix(Self.shownItems).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
      return [[finding.severity.rawValue, finding.area.rawValue, finding.text]]
        + (items.isEmpty ? [] : [["", "", "Affects " + items]]) + [["", "", "-> " + finding.remedy]]
    }
    return (rows.isEmpty ? "" : Columns.render(rows) + "\n\n") + Lines.join(summary)
  }

  private var summary: [String] {
    var lines = counts.filter { !$0.areas.isEmpty }.map { _, label, areas in
      "\(label): " + areas.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }
    let validator = downgradeTarget.map { "the \"proconsul validate\" of \($0)" } ?? "\"proconsul validate\""
    lines.append("Configuration files are not visible through the API: run \(validator) on every machine.")
    if !otherDatacenters.isEmpty {
      lines.append(
        "The client agents of other datacenters need their own preflight: \(otherDatacenters.joined(separator: ", ")).")
    }
    switch verdict {
    case .ready:
      lines.append(
        "Ready: nothing found that blocks \(downgradeTarget.map { "going back to \($0)" } ?? "the migration").")
    case .blocked: lines.append("Not ready: resolve the blockers first.")
    case .incomplete: lines.append("Incomplete: no blocker found, but some parts could not be checked.")
    }
    return lines
  }
}
