import Model
import ProconsulMeshRules
import ProconsulSubjects
import ProconsulTextDiff

extension ConfigChange {
  var title: String { "\(kind)/\(ServiceName(name, in: scope).label)" }

  var operation: String {
    if before == nil, policyBefore == nil { return "create" }
    return after == nil && policyAfter == nil ? "delete" : "update"
  }

  /// The difference between the old and the new version, as a unified diff.
  var diff: [String] {
    let old = before?.shownText ?? policyBefore?.value.shownText ?? ""
    let new = after?.shownText ?? policyAfter?.value.shownText ?? ""
    var lines = TextDiff.lines(from: old.wireBytes, to: new.wireBytes)
    if let before, let after, before.owningSet != after.owningSet {
      lines.append(after.owningSet.map { "The entry joins the set \($0)." } ?? "The entry leaves its set.")
    }
    return lines.isEmpty ? ["The versions differ only in fields that are not shown, such as a private key."] : lines
  }
}

extension ConfigEntry {
  private static let hiddenFields: Set = ["CreateIndex", "ModifyIndex", "Hash", "Status"]

  /// The entry as JSON, without the fields that the servers add.
  fileprivate var shownText: String {
    var entry = self
    entry.record.common.meta[Self.setKey] = nil
    var shown = DynamicObject()
    for (name, value) in (try? Dynamic(json: Array(entry.record.json.utf8)))?.object ?? DynamicObject()
    where !Self.hiddenFields.contains(name) && value.object?.isEmpty != true {
      guard name == "Sources", let sources = value.array else {
        shown.append(name, value)
        continue
      }
      let written = sources.map { ($0.object?.members ?? []).filter { $0.key != "Precedence" && $0.key != "Type" } }
      shown.append(name, .array(written.map { .object(DynamicObject($0)) }))
    }
    return Dynamic.object(shown).prettyText + "\n"
  }
}

extension ACLPolicy {
  fileprivate var shownText: String {
    let places = datacenters.isEmpty ? "all" : datacenters.joined(separator: ", ")
    let head = "ID: \(id)\nName: \(name)\nDescription: \(description)\nDatacenters: \(places)\nRules:\n"
    return head + rules + (rules.hasSuffix("\n") ? "" : "\n")
  }
}

extension ConfigReport {
  /// The changes, followed by their effects. The effects come last, so that they stay visible in a terminal.
  var text: String {
    var sections = changes.map { ["\($0.operation) \($0.title)"] + $0.diff }
    if !calls.isEmpty {
      let more = omittedCalls > 0 ? ["  and \(omittedCalls) more"] : []
      sections.append(
        ["Calls that change (* is any service without a more specific intention):"] + calls.map { "  " + $0.text }
          + more)
    }
    let lost = Set(harms(.lost))
    let lists = [
      ("Traffic:", traffic.map(\.text) + warnings.filter(lost.contains)),
      ("Warnings:", warnings.filter { !lost.contains($0) }),
    ]
    for (title, texts) in lists where !texts.isEmpty { sections.append([title] + texts.map { "  " + $0 }) }
    return sections.map(Lines.join).joined(separator: "\n\n")
  }

  func harms(_ kind: Harm.Kind) -> [String] { harms.filter { $0.kind == kind.rawValue }.map(\.text) }

  /// A summary of the changes, such as `2 to create, 1 to delete`.
  var counts: String {
    let byOperation = Dictionary(grouping: changes, by: \.operation)
    return ["create", "update", "delete"].compactMap { verb in byOperation[verb].map { "\($0.count) to \(verb)" } }
      .joined(separator: ", ")
  }
}
