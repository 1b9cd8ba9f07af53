/// The next step towards the most up-to-date log that can be pieced together from a log and the entries on offer. A pure core.
///
/// Every log that it leads through is the beginning of some leader's log. Such a log contains all that was committed up to its
/// end, so it does not matter where its entries came from.
struct RepairPlan: Equatable {
  struct Offer: Equatable {
    var source: ServerID
    var run: EntryRun
  }

  /// What to fetch. Its `previousTerm` is that of an entry in the log, and is never nil.
  private(set) var step: Offer
  /// Where the log ends after all steps.
  private(set) var target: LogPosition

  /// Nil if the offers lead no further than the log.
  ///
  /// - Parameter offers: of equal ones, the first is used.
  init?(log: LogView, commitIndex: LogIndex, offers: [Offer]) {
    var own = [log.baseTerm: EntryRun(term: log.baseTerm, first: log.baseIndex, last: log.baseIndex, previousTerm: nil)]
    for run in log.entryRuns { own[run.term, default: run].last = run.last }
    let reachable = Self.extend(own, with: offers.map(\.run), commitIndex: commitIndex)
    guard let best = reachable.values.max(by: { $0.term < $1.term }) else { return nil }
    target = LogPosition(index: best.last, term: best.term)
    guard target > log.lastPosition else { return nil }

    var missing = best
    while own[missing.term] == nil {
      guard let previous = missing.previousTerm, var before = reachable[previous] else { return nil }
      before.last = missing.first - 1
      if let kept = own[previous], kept.last >= before.last { break }
      missing = before
    }
    if let kept = own[missing.term] {
      missing.first = kept.last + 1
      missing.previousTerm = missing.term
    }
    let first = LogPosition(index: missing.first, term: missing.term)
    guard first.index > commitIndex, let offer = offers.first(where: { $0.run.contains(first) }) else { return nil }
    missing.last = min(missing.last, offer.run.last)
    step = Offer(source: offer.source, run: missing)
  }

  /// For each term, the entries that can be joined to the log without a gap.
  private static func extend(_ own: [Term: EntryRun], with runs: [EntryRun], commitIndex: LogIndex) -> [Term: EntryRun]
  {
    var reachable = own
    // Of runs that begin at one index, only some may know their predecessor.
    for run in runs.sorted(by: { ($0.term, $0.first, $1.previousTerm ?? 0) < ($1.term, $1.first, $0.previousTerm ?? 0) }
    ) {
      if let known = reachable[run.term] {
        if run.first <= known.last + 1 { reachable[run.term]?.last = max(known.last, run.last) }
      } else if let previous = run.previousTerm, previous < run.term, run.first > commitIndex,
        reachable[previous]?.contains(LogPosition(index: run.first - 1, term: previous)) == true
      {
        reachable[run.term] = run
      }
    }
    return reachable
  }

  /// The first entries that a log lacks on its way to `needed` and that nobody offers; nil if it lacks none.
  static func gap(after last: LogIndex, upTo needed: LogIndex, runs: [EntryRun]) -> ClosedRange<LogIndex>? {
    guard needed > last else { return nil }
    let next = runs.lazy.map(\.first).filter { $0 > last + 1 }.min()
    return (last + 1)...min(needed, next.map { $0 - 1 } ?? .max)
  }
}

extension LogView {
  var entryRuns: [EntryRun] {
    runs.indices.map { position in
      let run = runs[position]
      let last = position + 1 < runs.count ? runs[position + 1].first - 1 : lastIndex
      return EntryRun(
        term: run.term, first: run.first, last: last, previousTerm: position == 0 ? baseTerm : runs[position - 1].term)
    }
  }
}
