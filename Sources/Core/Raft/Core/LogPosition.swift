/// The last entry of a log. A candidate whose log is at least as up to date as those of a majority contains all committed
/// entries (the paper, section 5.4.1).
package struct LogPosition: Sendable, Hashable, Comparable {
  package var index: LogIndex
  package var term: Term

  package init(index: LogIndex, term: Term) {
    self.index = index
    self.term = term
  }

  package static let start = LogPosition(index: 0, term: 0)
  /// Beyond every log.
  static let unknown = LogPosition(index: .max, term: .max)

  package static func < (left: Self, right: Self) -> Bool { (left.term, left.index) < (right.term, right.index) }
}
