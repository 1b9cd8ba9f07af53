import Model

/// The results of a rehearsal so far.
struct RehearsalTally {
  /// An area counts as unchecked if this many times more was left out than compared, and at least this much.
  private static let leftOutFactor = 5

  /// How many answers and records were compared in each area.
  private(set) var compared: [PreflightArea: Int] = [:]
  /// How many were left out, because they have changed since the snapshot.
  private(set) var leftOut: [PreflightArea: Int] = [:]
  private var noted: [Finding] = []

  mutating func add(_ result: AnswerComparison.Result, of question: Question) {
    compared[question.area, default: 0] += result.equal + result.differences.count
    if result.changed > 0 { leftOut[question.area, default: 0] += result.changed }
    for (record, fields) in result.differences.sorted(by: { $0.key < $1.key }) {
      var item = record.isEmpty ? question.item : record
      // Whoever knows the ID of a prepared query can execute it, with the token that it has captured.
      if question.shape == .records(identity: ["ID"]) { item = String(item.prefix(8)) }
      noted += fields.sorted().map {
        Finding(
          .critical, question.area, "Proconsul answers \(question.route) differently in \($0).",
          remedy: "Compare the answers with -serve. If this matters to you, attach this report to a bug report.",
          item: item)
      }
    }
  }

  mutating func leaveOut(_ question: Question) { leftOut[question.area, default: 0] += 1 }

  mutating func fail(_ question: Question, _ reason: String) {
    noted.append(
      Finding(
        .unknown, question.area, "Consul did not answer \(question.route): \(reason).",
        remedy: "Remove the cause, and rehearse again.", item: question.item.isEmpty ? nil : question.item))
  }

  var findings: [Finding] {
    let hidden = leftOut.filter { $0.value >= Self.leftOutFactor * max(compared[$0.key] ?? 0, 1) }.keys
    return noted
      + hidden.sorted { $0.rawValue < $1.rawValue }.map {
        Finding(
          .unknown, $0, "Nearly everything has changed since the snapshot, so little could be compared.",
          remedy: "Rehearse again with a new snapshot, at a quieter time or with a higher -rate.")
      }
  }
}
