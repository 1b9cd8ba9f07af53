import Model

/// The part of the datacenter that a finding is about.
enum PreflightArea: String {
  case members, federation, agent, enterprise, peerings, ca, services, queries, kv, acl
  case snapshot, dns, chains, intentions
  case configEntries = "config-entries"
}

extension Finding {
  /// Something that would stop working (`critical`), would work differently (`warning`), or could not be read.
  init(_ status: Status, _ area: PreflightArea, _ text: String, remedy: String, item: String? = nil) {
    // Validators list their errors on several lines.
    self.init(area.rawValue, status, text.split(whereSeparator: \.isWhitespace).joined(separator: " "), remedy: remedy)
    items = item.map { [$0] } ?? []
  }

  /// What the report calls the status.
  fileprivate var severity: String { [.critical: "blocker", .unknown: "unchecked"][status] ?? status.rawValue }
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

  /// The name of the agent that was asked; empty if the token may not read it.
  var agent = ""
  /// The datacenters that are federated with this one.
  var otherDatacenters: [String] = []
  /// How many objects were examined in each area.
  var examined: [PreflightArea: Int] = [:]
  /// Nil without a rehearsal.
  var rehearsal: RehearsalTally?
  private var merged: [Finding] = []
  private var places: [[String]: Int] = [:]

  mutating func add(_ findings: [Finding]) {
    for finding in findings {
      let key = [finding.status.rawValue, finding.check, finding.text]
      if let place = places[key] {
        merged[place].items += finding.items
      } else {
        places[key] = merged.count
        merged.append(finding)
      }
    }
  }

  /// The most severe first. What could not be read may hide blockers.
  var findings: [Finding] {
    [Finding.Status.critical, .unknown, .warning].flatMap { status in merged.filter { $0.status == status } }
  }

  var verdict: Verdict {
    switch findings.first?.status {
    case .critical: .blocked
    case .unknown: .incomplete
    case .warning, .passing, nil: .ready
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
        "Severity": .string(finding.severity), "Area": .string(finding.check),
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
    let rows = findings.flatMap { $0.rows(as: $0.severity) }
    return (rows.isEmpty ? "" : Columns.render(rows) + "\n\n") + Lines.join(summary)
  }

  private var summary: [String] {
    var lines = counts.filter { !$0.areas.isEmpty }.map { _, label, areas in
      "\(label): " + areas.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }
    lines.append("Configuration files are not visible through the API: run \"proconsul validate\" on every machine.")
    if !otherDatacenters.isEmpty {
      lines.append(
        "The client agents of other datacenters need their own preflight: \(otherDatacenters.joined(separator: ", ")).")
    }
    switch verdict {
    case .ready: lines.append("Ready: nothing found that blocks the migration.")
    case .blocked: lines.append("Not ready: resolve the blockers first.")
    case .incomplete: lines.append("Incomplete: no blocker found, but some parts could not be checked.")
    }
    return lines
  }
}
