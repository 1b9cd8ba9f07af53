// What servers tell each other to repair their logs (wire/raft.md, "Repair").

/// Consecutive entries of one term. Entries with the same index and term are equal, wherever they are found (the paper, section
/// 5.3).
package struct EntryRun: Sendable, Equatable {
  package var term: Term
  package var first: LogIndex
  package var last: LogIndex
  /// The term of the entry before the first; nil if that is unknown.
  package var previousTerm: Term?

  package init(term: Term, first: LogIndex, last: LogIndex, previousTerm: Term?) {
    self.term = term
    self.first = first
    self.last = last
    self.previousTerm = previousTerm
  }

  var isValid: Bool { first > 0 && first <= last && last < LogIndex.max / 2 && term <= RaftCore.termMax }

  func contains(_ position: LogPosition) -> Bool {
    position.term == term && first <= position.index && position.index <= last
  }
}

/// The entries that a server can supply.
package struct LogInventory: Sendable, Equatable {
  package var term: Term
  /// The end of its log.
  package var last: LogPosition
  /// See `StorageLoss.certain`.
  package var certain: LogPosition
  /// Those of its log, and those that it has salvaged from damaged files.
  package var runs: [EntryRun]

  package init(term: Term, last: LogPosition, certain: LogPosition, runs: [EntryRun]) {
    self.term = term
    self.last = last
    self.certain = certain
    self.runs = runs
  }
}

/// A leader's word that its log has everything which a follower can have acknowledged before that follower lost its state.
package struct Readmission: Sendable, Equatable {
  package var lastIndex: LogIndex
  package var commit: LogPosition

  package init(lastIndex: LogIndex, commit: LogPosition) {
    self.lastIndex = lastIndex
    self.commit = commit
  }
}

extension LogEntry {
  private static let linkPrefix = Array("after term ".utf8)

  /// The first entry of a term. It names the term before, so that a copy of it can be placed when its predecessor is damaged.
  /// Other implementations ignore the data of a noop.
  static func termStart(after previous: Term) -> LogEntry {
    LogEntry(index: 0, term: 0, kind: .noop, data: linkPrefix + String(previous).utf8)
  }

  /// The term of the entry before, if this one names it.
  var previousTerm: Term? {
    guard kind == .noop, data.starts(with: Self.linkPrefix) else { return nil }
    return Term(String(decoding: data.dropFirst(Self.linkPrefix.count), as: UTF8.self))
  }
}
