import Testing

@testable import ProconsulSimulatedDatacenter

/// Tests of the lock checker: known valid and invalid histories.
@Suite struct LockBookTests {
  private static func count(
    _ index: UInt64, lock: UInt64, _ session: String, at began: UInt64, answered returned: UInt64? = nil
  ) -> LockBook.Count {
    LockBook.Count(
      index: index, lockIndex: lock, session: session, began: began, invoked: began + 1, returned: returned ?? began + 2
    )
  }

  private static let restored = LockBook.Era(start: 20, known: 200, counter: 7, sessions: ["a"])

  @Test(arguments: [
    ("in turn", [count(5, lock: 1, "a", at: 10), count(6, lock: 2, "b", at: 20)], 2),
    ("a restored lock goes back", [count(5, lock: 4, "a", at: 10), count(21, lock: 2, "b", at: 210)], 8),
    ("counted during the restore", [count(5, lock: 4, "a", at: 10), count(21, lock: 4, "b", at: 190)], 2),
  ])
  func countsThatOneHolderAtATimeCanHaveMade(_ name: String, _ counts: [LockBook.Count], counter: Int) {
    let book = LockBook()
    book.counts = counts
    let eras = counts.contains { $0.index > 20 } ? [LockBook.Era(), Self.restored] : [LockBook.Era()]
    #expect(book.contradiction(counter: counter, eras: eras) == nil, "\(name)")
  }

  @Test(arguments: [
    ("a lost count", [count(5, lock: 1, "a", at: 10), count(6, lock: 2, "b", at: 20)], 1, "acknowledged"),
    ("two holders", [count(5, lock: 1, "a", at: 10), count(6, lock: 1, "b", at: 20)], 2, "was held by"),
    ("a late holder", [count(5, lock: 2, "a", at: 10), count(6, lock: 1, "b", at: 20)], 2, "wrote after"),
    (
      "an index that goes back", [count(9, lock: 1, "a", at: 10), count(6, lock: 2, "b", at: 20)], 2, "given out after"
    ),
    (
      "lost since the restore", [count(21, lock: 1, "b", at: 210), count(22, lock: 2, "c", at: 220)], 8, "acknowledged"
    ),
    ("two holders since", [count(21, lock: 1, "b", at: 210), count(22, lock: 1, "c", at: 220)], 9, "was held by"),
    (
      "back behind the restore", [count(25, lock: 1, "a", at: 10), count(21, lock: 1, "b", at: 210)], 8,
      "given out after"
    ),
    ("counts out of nowhere", [count(21, lock: 1, "b", at: 210)], 99, "acknowledged"),
  ])
  func countsThatNoLockExplains(_ name: String, _ counts: [LockBook.Count], counter: Int, complaint: String) {
    let book = LockBook()
    book.counts = counts
    let eras = counts.contains { $0.index > 20 } ? [LockBook.Era(), Self.restored] : [LockBook.Era()]
    #expect(book.contradiction(counter: counter, eras: eras)?.contains(complaint) == true, "\(name)")
  }

  /// A client that read the counter before a restore and also holds the lock afterwards overwrites later increments.
  @Test func onlySessionsOfAnArchiveMayOverwriteLaterIncrements() {
    for (session, isFine) in [("a", true), ("b", false)] {
      let book = LockBook()
      book.counts = [Self.count(21, lock: 1, "c", at: 210), Self.count(22, lock: 2, "d", at: 220)]
      book.unanswered = [(session, 190)]
      let contradiction = book.contradiction(counter: 5, eras: [LockBook.Era(), Self.restored])
      #expect((contradiction == nil) == isFine)
    }
  }
}
